package migrate

import (
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// printReasons says why nothing happens to a cluster.
func printReasons(out io.Writer, key types.NamespacedName, reasons []string) error {
	fmt.Fprintf(out, "%s  CANNOT BE CHANGED\n", key)
	for _, reason := range reasons {
		fmt.Fprintf(out, "  - %s\n", printable.Line(reason))
	}
	_, err := fmt.Fprintln(out)
	return err
}

func printSteps(out io.Writer, steps []step) {
	for i, one := range steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, printable.Line(one.does))
	}
}

func headline(members int, version string, clusterID uint64) string {
	noun := "members"
	if members == 1 {
		noun = "member"
	}
	return fmt.Sprintf("%d %s, etcd %s, cluster ID %x", members, noun, version, clusterID)
}

// printPlan describes how the cluster will be migrated. state says how far an earlier run got.
func (m *migration) printPlan(state string) error {
	s, t, out := m.source, m.target, m.out
	fmt.Fprintf(out, "%s/%s  %s\n", s.namespace(), s.name(), headline(len(s.Pods), s.runningVersion(), s.Etcd.ClusterID))
	switch state {
	case stateComplete:
		_, err := fmt.Fprintln(out, "  It has been migrated. To return it to the earlier operator, add --undo.")
		return err
	case stateBegun:
		fmt.Fprintln(out, "  Its migration was interrupted, and continues. Completed steps are safe to repeat.")
	}
	printSteps(out, m.steps())
	printNotes(out, t.Notes...)
	printNotes(out, fmt.Sprintf("replacement members get new names: point clients to a Service, not to Pod DNS names such as %s.%s",
		s.Pods[0].Name, s.StatefulSet.Spec.ServiceName))
	return printManifest(out, t.Cluster)
}

func printNotes(out io.Writer, notes ...string) {
	for _, note := range notes {
		fmt.Fprintf(out, "  Note: %s\n", printable.Line(note))
	}
}

// printManifest prints an EtcdCluster as users would write it.
func printManifest(out io.Writer, c *v1alpha2.EtcdCluster) error {
	text, err := yaml.Marshal(map[string]any{
		"apiVersion": v1alpha2.GroupVersion.String(), "kind": "EtcdCluster",
		"metadata": map[string]string{"name": c.Name, "namespace": c.Namespace}, "spec": c.Spec,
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
