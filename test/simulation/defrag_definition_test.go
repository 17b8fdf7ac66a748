package simulation

import (
	"context"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestDefragmentationIsNotRepeatedWithAnOlderEtcdMemberCRD simulates that "helm rollback" has brought back an older
// CustomResourceDefinition of EtcdMember, so the API server drops status.defragmentation. The operator must not defragment the members
// again and again.
func TestDefragmentationIsNotRepeatedWithAnOlderEtcdMemberCRD(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	defragment(w)
	begun, busy := 0, false
	for range 4000 {
		w.turn()
		var members v1alpha2.EtcdMemberList
		w.must(w.store.List(context.Background(), &members, client.InNamespace(namespace)))
		for i := range members.Items {
			if m := &members.Items[i]; m.Status.Defragmentation != nil {
				m.Status.Defragmentation = nil
				w.must(w.store.Status().Update(context.Background(), m))
			}
		}
		now := false
		for _, p := range w.kubelet.processes {
			now = now || p.IsDefragmenting()
		}
		if now && !busy {
			begun++
		}
		busy = now
	}
	if begun > 3 {
		t.Errorf("members were defragmented %d times", begun)
	}
}
