package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan"
)

func TestOnlyRecordsAreConfirmedWithCachedServices(t *testing.T) {
	for step, want := range map[plan.Step]int{
		plan.RecordMember{}: 2, plan.GrantEmptyStart{}: 2, plan.CreateInitialMember{}: 2,
		plan.NameInitialMembers{}: 0, plan.CreateMember{}: 0, plan.MarkLeaving{}: 0, plan.DeleteMember{}: 0, plan.UpdateMember{}: 0,
		plan.Apply{Object: plan.DisruptionBudget}: 0, plan.Apply{Object: plan.ClientService}: 0,
	} {
		b, cached, ctx := newTestReconciler(t, nil, nil), 0, t.Context()
		b.Observer.Cached = kubetest.Intercept(b.cached, func(kubetest.Request, func() error) error { cached++; return nil })
		from := b.confirmingReader(step)
		_, _ = from.Get(ctx, demo, &v1alpha2.EtcdCluster{}), from.List(ctx, &v1alpha2.EtcdMemberList{})
		_, _ = from.List(ctx, &corev1.PodList{}), from.List(ctx, &corev1.PersistentVolumeClaimList{})
		if cached > 0 {
			t.Errorf("%#v is confirmed with cached members", step)
		}
		_, _ = from.Get(ctx, demo, &corev1.Service{}), from.Get(ctx, demo, &policyv1.PodDisruptionBudget{})
		if cached != want {
			t.Errorf("%#v: %d reads from the cache, want %d", step, cached, want)
		}
	}
}
