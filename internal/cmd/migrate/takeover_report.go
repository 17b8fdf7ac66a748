package migrate

import (
	"fmt"
	"io"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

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
	return printManifest(out, metav1.ObjectMeta{Name: t.Cluster.Name, Namespace: t.Cluster.Namespace}, t.Cluster.Spec)
}
