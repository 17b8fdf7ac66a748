package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/revision"
)

// Above the floor, a later restore from a file would begin below the revisions of this cluster.
func TestARecoveryBeginsAtTheFloorUnlessTheClusterHasReachedIt(t *testing.T) {
	floor := revision.Floor(noon)
	for highest, want := range map[int64]int64{floor - revisionStep: floor, floor + 5: floor + 5 + 1_000_000_000} {
		c := etcdCluster(func(c *v1alpha2.EtcdCluster) {
			c.Status.HighestRevision = highest
			c.Status.Recovery = &v1alpha2.RecoveryStatus{
				Phase: v1alpha2.RecoveryStopping, Successor: &v1alpha2.RecoverySuccessor{Since: metav1.NewTime(noon)},
			}
		})
		r := newTestReconciler(t, nil, []client.Object{c})
		s, _, err := r.Observer.ObserveLive(t.Context(), demo)
		if err != nil {
			t.Fatal(err)
		}
		s.Recovery().Sources = []*observe.RecoverySource{{
			Name: "data-a", Kind: model.OnVolume, Restore: resource.RestoreMemberData("data-a", "data"),
		}}
		if err := r.createSuccessorPod(t.Context(), s, "data-a"); err != nil {
			t.Fatal(err)
		}
		pod := &corev1.Pod{}
		if err := r.live.Get(t.Context(), client.ObjectKey{Namespace: c.Namespace, Name: intent.SuccessorName(c)}, pod); err != nil {
			t.Fatal(err)
		}
		if given, _ := resource.SuccessorPlanOf(pod); given.Member.Restore.MinRevision != want {
			t.Errorf("after revision %d, the cluster begins at %d, want %d", highest, given.Member.Restore.MinRevision, want)
		}
	}
}
