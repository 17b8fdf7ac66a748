package shard

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestPassesGoThroughTheGivenWrapper(t *testing.T) {
	api := httptest.NewServer(http.NotFoundHandler())
	defer api.Close()
	mgr, err := ctrl.NewManager(&rest.Config{Host: api.URL}, ctrl.Options{
		Metrics: server.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
	})
	kubetest.Must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ran := make(chan string, 1)
	named := func(name string) reconcile.Func {
		return func(context.Context, reconcile.Request) (reconcile.Result, error) {
			ran <- name
			stop()
			return reconcile.Result{}, nil
		}
	}
	once := source.Func(func(_ context.Context, q queue) error {
		q.Add(reconcile.Request{})
		return nil
	})
	b := ctrl.NewControllerManagedBy(mgr).WatchesRawSource(once).Named("sample")
	kubetest.Must(t, Complete(Through(mgr, named("wrapper")), b, &v1alpha2.EtcdCluster{}, named("bare reconciler")))
	kubetest.Must(t, mgr.Start(ctx))
	if got := <-ran; got != "wrapper" {
		t.Errorf("the pass went to the %s", got)
	}
}
