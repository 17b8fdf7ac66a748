package migrate

import (
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"
)

// printReasons says why nothing happens to a cluster.
func printReasons(out io.Writer, key types.NamespacedName, reasons []string) error {
	fmt.Fprintf(out, "%s  CANNOT BE CHANGED\n", key)
	for _, reason := range reasons {
		fmt.Fprintf(out, "  - %s\n", reason)
	}
	_, err := fmt.Fprintln(out)
	return err
}

func printSteps(out io.Writer, steps []step) {
	for i, one := range steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, one.does)
	}
}

// printPlan describes how the cluster will be migrated. state says how far an earlier run got.
func (m *migration) printPlan(state string) error {
	s, t, out := m.source, m.target, m.out
	fmt.Fprintf(out, "%s/%s  %d members, etcd %s, cluster ID %x\n", s.namespace(), s.name(), len(s.Pods), s.runningVersion(), s.Etcd.ClusterID)
	switch state {
	case stateComplete:
		_, err := fmt.Fprintln(out, "  It has been migrated. To return it to the earlier operator, add --undo.")
		return err
	case stateBegun:
		fmt.Fprintln(out, "  Its migration was interrupted, and continues. Steps that were taken do nothing the second time.")
	}
	printSteps(out, m.steps())
	for _, note := range t.Notes {
		fmt.Fprintf(out, "  Note: %s\n", note)
	}
	text, err := yaml.Marshal(struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
		Metadata   any    `json:"metadata"`
		Spec       any    `json:"spec"`
	}{t.Cluster.APIVersion, t.Cluster.Kind, map[string]string{"name": s.name(), "namespace": s.namespace()}, t.Cluster.Spec})
	if err != nil {
		return fmt.Errorf("print the EtcdCluster: %w", err)
	}
	_, err = fmt.Fprintf(out, "\n%s\n", text)
	return err
}
