package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Member a has two records: a move that was given up earlier, and the current move. GivenUp holds the reason for giving up.
func TestGivingUpAMoveDeletesTheRecordsOfEarlierAbandonedMoves(t *testing.T) {
	c := etcdCluster(func(c *v1alpha2.EtcdCluster) {
		c.Status.Replacements = []v1alpha2.ReplacementRecord{
			{Member: "a", Reason: "NodeCordoned", GivenUp: "no node"}, {Member: "b", Reason: v1alpha2.FailureDataLost},
			{Member: "a", Reason: "NodeCordoned"},
		}
	})
	b := newTestReconciler(t, nil, []client.Object{c})
	s := &observe.State{Cluster: &v1alpha2.EtcdCluster{}}
	if err := b.live.Get(t.Context(), demo, s.Cluster); err != nil {
		t.Fatal(err)
	}
	if err := b.giveUpMove(t.Context(), s, model.GiveUpMove{Name: "a", Why: "a quota"}); err != nil {
		t.Fatal(err)
	}
	if got := s.Cluster.Status.Replacements; len(got) != 2 || got[0].Member != "b" || got[1].GivenUp != "a quota" {
		t.Errorf("got %+v, want the record of b and the current move of a, given up", got)
	}
}

func TestCordoningANodeEnqueuesTheClustersOnIt(t *testing.T) {
	pod := func(name, cluster, node string) client.Object {
		return &corev1.Pod{
			Namespace: "ns", Name: name, Labels: map[string]string{v1alpha2.LabelCluster: cluster},
			Spec: corev1.PodSpec{NodeName: node},
		}
	}
	b := newTestReconciler(t, nil, []client.Object{pod("a", "one", "n1"), pod("b", "two", "n2")})
	open, cordoned := &corev1.Node{Name: "n1"}, &corev1.Node{Name: "n1"}
	cordoned.Spec.Unschedulable = true
	got := b.clustersOnNode(t.Context(), cordoned)
	if want := (reconcile.Request{Namespace: "ns", Name: "one"}); len(got) != 1 || got[0] != want {
		t.Errorf("enqueued %v, want %v", got, want)
	}
	if changed := cordonChanged(); !changed.Update(event.UpdateEvent{ObjectOld: open, ObjectNew: cordoned}) ||
		changed.Update(event.UpdateEvent{ObjectOld: cordoned, ObjectNew: cordoned}) {
		t.Error("a cordon must enqueue the clusters on the node, and other updates of the node must not")
	}
}
