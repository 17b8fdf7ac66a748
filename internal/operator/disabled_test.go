package operator

import (
	"context"
	"testing"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

func requestFor(name string) reconcile.Request {
	return reconcile.Request{Namespace: "ns", Name: name}
}

// operatorSeeing returns an operator with the cluster demo and its member a, and these values of the annotation reconcile.
func operatorSeeing(cached, live string) *Operator {
	store := func(value string) client.Client {
		c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo"}
		c.Annotations = map[string]string{v1alpha2.AnnotationReconcile: value}
		m := &v1alpha2.EtcdMember{Namespace: "ns", Name: "a"}
		m.Spec.ClusterName = c.Name
		return kubetest.NewClientBuilder().WithObjects(c, m).Build()
	}
	return New(Settings{ProtectDefinitions: true}, Dependencies{
		Client: store(cached), APIReader: store(live), Clock: clock.RealClock{},
		process: Process{Shard: &shard.Reconciler{Name: v1alpha2.DefaultShard, Client: store(cached)}},
	})
}

func TestNewControllerLeavesADisabledClusterAlone(t *testing.T) {
	const off = v1alpha2.ReconcileDisabled
	for claim, tc := range map[string]struct {
		controller, cached, live string
		acts                     bool
	}{
		"without the annotation": {"new", "", "", true},
		"in the cache":           {"new", off, "", false},
		"not yet in the cache":   {"new", "", off, false},
		"a listed controller":    {"snapshot", off, off, true},
	} {
		o := operatorSeeing(tc.cached, tc.live)
		for name, kind := range map[string]client.Object{"demo": &v1alpha2.EtcdCluster{}, "a": &v1alpha2.EtcdMember{}} {
			acts := false
			unaware := reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
				err := o.Observer.APIReader.Get(ctx, requestFor("demo").NamespacedName, &v1alpha2.EtcdCluster{})
				acts = err == nil
				return reconcile.Result{}, err
			})
			result, err := o.unlessDisabled(tc.controller, kind, unaware).Reconcile(t.Context(), requestFor(name))
			if err != nil || acts != tc.acts || result.IsZero() != tc.acts {
				t.Errorf("%s, %T: acts: %t, %+v, %v", claim, kind, acts, result, err)
			}
		}
	}
}

func TestOnlyListedControllersReconcileADisabledCluster(t *testing.T) {
	listed := 0
	for _, c := range operatorSeeing(v1alpha2.ReconcileDisabled, "").Controllers() {
		if runsWhileDisabled[c.Name] != "" {
			listed++
			continue
		}
		if result, err := c.Reconcile(t.Context(), requestFor("demo")); err != nil || result.RequeueAfter != progress.IdleDelay {
			t.Errorf("%s does not wait: %+v, %v", c.Name, result, err)
		}
	}
	if listed != len(runsWhileDisabled) {
		t.Error("the list names a controller that does not exist")
	}
}
