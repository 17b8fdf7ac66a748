package simulation

import (
	"context"
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

var defragKey = types.NamespacedName{Namespace: namespace, Name: "tidy"}

// defragment gives each member a database of 1000 MiB of which 100 MiB are in use, and creates an EtcdDefrag.
func defragment(w *world) {
	w.etcd.SetDefragmentationTime(8 * time.Second)
	for _, p := range w.kubelet.processes {
		p.SetDBSize(1000<<20, 100<<20)
	}
	o := &v1alpha2.EtcdDefrag{Namespace: namespace, Name: defragKey.Name}
	o.Spec.ClusterRef.Name = demo.Name
	w.must(w.store.Create(context.Background(), o))
}

// isDefragmented reports whether all members were defragmented, the leader last. It fails the test if two are defragmented at once.
func isDefragmented(w *world) bool {
	busy := 0
	for _, p := range w.kubelet.processes {
		if p.IsDefragmenting() {
			busy++
		}
	}
	if busy > 1 {
		w.t.Fatalf("%d members are defragmented at the same time", busy)
	}
	var o v1alpha2.EtcdDefrag
	w.must(w.store.Get(context.Background(), defragKey, &o))
	if o.Status.CompletedAt == nil {
		return false
	}
	for i, m := range o.Status.Members {
		if m.Outcome != v1alpha2.DefragOutcomeDefragmented || m.ReclaimedBytes != 900<<20 && w.faults.planned.kind == noFault ||
			(m.Role == "leader") != (i == len(o.Status.Members)-1) {
			w.t.Fatalf("got %+v", o.Status)
		}
	}
	return o.Status.Defragmented == 3 && w.ready()
}

// The Pod of a member that is being defragmented stays ready for a while, so Kubernetes would let a drain take a second member.
func TestNoEvictionIsAllowedDuringADefragmentation(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	needed := func() int {
		var budget policyv1.PodDisruptionBudget
		w.must(w.store.Get(t.Context(), demo, &budget))
		return budget.Spec.MinAvailable.IntValue()
	}
	defragment(w)
	w.waitFor("the members are defragmented, and drains may go on", func() bool {
		for _, p := range w.kubelet.processes {
			if p.IsDefragmenting() && needed() != 3 {
				t.Fatalf("a member is silent, and the budget needs only %d ready Pods", needed())
			}
		}
		return isDefragmented(w) && needed() == 2
	})
}

func TestClientsLeaveBeforeALongDefragmentation(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	defragment(w)
	w.waitFor("the members are defragmented", func() bool {
		for _, p := range w.kubelet.processes {
			if pod := (&history{world: w}).podByUID(p.pod); p.IsDefragmenting() && resource.TakesClients(pod) {
				t.Fatalf("%s is silent, and takes clients", pod.Name)
			}
		}
		return isDefragmented(w)
	})
	w.requireRestarts(0, 3)
	if out := w.leftOutVoters(); len(out) > 0 {
		t.Errorf("the Service still leaves out %v", out)
	}
	w.verify()
}

func (w *world) runDefrags(ctx context.Context) {
	var defrags v1alpha2.EtcdDefragList
	w.must(w.store.List(ctx, &defrags))
	for i := range defrags.Items {
		w.reconcile(ctx, w.controllers["defrag"], client.ObjectKeyFromObject(&defrags.Items[i]))
	}
}
