//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// TestTLSIsTurnedOnAndOffUnderLoad enables and disables TLS for clients and peers without interrupting clients, in the steps that
// the documentation describes.
func TestTLSIsTurnedOnAndOffUnderLoad(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, noTLS)
	before := w.identity()

	w.change(func(o *v1alpha2.EtcdCluster) {
		autoTLS(o)
		o.Spec.TLS.Client.AcceptPlaintext = true
	})
	w.awaitTLSStages(v1alpha2.TLSMutual, v1alpha2.TLSSecured)
	w.moveLoad(true)
	w.setAcceptPlaintext(false)
	w.expectOnlyTrusted()
	w.verify(w.load)
	w.Expect(w.identity()).To(gomega.Equal(before))

	w.setAcceptPlaintext(true)
	w.moveLoad(false)
	w.change(noTLS)
	w.await("status no longer mentions TLS", func() { w.Expect(w.get().Status.TLS).To(gomega.BeNil()) })
	w.awaitReady(3)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

// TestTLSAndAuthenticationChangeInOneEdit changes both at once. Passwords need TLS, so the operator must enable authentication
// after TLS and disable it before TLS.
func TestTLSAndAuthenticationChangeInOneEdit(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	w.writePassword("root", "root-first")
	w.writePassword("app", "app-first")
	before := w.identity()

	w.change(func(o *v1alpha2.EtcdCluster) {
		autoTLS(o)
		authenticated(o)
		o.Spec.TLS.Client.AcceptPlaintext = true
	})
	w.awaitTLSStages(v1alpha2.TLSMutual, v1alpha2.TLSSecured)
	w.Expect(w.get().Status.AuthEnabled).To(gomega.BeTrue())
	w.moveLoad(true)

	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.TLS, o.Spec.Auth = nil, nil })
	w.await("status mentions neither authentication nor TLS for clients", func() {
		w.Expect(w.get().Status.AuthEnabled).To(gomega.BeFalse())
		w.Expect(w.get().Status.TLS.Client).To(gomega.BeNil())
	})
	w.awaitTLSStages(v1alpha2.TLSPlain, v1alpha2.TLSSecured)
	w.moveLoad(false)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

// moveLoad starts clients with or without TLS. The previous clients stop only after the new ones have written successfully.
func (w *busyCluster) moveLoad(secured bool) {
	w.t.Helper()
	w.secured.Store(secured)
	former := w.load
	w.load = former.Moved(w.ctx, w.dialer())
	w.t.Cleanup(func() { _ = w.load.Stop() })
	w.awaitAcks(w.load, 100)
	w.Expect(former.Stop()).To(gomega.Succeed())
}

// awaitTLSStages waits until TLS for clients and for peers has reached these stages, and all members are ready.
func (w *busyCluster) awaitTLSStages(client, peer v1alpha2.TLSStage) {
	w.t.Helper()
	w.await("TLS for clients is "+string(client)+", for peers "+string(peer), func() {
		o := w.get()
		w.Expect(intent.StageOf(o, identity.ClientPlane)).To(gomega.Equal(client))
		w.Expect(intent.StageOf(o, identity.PeerPlane)).To(gomega.Equal(peer))
		if o.Spec.TLS != nil {
			w.Expect(condition(o, v1alpha2.ConditionTLSReady)).To(gomega.HavePrefix("True"))
		}
	})
	w.awaitReady(3)
}

// setAcceptPlaintext changes acceptPlaintext and waits until every member runs with the new setting.
func (w *busyCluster) setAcceptPlaintext(accept bool) {
	w.t.Helper()
	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.TLS.Client.AcceptPlaintext = accept })
	listen := "--listen-client-urls=https://0.0.0.0:2379"
	if accept {
		listen += ",http://0.0.0.0:2379"
	}
	w.await("every member runs with "+listen, func() {
		for _, p := range w.pods() {
			w.Expect(p.Spec.Containers[0].Args).To(gomega.ContainElement(listen))
		}
	})
	w.awaitReady(3)
}
