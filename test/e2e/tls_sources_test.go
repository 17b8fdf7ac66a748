//go:build e2e

package e2e

import (
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// This test is not parallel, because it stops the operator, which renews all certificates.
func TestExpiredCertificatesAreReplacedWithoutLosingData(t *testing.T) {
	lives := v1alpha2.AutoCertificates{CertificateDuration: &metav1.Duration{Duration: time.Minute}}
	w := newBusyCluster(t, 3, func(o *v1alpha2.EtcdCluster) {
		autoTLS(o)
		o.Spec.TLS.Client.Auto.AutoCertificates, o.Spec.TLS.Peer.Auto.AutoCertificates = lives, lives
	})
	before := w.identity()
	w.awaitAcks(w.load, 100)
	w.scaleOperator(0)
	t.Cleanup(func() { w.scaleOperator(2) })
	time.Sleep(70 * time.Second) // longer than the certificates are valid

	w.Expect(bed.SignalAll(w.pods(), "etcd", syscall.SIGKILL)).To(gomega.Succeed())
	w.await("etcd has restarted in all members", func() {
		for _, p := range w.pods() {
			w.Expect(p.Status.ContainerStatuses[0].RestartCount).To(gomega.BeNumerically(">", 0))
		}
	})
	w.expectRefused(w.tlsConfig(), "with an expired certificate")
	w.scaleOperator(2)
	w.awaitAcks(w.load, 20) // status is outdated until the operator has reconciled, and then members serve again
	w.awaitReady(3)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.Expect(w.replacements()).To(gomega.BeEmpty())
	w.stopAndVerify(w.load)
}

func (c *cluster) scaleOperator(n int) {
	c.t.Helper()
	_, err := testbed.Kubectl(c.t, "scale", "deploy/etcd-operator", "--namespace=etcd-operator-system", "--replicas="+strconv.Itoa(n))
	c.Expect(err).NotTo(gomega.HaveOccurred())
}

// TestCertificateSourcesChangeUnderLoad enables TLS with the cluster's own CA, switches to certificates of the user, and disables TLS
// again.
func TestCertificateSourcesChangeUnderLoad(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before := w.identity()
	w.change(func(o *v1alpha2.EtcdCluster) {
		autoTLS(o)
		o.Spec.TLS.Client.AcceptPlaintext = true
	})
	w.awaitTLSStages(v1alpha2.TLSMutual, v1alpha2.TLSSecured)
	w.moveLoad(true)
	p := w.newUserCA()
	p.replaceCA(1, 12*time.Minute, time.Minute) // so clients have one minute to trust it
	p.writeSecrets()
	w.change(func(o *v1alpha2.EtcdCluster) {
		userCertificates(o)
		o.Spec.TLS.Client.AcceptPlaintext = true
	})
	w.awaitServed(p)
	w.awaitTLSStages(v1alpha2.TLSMutual, v1alpha2.TLSSecured)
	for _, plane := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
		former := &corev1.Secret{Namespace: w.namespace, Name: identity.CASecretName(w.name, plane)}
		w.await("the Secret of the previous CA is deleted", func() {
			w.Expect(apierrors.IsNotFound(testbed.Get(w.ctx, client.ObjectKeyFromObject(former), former))).To(gomega.BeTrue())
		})
	}
	w.moveLoad(false)
	w.change(noTLS)
	w.await("status no longer mentions TLS", func() { w.Expect(w.get().Status.TLS).To(gomega.BeNil()) })
	w.awaitReady(3)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

// TestTLSChangedDuringAPauseIsAppliedAfterResuming changes TLS while a cluster is paused. The members' data still
// contains the old peer URLs when they resume.
func TestTLSChangedDuringAPauseIsAppliedAfterResuming(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, noTLS)
	c.awaitReady(3)
	before := c.identity()
	for _, set := range []option{autoTLS, noTLS} {
		c.scale(0)
		c.await("all Pods of the paused cluster are gone", func() { c.Expect(c.pods()).To(gomega.BeEmpty()) })
		c.change(set)
		c.await("the operator has processed the new spec", func() {
			c.Expect(c.get().Status.ObservedGeneration).To(gomega.Equal(c.get().Generation))
		})
		c.scale(3)
		w := &busyCluster{cluster: c}
		wanted := v1alpha2.TLSPlain
		if c.get().Spec.TLS.Peer != nil {
			wanted = v1alpha2.TLSSecured
		}
		w.await("TLS for peers is "+string(wanted), func() {
			w.Expect(intent.StageOf(w.get(), identity.PeerPlane)).To(gomega.Equal(wanted))
			for _, p := range w.pods() {
				w.Expect(memberpod.RequiresTLSFromPeers(&p)).To(gomega.Equal(wanted == v1alpha2.TLSSecured))
			}
		})
		w.awaitReady(3)
		c.secured.Store(wanted == v1alpha2.TLSSecured)
		c.Expect(c.identity()).To(gomega.Equal(before))
	}
}
