package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestLabelsNeedOneReadButNoOtherStepFollowsFromIt(t *testing.T) {
	for _, paused := range []bool{false, true} {
		w, reads := newWorld(t, nil), 0
		w.settle()
		edit(w, w.pod(), func(p *corev1.Pod) { delete(p.Labels, v1alpha2.LabelRole) })
		w.r.Client = staleClient(w, w.member())
		edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Dormant = paused })
		w.r.APIReader = kubetest.Intercept(w.api, func(_ kubetest.Request, send func() error) error { reads++; return send() })
		_, err := w.reconcileOnce()
		if kubetest.Must(t, err); (reads == 1) == paused {
			t.Errorf("%d reads from the API server; paused meanwhile: %t", reads, paused)
		}
	}
}
