package authentication

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestARecheckAsksKubernetesOnlyIfEtcdHasChangedOrAfterAnHour(t *testing.T) {
	w, requests := settledWorld(t), 0
	w.Names = w.store
	w.advance()
	w.APIReader = kubetest.Intercept(w.store, func(_ kubetest.Request, send func() error) error {
		if w.inReconcile {
			requests++
		}
		return send()
	})
	w.Observer.APIReader = w.APIReader
	w.calls.Store(0)
	if w.advance(); requests > 0 || w.calls.Load() == 0 {
		t.Errorf("%d requests to Kubernetes and %d to etcd", requests, w.calls.Load())
	}
	w.clock.Step(2 * quickCheckLifetime)
	if w.advance(); requests == 0 {
		t.Error("quick checks go on for ever")
	}
	kubetest.Must(t, w.dialAs("root", "first-secret").DeleteUser(t.Context(), "app"))
	w.advance()
	w.expectLogin("app", "apps-secret", nil)
	w.putSecret("app", "another-secret")
	w.settle()
	w.expectLogin("app", "another-secret", nil)
}
