package migrate

import (
	"context"
	"fmt"
	"io"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// step is one part of a migration. It is idempotent, even after the steps that follow it.
type step struct {
	description string
	run         func(context.Context) error
}

func printSteps(out io.Writer, steps []step) {
	for i, one := range steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, printable.Line(one.description))
	}
}

func headline(members int, version string, clusterID uint64) string {
	noun := "members"
	if members == 1 {
		noun = "member"
	}
	return fmt.Sprintf("%d %s, etcd %s, cluster ID %x", members, noun, version, clusterID)
}

func printNotes(out io.Writer, notes ...string) {
	for _, note := range notes {
		fmt.Fprintf(out, "  Note: %s\n", printable.Line(note))
	}
}

// printManifest prints an EtcdCluster as users would write it.
func printManifest(out io.Writer, metadata metav1.ObjectMeta, spec v1alpha2.EtcdClusterSpec) error {
	text, err := yaml.Marshal(map[string]any{
		"apiVersion": v1alpha2.GroupVersion.String(), "kind": "EtcdCluster", "metadata": metadata, "spec": spec,
	})
	if err != nil {
		return fmt.Errorf("print the EtcdCluster: %w", err)
	}
	_, err = fmt.Fprintf(out, "\n%s\n", text)
	return err
}

// report prints what the command does or waits for, if that has changed.
func (c *command) report(activity string) {
	if activity != c.activity {
		fmt.Fprintln(c.ErrOut, printable.Line(activity))
	}
	c.activity = activity
}

func printUnchanged(out io.Writer) error {
	_, err := fmt.Fprintln(out, "Nothing was changed. Add --apply to make the changes.")
	return err
}

// deleteCommand returns the command that deletes an EtcdCluster. It names the API group, because kubectl might otherwise
// delete the EtcdCluster of another operator.
func deleteCommand(group string, key types.NamespacedName) string {
	return fmt.Sprintf("kubectl delete etcdclusters.%s %s -n %s", group, printable.ShellWord(key.Name), key.Namespace)
}
