package simulation

import (
	"context"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func newNode(name string) *corev1.Node {
	return &corev1.Node{
		Name: name, Labels: map[string]string{corev1.LabelHostname: name},
		Status: corev1.NodeStatus{
			Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			NodeInfo:   corev1.NodeSystemInfo{OSImage: "Debian GNU/Linux 12 (bookworm)"},
		},
	}
}

// addNodes adds two nodes to the first one. Every node can reach every volume.
func (w *world) addNodes() {
	for _, name := range []string{"node-b", "node-c"} {
		w.must(w.store.Create(context.Background(), newNode(name)))
	}
}

// addNode adds a node to a zone. With localDisks, it brings one free disk.
func (w *world) addNode(name, zone string) {
	node := newNode(name)
	node.Labels[corev1.LabelTopologyZone] = zone
	w.must(w.store.Create(context.Background(), node))
}

func (w *world) nodes() []corev1.Node {
	var nodes corev1.NodeList
	w.must(w.store.List(context.Background(), &nodes))
	return nodes.Items
}

// nodeNamed returns a node, or nil if it does not exist.
func (w *world) nodeNamed(name string) *corev1.Node {
	node := &corev1.Node{}
	if w.store.Get(context.Background(), client.ObjectKey{Name: name}, node) != nil {
		return nil
	}
	return node
}

// zones returns the zones that have a Node object, whether it is up or not.
func (w *world) zones() (zones []string) {
	for _, node := range w.nodes() {
		zones = append(zones, node.Labels[corev1.LabelTopologyZone])
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// nodesInZoneOf returns all nodes of the zone in which a Pod runs.
func (w *world) nodesInZoneOf(pod string) (names []string) {
	zone := w.nodeNamed(w.podOf(pod).Spec.NodeName).Labels[corev1.LabelTopologyZone]
	for _, node := range w.nodes() {
		if node.Labels[corev1.LabelTopologyZone] == zone {
			names = append(names, node.Name)
		}
	}
	return names
}

// cordon changes whether a node takes Pods.
func (w *world) cordon(name string, cordoned bool) {
	node := &corev1.Node{}
	if client.IgnoreNotFound(w.store.Get(context.Background(), types.NamespacedName{Name: name}, node)) != nil || node.Name == "" {
		return
	}
	node.Spec.Unschedulable = cordoned
	w.must(w.store.Update(context.Background(), node))
}

func (w *world) uncordonAll() {
	var nodes corev1.NodeList
	w.must(w.store.List(context.Background(), &nodes))
	for i := range nodes.Items {
		w.cordon(nodes.Items[i].Name, false)
	}
}

// cordonNodeOfAMember cordons the node of a random member.
func cordonNodeOfAMember(w *world) { w.cordon(w.podOf(w.randomMember().Name).Spec.NodeName, true) }

func (w *world) podOf(member string) *corev1.Pod {
	pod := &corev1.Pod{}
	w.must(w.store.Get(context.Background(), types.NamespacedName{Namespace: namespace, Name: member}, pod))
	return pod
}

// hasMoved reports whether the cluster is ready, and no member is on a cordoned node.
func hasMoved(w *world) bool {
	if !w.ready() {
		return false
	}
	var pods corev1.PodList
	w.must(w.store.List(context.Background(), &pods))
	for i := range pods.Items {
		node := &corev1.Node{}
		w.must(w.store.Get(context.Background(), types.NamespacedName{Name: pods.Items[i].Spec.NodeName}, node))
		if node.Spec.Unschedulable {
			return false
		}
	}
	return len(pods.Items) == int(*w.cluster().Spec.Replicas)
}

func runningOnThreeNodes(n int32) func(*world) {
	return func(w *world) {
		w.addNodes()
		running(n, "")(w)
	}
}

// TestMemberStaysOnACordonedNodeIfNoOtherNodeHasRoom cordons the node of the only member while the other nodes are full. The replacement
// cannot be scheduled, so the operator must give up the move instead of blocking other changes.
func TestMemberStaysOnACordonedNodeIfNoOtherNodeHasRoom(t *testing.T) {
	w := newWorld(t, 1)
	runningOnThreeNodes(1)(w)
	w.recordIdentities()
	w.kubelet.room = 1
	for _, name := range []string{"node-b", "node-c"} {
		w.must(w.store.Create(t.Context(), &corev1.Pod{
			Namespace: namespace, Name: "other-" + name, Labels: map[string]string{"other": ""},
			Spec: corev1.PodSpec{NodeName: name, SchedulingGates: []corev1.PodSchedulingGate{{Name: "never"}}},
		}))
	}
	cordonNodeOfAMember(w)
	w.waitFor("the move is given up", func() bool {
		records := w.cluster().Status.Replacements
		return len(records) == 1 && records[0].GivenUp != ""
	})
	w.waitFor("only the old member is left", func() bool { return w.ready() && len(w.identities()) == 1 })
	w.verifySameMembers()
	w.setPullSecret("new")
	w.uncordonAll() // the new settings restart the member, and its next Pod needs a node
	w.waitFor("the settings are applied", func() bool { return w.ready() && w.cluster().Status.UpdatedMembers == 1 })
	w.clock.Step(time.Hour)
	w.verifySameMembers()
}

// Each node has room for one member. So the Pod of the replacement waits for a node until the old member has left. By then the member list
// in the flags of that Pod is out of date, and etcd would not start with it. Still, one replacement must be enough.
func TestOneReplacementIsEnoughIfAllNodesAreFull(t *testing.T) {
	w := newWorld(t, 1)
	runningOnThreeNodes(3)(w)
	w.kubelet.room = 1
	m := w.randomMember()
	m.Annotations = map[string]string{v1alpha2.AnnotationReplace: "true"}
	w.must(w.store.Update(t.Context(), m))
	w.waitFor("the member is replaced", func() bool { return w.ready() && len(w.watchdog.memberUIDs) > 3 })
	if all := len(w.watchdog.memberUIDs); all != 4 {
		t.Errorf("there were %d members, want 4: the first replacement had to be replaced, too", all)
	}
	w.verify()
}
