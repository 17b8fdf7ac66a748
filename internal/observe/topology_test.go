package observe

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func node(name string, change func(*corev1.Node)) *corev1.Node {
	n := &corev1.Node{
		Name: name, Labels: map[string]string{corev1.LabelTopologyZone: "a"},
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}
	change(n)
	return n
}

func cordoned(n *corev1.Node) { n.Spec.Unschedulable = true }

// The member runs on the cordoned node n1, and its affinity excludes nodes with the label "slow". Only n2 and n5 can take it: n3 is
// cordoned, n4 has a NoSchedule taint, n6 is slow, and n7 is not ready. The taint PreferNoSchedule of n5 does not exclude a node.
func TestFreePlacesAreNodesThatAcceptTheMember(t *testing.T) {
	taint := func(effect corev1.TaintEffect) func(*corev1.Node) {
		return func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: "dedicated", Effect: effect}} }
	}
	s := healthyState()
	s.Members[0].Object.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "slow", Operator: corev1.NodeSelectorOpDoesNotExist}},
		}}},
	}}
	seen := observeOn(t, s,
		node("n1", cordoned), node("n2", func(*corev1.Node) {}), node("n3", cordoned), node("n4", taint(corev1.TaintEffectNoSchedule)),
		node("n5", taint(corev1.TaintEffectPreferNoSchedule)), node("n6", func(n *corev1.Node) { n.Labels["slow"] = "" }),
		node("n7", func(n *corev1.Node) { n.Status.Conditions[0].Status = corev1.ConditionUnknown }),
	)
	if want := []model.Topology{{Node: "n2", Zone: "a"}, {Node: "n5", Zone: "a"}}; !slices.Equal(seen.FreeNodes, want) {
		t.Errorf("got %v, want %v", seen.FreeNodes, want)
	}
	if m := seen.Members[0]; m.Cordoned != model.Yes || m.Topology != (model.Topology{Node: "n1", Zone: "a"}) {
		t.Errorf("the member is at %v, cordoned: %v", m.Topology, m.Cordoned)
	}
}

func TestCordonedIsUnknownIfTheNodeObjectIsMissing(t *testing.T) {
	if m := observeOn(t, healthyState()).Members[0]; m.Cordoned != model.Unknown || m.Topology.Node != "n1" {
		t.Errorf("the member is at %v, cordoned: %v", m.Topology, m.Cordoned)
	}
}

// observeOn reads the placement of s from a fake API server with these Nodes, and returns the planner's input.
func observeOn(t *testing.T, s *State, objects ...client.Object) model.Cluster {
	t.Helper()
	o := &Observer{Now: func() time.Time { return noon }, Global: kubetest.NewClient(objects...)}
	o.readTopology(t.Context(), s)
	return BuildCluster(s, noon)
}
