package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestOnlyHarmlessStepsAreConfirmedWithCachedServices(t *testing.T) {
	for step, want := range map[model.Step]int{
		model.RecordMember{}: 2, model.GrantEmptyStart{}: 2, model.CreateInitialMember{}: 2,
		model.NameInitialMembers{}: 2, model.CreateMember{}: 0, model.MarkLeaving{}: 0, model.DeleteMember{}: 0, model.UpdateMember{}: 0,
		model.Apply{Object: model.DisruptionBudget}: 2, model.Apply{Object: model.ClientService}: 2,
	} {
		b, cached, ctx := newTestReconciler(t, nil, nil), 0, t.Context()
		b.Observer.Cached = kubetest.Intercept(b.cached, func(kubetest.Request, func() error) error { cached++; return nil })
		from := b.confirmingReader(etcdCluster(func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "1" }), step)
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

func TestANewClusterReadsVolumesAgainBeforeAnEmptyStart(t *testing.T) {
	c := etcdCluster(func(c *v1alpha2.EtcdCluster) { c.Status.InitialMembers, c.Status.LastOrdinal = []string{"a"}, 1 })
	for step, want := range map[model.Step]int{model.CreateInitialMember{}: 1, model.GrantEmptyStart{}: 3, model.RecordCluster{}: 3} {
		b, live, ctx := newTestReconciler(t, nil, nil), 0, t.Context()
		b.Observer.APIReader = kubetest.Intercept(b.live, func(kubetest.Request, func() error) error { live++; return nil })
		from := b.confirmingReader(c, step)
		_, _ = from.List(ctx, &corev1.PodList{}), from.List(ctx, &corev1.PersistentVolumeClaimList{})
		if _ = from.List(ctx, &v1alpha2.EtcdMemberList{}); live != want {
			t.Errorf("%#v: %d lists from the API server, want %d", step, live, want)
		}
	}
}

// The cache lacks the Pod of a removed member. Its EtcdMember may be deleted only if the API server has no Pod either.
func TestTheStepAfterARefusedServiceIsConfirmedWithoutTheCache(t *testing.T) {
	for _, hasPod := range []bool{false, true} {
		c := etcdCluster(func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID, c.Status.LastOrdinal = "1", 1 })
		m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
		m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "ScaledDown", Confirmed: true}
		live := []client.Object{c.DeepCopy(), m.DeepCopy()}
		if hasPod {
			live = append(live, resource.Pod(m, resource.PodIntent{}))
		}
		b := newTestReconciler(t, []client.Object{c, m}, live)
		b.Client = kubetest.Refuse[any](b.live, kubetest.Create, kubetest.Forbidden("services", "exceeded quota"))
		b.reconcileOnce(t)
		if err := b.live.Get(t.Context(), client.ObjectKeyFromObject(m), m); (err == nil) != hasPod {
			t.Errorf("the Pod exists: %t; reading the EtcdMember returns %v", hasPod, err)
		}
	}
}

// A webhook may take half a minute to refuse a step. Meanwhile, a user stops the operator for this cluster.
func TestTheStepAfterAnyRefusalIsConfirmedAgain(t *testing.T) {
	for annotation, want := range map[string]int{"": 2, "disabled": 1} {
		c := etcdCluster(func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID, c.Status.LastOrdinal = "1", 2 })
		objects := []client.Object{c}
		for _, in := range []resource.MemberIntent{{Ordinal: 1}, {Ordinal: 2}} {
			m := resource.Member(c, in)
			m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "ScaledDown", Confirmed: true}
			objects = append(objects, m)
		}
		b, deletions := newTestReconciler(t, objects, objects), 0
		b.Client = kubetest.Intercept(b.live, func(r kubetest.Request, send func() error) error {
			if r.Verb == kubetest.PatchStatus {
				return send()
			}
			if r.Verb == kubetest.Delete {
				deletions++
				changed := c.DeepCopy()
				changed.Annotations = map[string]string{v1alpha2.AnnotationReconcile: annotation}
				if err := b.live.Patch(t.Context(), changed, client.MergeFrom(c)); err != nil {
					t.Fatal(err)
				}
			}
			return kubetest.Forbidden("objects", "denied by a webhook")
		})
		_, _ = b.Reconcile(t.Context(), reconcile.Request{NamespacedName: demo}) // the write of the status may conflict
		if deletions != want {
			t.Errorf("with reconcile=%q, %d deletions were tried, want %d", annotation, deletions, want)
		}
	}
}
