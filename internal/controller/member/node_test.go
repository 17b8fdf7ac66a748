package member

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

func node(name string, ready bool, taints ...string) *corev1.Node {
	n := &corev1.Node{Name: name, Labels: map[string]string{
		corev1.LabelHostname: name + ".example", corev1.LabelTopologyZone: "z", "storage.example/node": name,
	}}
	n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	if ready {
		n.Status.Conditions[0].Status = corev1.ConditionTrue
	}
	for _, key := range taints {
		n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{Key: key, Effect: corev1.TaintEffectNoExecute})
	}
	return n
}

func TestTheStateOfANodeFollowsItsConditionAndTaints(t *testing.T) {
	for _, tt := range []struct {
		name string
		node *corev1.Node
		want nodeState
	}{
		{"ready", node("a", true), nodeUp},
		{"ready and drained", node("a", true, corev1.TaintNodeUnschedulable), nodeUp},
		{"not ready", node("a", false), nodeDown},
		{"new, without a condition", &corev1.Node{}, nodeDown},
		{"unreachable, with an outdated condition", node("a", true, corev1.TaintNodeUnreachable), nodeDown},
		{"tainted as not ready", node("a", true, corev1.TaintNodeNotReady), nodeDown},
		{"shut down", node("a", false, corev1.TaintNodeUnreachable, corev1.TaintNodeOutOfService), nodeOff},
		{"tainted as shut down, but running", node("a", true, corev1.TaintNodeOutOfService), nodeUp},
	} {
		if got := nodeStateOf(tt.node); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

// onNodes returns the affinity of a volume to the nodes that meet a requirement.
func onNodes(key string, operator corev1.NodeSelectorOperator, values ...string) *corev1.VolumeNodeAffinity {
	return &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{
		{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: operator, Values: values}}},
	}}}
}

// newScheduledMember returns a world with two nodes, whose member runs on n1 and has a bound volume.
func newScheduledMember(t *testing.T, affinity *corev1.VolumeNodeAffinity, change func(*v1alpha2.EtcdCluster)) *world {
	t.Helper()
	w := newWorld(t, change)
	w.settle()
	for _, o := range []client.Object{
		node("n1", true), node("n2", true),
		&corev1.PersistentVolume{Name: "pv", Spec: corev1.PersistentVolumeSpec{NodeAffinity: affinity}},
	} {
		if err := w.api.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	if w.pvc() != nil {
		edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) { c.Spec.VolumeName = "pv" })
	}
	w.schedule()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: m.Status.VolumeUID}
		m.Status.IsVoter = true
	})
	w.settle()
	return w
}

func (w *world) schedule() {
	w.t.Helper()
	edit(w, w.pod(), func(p *corev1.Pod) { p.Spec.NodeName, p.Status = "n1", status(running, noState, 9) })
}

func (w *world) node(name string) *corev1.Node {
	w.t.Helper()
	n := &corev1.Node{}
	if !w.get(n, name) {
		w.t.Fatalf("the node %s does not exist", name)
	}
	return n
}

func (w *world) setNode(name string, into *corev1.Node) {
	w.t.Helper()
	edit(w, w.node(name), func(n *corev1.Node) { n.Spec, n.Status = into.Spec, into.Status })
}

var (
	downNode     = node("n1", false, corev1.TaintNodeUnreachable)
	shutDownNode = node("n1", false, corev1.TaintNodeUnreachable, corev1.TaintNodeOutOfService)
)

// NodeLost means that the data is tied to particular nodes, and none of them is up. With NodeDown, the member can go on elsewhere.
func TestAMemberOnADownNodeIsLostOnlyIfItsDataIsTiedToThatNode(t *testing.T) {
	local := onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1.example")
	for _, tt := range []struct {
		name     string
		affinity *corev1.VolumeNodeAffinity
		change   func(*v1alpha2.EtcdCluster)
		want     string
	}{
		{"a volume tied to n1 by its hostname", local, nil, v1alpha2.FailureNodeLost},
		{"a volume tied to n1 by a storage driver's label",
			onNodes("storage.example/node", corev1.NodeSelectorOpIn, "n1"), nil, v1alpha2.FailureNodeLost},
		{"a volume that both nodes reach", onNodes(corev1.LabelHostname, corev1.NodeSelectorOpExists), nil, v1alpha2.FailureNodeDown},
		{"a volume of a zone with another node", onNodes(corev1.LabelTopologyZone, corev1.NodeSelectorOpIn, "z"), nil, v1alpha2.FailureNodeDown},
		{"a volume without node affinity", nil, nil, v1alpha2.FailureNodeDown},
		{"in memory", nil, inMemory, v1alpha2.FailureNodeLost},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newScheduledMember(t, tt.affinity, tt.change)
			w.setNode("n1", downNode)
			w.now = w.now.Add(time.Minute)
			w.wantWrites([]string{"status"})
			f := w.member().Status.Failure
			if w.failure() != tt.want || !f.Since.Time.Equal(w.now) || !strings.Contains(f.Message, "n1 is down") {
				t.Errorf("got %+v", f)
			}
			w.wantWrites(nil)
			w.setNode("n1", node("n1", true))
			w.settle()
			if f := w.member().Status.Failure; f != nil {
				t.Errorf("the node returned, but the failure is still %+v", f)
			}
		})
	}
}

func TestProvenLossOfDataIsReportedInsteadOfANodeThatIsDown(t *testing.T) {
	for reason, end := range map[string]corev1.ContainerState{
		// An exit with an unknown cause proves nothing, so there the node is reported.
		v1alpha2.FailureDataLost: exited(42, dataLostOutput), v1alpha2.FailureNodeLost: exited(1, "no known error"),
		v1alpha2.FailureCorruptLog: exited(1, corruptLogOutput),
	} {
		w := newScheduledMember(t, onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1.example"), nil)
		edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(waiting("CrashLoopBackOff"), end, 9) })
		w.setNode("n1", downNode)
		w.settle()
		if w.failure() != reason {
			t.Errorf("got %q, want %q", w.failure(), reason)
		}
	}
}

// A node is dead if it is tainted as out of service, or if its Node object has been gone for nodeQuarantine. A node that is only silent
// may still run etcd. The write "force a" is the deletion of the Pod without a grace period.
func TestAPodIsForceDeletedOnlyFromADeadNode(t *testing.T) {
	for _, tt := range []struct {
		name string
		dead bool
		stop func(*world)
	}{
		{"gone", true, func(w *world) { w.removeObject(w.node("n1")) }},
		{"shut down", true, func(w *world) { w.setNode("n1", shutDownNode) }},
		{"silent", false, func(w *world) { w.setNode("n1", downNode) }},
		{"up", false, func(*world) {}},
	} {
		w := newScheduledMember(t, nil, nil)
		before := w.pod().UID
		tt.stop(w)
		writes := slices.Clone(w.settle())
		if tt.name == "gone" && slices.Contains(writes, "force a") {
			t.Errorf("the Pod was deleted at once, although the node may register again: %v", writes)
		}
		if tt.name == "gone" && w.failure() != v1alpha2.FailureNodeDown {
			t.Errorf("while the node may register again, the failure is %q", w.failure())
		}
		w.now = w.now.Add(nodeQuarantine)
		writes = append(writes, w.settle()...)
		if slices.Contains(writes, "force a") != tt.dead || (w.pod().UID != before) != tt.dead {
			t.Errorf("%s: wrote %v", tt.name, writes)
		}
		if w.failure() != "" && tt.dead {
			t.Errorf("%s: the member can continue on another node, but has the failure %s", tt.name, w.failure())
		}

		w = newScheduledMember(t, nil, nil)
		edit(w, w.pod(), func(p *corev1.Pod) { p.Finalizers = []string{"example/kubelet"} })
		w.removeObject(w.pod())
		tt.stop(w)
		n := len(w.writes.Log)
		for range 2 {
			if _, err := w.reconcileOnce(); err != nil {
				t.Fatal(err)
			}
			w.now = w.now.Add(nodeQuarantine)
		}
		if slices.Contains(w.writes.Log[n:], "force a") != tt.dead {
			t.Errorf("%s, with a Pod that was stopping: wrote %v", tt.name, w.writes.Log[n:])
		}
	}
}

func TestThePodOfARemovedMemberIsForceDeletedWhenItsNodeIsDown(t *testing.T) {
	w := newScheduledMember(t, nil, nil)
	w.setNode("n1", downNode)
	w.settle()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "NodeLost", Confirmed: true, KeepVolume: true}
	})
	if got := w.settle(); !slices.Equal([]string{"force a", "patch data-a", "status"}, got) {
		t.Errorf("wrote %v", got)
	}
}

// TestALostNodeStaysReportedWhileThePodIsCreatedAgain follows a member whose volume is local to a deleted node.
func TestALostNodeStaysReportedWhileThePodIsCreatedAgain(t *testing.T) {
	w := newScheduledMember(t, onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1.example"), nil)
	w.setNode("n1", downNode)
	w.settle()
	since := w.member().Status.Failure.Since
	w.now = w.now.Add(time.Minute)
	w.removeObject(w.node("n1"))
	checkNodeLost := func(stage string) {
		t.Helper()
		w.settle()
		if f := w.member().Status.Failure; f == nil || f.Reason != v1alpha2.FailureNodeLost || !f.Since.Equal(since) {
			t.Fatalf("%s: got %+v", stage, f)
		}
		w.wantWrites(nil)
	}
	checkNodeLost("the Pod is created again")
	edit(w, w.pod(), func(p *corev1.Pod) {
		p.Status.Conditions = []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: "volume affinity"},
		}
	})
	checkNodeLost("no node can run the Pod")
	returned := node("n1", true)
	if err := w.api.Create(t.Context(), returned); err != nil {
		t.Fatal(err)
	}
	w.settle()
	if w.failure() != v1alpha2.FailureUnschedulable {
		t.Errorf("the node is back, but the Pod is not scheduled yet: got %q", w.failure())
	}
}

// The keys are what the volume is tied to.
func TestAnUnschedulableMemberIsNotLostWhileANodeMayReachItsVolume(t *testing.T) {
	for name, affinity := range map[string]*corev1.VolumeNodeAffinity{
		"any node": nil, "a node that is up": onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n2.example"),
		"a zone with nodes": onNodes(corev1.LabelTopologyZone, corev1.NodeSelectorOpIn, "z"),
	} {
		w := newScheduledMember(t, affinity, nil)
		w.removeObject(w.pod())
		w.settle()
		for range 2 { // with and without a preference for the last node
			w.rejectPod("too little CPU")
		}
		if w.failure() != v1alpha2.FailureUnschedulable {
			t.Errorf("%s: got %q", name, w.failure())
		}
	}
}

// The keys say which nodes are cordoned. n1 and n2 are both in the zone z. "too little CPU" is the scheduler's message, left unchanged.
func TestACordonIsReportedIfAllNodesThatReachTheVolumeAreCordoned(t *testing.T) {
	for name, tt := range map[string]struct {
		affinity *corev1.VolumeNodeAffinity
		cordoned []string
		want     string
	}{
		"the node of the volume":     {onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1.example"), []string{"n1"}, "is cordoned"},
		"another node":               {onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1.example"), []string{"n2"}, "too little CPU"},
		"one of two nodes of a zone": {onNodes(corev1.LabelTopologyZone, corev1.NodeSelectorOpIn, "z"), []string{"n1"}, "too little CPU"},
		"both nodes of a zone":       {onNodes(corev1.LabelTopologyZone, corev1.NodeSelectorOpIn, "z"), []string{"n1", "n2"}, "is cordoned"},
		"n1, but no node affinity":   {nil, []string{"n1"}, "too little CPU"},
	} {
		w := newScheduledMember(t, tt.affinity, nil)
		for _, cordoned := range tt.cordoned {
			edit(w, w.node(cordoned), func(n *corev1.Node) { n.Spec.Unschedulable = true })
		}
		w.removeObject(w.pod())
		w.settle()
		w.rejectPod("too little CPU")
		if f := w.member().Status.Failure; f == nil || f.Reason != v1alpha2.FailureUnschedulable || !strings.Contains(f.Message, tt.want) {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}

// rejectPod makes the scheduler find no node for the Pod.
func (w *world) rejectPod(message string) {
	w.t.Helper()
	edit(w, w.pod(), func(p *corev1.Pod) {
		p.Status.Conditions = []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: message},
		}
	})
	w.settle()
}

func TestAMemberIsNotLostBecauseOfMissingReadPermissions(t *testing.T) {
	for _, kind := range []string{"nodes", "persistentvolumes", "list"} {
		w := newScheduledMember(t, onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1.example"), nil)
		w.setNode("n1", downNode)
		w.r.Client, w.r.APIReader = forbiddingClient(w, kind), forbiddingClient(w, kind)
		for range 3 {
			w.settle()
		}
		want := v1alpha2.FailureNodeDown
		if kind == "nodes" {
			want = "" // the operator cannot even see that the node is down
		}
		if w.failure() != want {
			t.Errorf("%s cannot be read: got %q, want %q", kind, w.failure(), want)
		}
	}
}

// forbiddingClient returns a client without permission to read Nodes, PersistentVolumes, or lists of Nodes.
func forbiddingClient(w *world, what string) client.Client {
	switch err := kubetest.Forbidden(what, "no permission"); what {
	case "nodes":
		return kubetest.Refuse[*corev1.Node](w.api, kubetest.Get, err)
	case "persistentvolumes":
		return kubetest.Refuse[*corev1.PersistentVolume](w.api, kubetest.Get, err)
	case "list":
		return kubetest.Refuse[*corev1.NodeList](w.api, kubetest.List, err)
	}
	return w.api
}

func TestANodeThatOnlyTheCacheMissesIsNotGone(t *testing.T) {
	w := newScheduledMember(t, nil, nil)
	w.r.Client = clientWithout(w, "n1")
	w.wantWrites(nil)
	if w.failure() != "" || w.pod() == nil {
		t.Error("a node that only the cache misses counts as gone")
	}
}

func TestANodeEnqueuesItsMembers(t *testing.T) {
	w := newScheduledMember(t, nil, nil)
	if got := w.r.membersOnNode(t.Context(), node("n1", true)); len(got) != 1 || got[0].NamespacedName != w.key {
		t.Errorf("n1 enqueues %v", got)
	}
	if got := w.r.membersOnNode(t.Context(), node("n2", true)); len(got) != 0 {
		t.Errorf("n2 enqueues %v", got)
	}
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Status.Failure = &v1alpha2.MemberFailure{Reason: v1alpha2.FailureNodeLost}
	})
	if got := w.r.membersOnNode(t.Context(), node("n3", true)); len(got) != 1 {
		t.Errorf("a new node enqueues %v, want the member that waits for a node", got)
	}
	changed := nodeChanged()
	heartbeat := node("n1", true)
	heartbeat.Annotations = map[string]string{"beat": "1"}
	if changed.Update(event.UpdateEvent{ObjectOld: node("n1", true), ObjectNew: heartbeat}) {
		t.Error("a heartbeat enqueues members")
	}
	if !changed.Update(event.UpdateEvent{ObjectOld: node("n1", true), ObjectNew: downNode}) {
		t.Error("a node that fails enqueues no members")
	}
}

func TestAReplacedMembersVolumeIsKeptAndLabelledAsSetAside(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "CorruptLog", KeepVolume: true, Confirmed: true}
	})
	w.wantWrites([]string{"delete a", "patch data-a", "status"})
	pvc := w.pvc()
	if pvc.Labels[v1alpha2.LabelSetAside] != "CorruptLog" || pvc.Annotations[v1alpha2.AnnotationSetAsideAt] != "2023-11-14T22:13:20Z" {
		t.Errorf("got %v, %v", pvc.Labels, pvc.Annotations)
	}
	w.wantWrites(nil)
}

func TestAPVCInPhaseLostIsALostVolume(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) { c.Status.Phase = corev1.ClaimLost })
	w.settle()
	if w.failure() != v1alpha2.FailureVolumeLost || !memberpod.HoldsGrant(w.pod()) {
		t.Errorf("got %q", w.failure())
	}
}
