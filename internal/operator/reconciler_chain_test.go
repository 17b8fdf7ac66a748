package operator

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

func TestEveryControllerStaysInItsShard(t *testing.T) {
	o := operatorSeeing("", "") // its shard controller never runs, so all gates stay closed
	var ran []string
	for _, c := range o.controllerSpecs() {
		c.reconciler = reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) {
			ran = append(ran, c.name)
			return reconcile.Result{}, nil
		})
		_, err := o.newChain(c).outer.Reconcile(t.Context(), requestFor("demo"))
		kubetest.Must(t, err)
	}
	if !slices.Equal(ran, []string{"definition", "shard"}) {
		t.Errorf("%v ran for a cluster that the shard has not acquired", ran)
	}
}

func TestSecretsOfAMissingClusterReachTheCertificateController(t *testing.T) {
	o, ran := operatorSeeing("", ""), false
	c := controllerSpec{name: "certificate", kind: &v1alpha2.EtcdCluster{}}
	c.reconciler = reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) {
		ran = true
		return reconcile.Result{}, nil
	})
	if _, err := o.newChain(c).outer.Reconcile(t.Context(), requestFor("missing")); err != nil || !ran {
		t.Errorf("ran: %t, %v", ran, err)
	}
}

func TestOnlyExistingControllersAwaitALegacyAdoption(t *testing.T) {
	all := operatorSeeing("", "").Controllers()
	for name := range awaitsLegacyAdoption {
		if !slices.ContainsFunc(all, func(c Controller) bool { return c.Name == name }) {
			t.Errorf("there is no controller %s", name)
		}
	}
}

// runInManager registers a controller, and reconciles one object with r until r calls stop.
func runInManager(t *testing.T, name string, r func(ctx context.Context, stop func()) error) {
	t.Helper()
	api := httptest.NewServer(http.NotFoundHandler())
	defer api.Close()
	mgr, err := ctrl.NewManager(&rest.Config{Host: api.URL}, ctrl.Options{
		Metrics: server.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
	})
	kubetest.Must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	once := source.Func(func(_ context.Context, q workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
		q.Add(requestFor("demo"))
		return nil
	})
	c := controllerSpec{name: name, kind: &v1alpha2.EtcdCluster{}}
	c.builder = func(mgr ctrl.Manager) *ctrl.Builder { return ctrl.NewControllerManagedBy(mgr).WatchesRawSource(once) }
	c.reconciler = reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		return reconcile.Result{}, r(ctx, stop)
	})
	o := operatorSeeing("", "")
	o.deps.process.Shard = nil
	kubetest.Must(t, o.register(mgr, c))
	kubetest.Must(t, mgr.Start(ctx))
}

func TestTheManagerCallsTheWrappedReconciler(t *testing.T) {
	runInManager(t, "sample", func(ctx context.Context, stop func()) error {
		defer stop()
		if ctx.Value(stopsIfDisabled{}) == nil {
			t.Error("the reconciler runs without its wrappers")
		}
		return nil
	})
}

// The default backoff of controller-runtime begins with 5 ms. A slow machine only lengthens the wait, so it cannot fail this test.
func TestTheManagerRetriesWithTheBackoffOfTheOperator(t *testing.T) {
	var calls []time.Time
	runInManager(t, "sample", func(_ context.Context, stop func()) error {
		calls = append(calls, time.Now())
		if len(calls) == 2 {
			stop()
		}
		return errors.New("the API server is down")
	})
	if waited := calls[1].Sub(calls[0]); waited < requeue.FirstDelay {
		t.Errorf("the retry came after %s, want at least %s", waited, requeue.FirstDelay)
	}
}

func TestOnlyAComparisonHasItsOwnTimeout(t *testing.T) {
	for name, want := range map[string]bool{"consistency": true, "cluster": false} {
		runInManager(t, name, func(ctx context.Context, stop func()) error {
			defer stop()
			if _, has := ctx.Deadline(); has != want {
				t.Errorf("%s has a deadline: %t, want %t", name, has, want)
			}
			return nil
		})
	}
}
