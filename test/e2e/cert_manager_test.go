//go:build e2e

package e2e

import (
	"context"
	"crypto/rsa"
	"crypto/x509"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
)

const issuerName = "ca"

// issuedByCertManager enables TLS for clients and peers with certificates of cert-manager.
func issuedByCertManager(o *v1alpha2.EtcdCluster) {
	ref := v1alpha2.IssuerReference{Name: issuerName}
	o.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{CertManager: &v1alpha2.ClientCertManagerTLS{ServerIssuerRef: ref, OperatorClientIssuerRef: &ref}},
		Peer:   &v1alpha2.PeerTLS{CertManager: &v1alpha2.PeerCertManagerTLS{IssuerRef: ref}},
	}
}

// This test is not parallel, because it removes cert-manager from the whole testbed, before and after.
func TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart(t *testing.T) {
	removeCertManager(t)
	c := newCluster(t, issuedByCertManager)
	c.awaitCondition(v1alpha2.ConditionTLSReady, "False "+v1alpha2.ReasonCertManagerMissing)
	operator, _, err := testbed.Leader(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(testbed.StartComponent(c.ctx, "cert-manager")).To(gomega.Succeed())
	c.awaitCondition(v1alpha2.ConditionTLSReady, "False "+v1alpha2.ReasonCertificatePending)
	c.Expect(c.pods()).To(gomega.BeEmpty(), "members must not start without certificates")
	c.createIssuer(0)
	c.awaitReady(3)
	still, _, err := testbed.Leader(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(still.UID).To(gomega.Equal(operator.UID), "the operator was restarted")

	load := c.startLoad()
	c.expectOnlyTrusted()
	c.scale(4)
	c.awaitReady(4)
	c.scale(3)
	c.awaitReady(3)
	victim := c.memberNames()[0]
	c.requestReplacement(victim)
	c.await(victim+" is gone", func() { c.Expect(c.memberNames()).NotTo(gomega.ContainElement(victim)) })
	c.awaitReady(3)

	for _, name := range []string{c.name + "-server-tls", c.name + "-peer-tls", identity.IssuedClientName(c.name)} {
		c.expectReissued(name)
	}
	c.stopAndVerify(load)
	c.Expect(testbed.Delete(c.ctx, c.get())).To(gomega.Succeed())
	c.await("the cluster's Secrets are deleted", func() {
		var left corev1.SecretList
		c.Expect(testbed.List(c.ctx, &left, c.selectOwn()...)).To(gomega.Succeed())
		c.Expect(left.Items).To(gomega.BeEmpty())
	})
}

// expectReissued makes cert-manager issue a certificate again. It waits until all members, or the operator, use the new one.
func (c *cluster) expectReissued(secret string) {
	c.t.Helper()
	starts := c.restartCounts()
	before := c.reissue(secret)
	c.await("a new certificate is in use for "+secret, func() {
		now := c.readCertificate(secret)
		c.Expect(now).NotTo(gomega.Equal(before))
		switch secret {
		case c.name + "-server-tls":
			c.Expect(c.servedSerials(identity.ClientPort)).To(gomega.HaveEach(pki.Serial(now)))
		case c.name + "-peer-tls":
			c.Expect(c.servedSerials(identity.PeerPort)).To(gomega.HaveEach(pki.Serial(now)))
		default:
			c.Expect(c.readCertificate(identity.OperatorClientName(c.name))).To(gomega.Equal(now))
		}
	})
	c.awaitCondition(v1alpha2.ConditionTLSReady, "True")
	c.Expect(c.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
}

// TestIssuerCAIsReplacedWithAllCertificatesAtOnce replaces the issuer's CA by another with the same name, and makes cert-manager issue all
// certificates again at once. Members trust the former CA for clients until an annotation tells the operator to drop it.
func TestIssuerCAIsReplacedWithAllCertificatesAtOnce(t *testing.T) {
	removeCertManager(t)
	c := newCluster(t, issuedByCertManager)
	c.Expect(testbed.StartComponent(c.ctx, "cert-manager")).To(gomega.Succeed())
	c.createIssuer(15 * time.Minute) // short, because the operator waits a twelfth of this time for clients to trust a new CA
	c.awaitReady(3)
	before, load := c.identity(), c.startLoad()

	old := c.reissue(issuerName)
	c.await("cert-manager has created another CA", func() { c.Expect(c.readCertificate(issuerName)).NotTo(gomega.Equal(old)) })
	for _, name := range []string{c.name + "-server-tls", c.name + "-peer-tls", identity.IssuedClientName(c.name)} {
		c.reissue(name)
	}
	c.await("clients with certificates of the previous CA are still accepted", func() {
		o := c.get()
		c.Expect(condition(o, v1alpha2.ConditionTLSReady)).To(gomega.HavePrefix("True"))
		c.Expect(o.Status.TLS.Client.CAs).To(gomega.HaveLen(2))
		c.Expect(o.Status.TLS.Peer.CAs).To(gomega.HaveLen(1))
	})
	c.change(func(o *v1alpha2.EtcdCluster) {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationFormerClientCAs, v1alpha2.FormerClientCAsDrop)
	})
	c.await("all members trust only the new CA", func() {
		o := c.get()
		for _, plane := range []*v1alpha2.PlaneTLSStatus{o.Status.TLS.Client, o.Status.TLS.Peer} {
			c.Expect(plane.CAs).To(gomega.HaveLen(1))
			c.Expect(plane.CAs[0].Fingerprint).To(gomega.Equal(pki.Fingerprint(c.readCertificate(issuerName))))
		}
		c.Expect(condition(o, v1alpha2.ConditionTLSReady)).To(gomega.HavePrefix("True"))
	})
	c.awaitReady(3)
	c.Expect(c.servedSerials(identity.ClientPort)).To(gomega.HaveEach(pki.Serial(c.readCertificate(c.name + "-server-tls"))))
	c.Expect(c.servedSerials(identity.PeerPort)).To(gomega.HaveEach(pki.Serial(c.readCertificate(c.name + "-peer-tls"))))
	c.Expect(c.identity()).To(gomega.Equal(before))
	c.stopAndVerify(load)
}

// TestCAExpiringBeforeItsCertificatesLosesNoWrite uses a CA that expires after minutes, and certificates that expire after months.
// cert-manager renews only the CA.
func TestCAExpiringBeforeItsCertificatesLosesNoWrite(t *testing.T) {
	removeCertManager(t)
	c := newCluster(t, issuedByCertManager)
	c.Expect(testbed.StartComponent(c.ctx, "cert-manager")).To(gomega.Succeed())
	c.createIssuer(6 * time.Minute)
	c.awaitReady(3)
	before, load := c.identity(), c.startLoad()
	first := c.readCertificate(issuerName)
	c.Expect(c.readCertificate(c.name + "-peer-tls").NotAfter).To(gomega.BeTemporally(">", first.NotAfter))
	time.Sleep(time.Until(first.NotAfter.Add(time.Minute)))

	trusted := x509.NewCertPool()
	trusted.AddCert(c.readCertificate(issuerName))
	for _, name := range []string{c.name + "-server-tls", c.name + "-peer-tls", identity.IssuedClientName(c.name)} {
		_, err := c.readCertificate(name).Verify(x509.VerifyOptions{Roots: trusted, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
		c.Expect(err).NotTo(gomega.HaveOccurred(), name)
	}
	c.awaitReady(3)
	c.deletePod(c.memberNames()[0], true) // forces new TLS handshakes with all other members
	c.awaitReady(3)
	c.Expect(c.identity()).To(gomega.Equal(before))
	c.stopAndVerify(load)
}

// TestCertManagerSettingsChangeOnARunningCluster changes duration, renewal and keys of all certificates. Then it names an external issuer
// that does not exist: members keep their certificates until the former issuer is named again.
func TestCertManagerSettingsChangeOnARunningCluster(t *testing.T) {
	removeCertManager(t)
	c := newCluster(t, issuedByCertManager)
	c.Expect(testbed.StartComponent(c.ctx, "cert-manager")).To(gomega.Succeed())
	c.createIssuer(0)
	c.awaitReady(3)
	before, starts, load := c.identity(), c.restartCounts(), c.startLoad()

	wanted := v1alpha2.CertManagerCertificates{
		Duration: &metav1.Duration{Duration: 48 * time.Hour}, RenewBefore: &metav1.Duration{Duration: 2 * time.Hour},
		PrivateKey: &v1alpha2.CertificatePrivateKey{Algorithm: v1alpha2.PrivateKeyRSA, Size: 3072},
	}
	c.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.TLS.Client.CertManager.CertManagerCertificates = wanted
		o.Spec.TLS.Peer.CertManager.CertManagerCertificates = wanted
	})
	c.await("all certificates are as the spec says, and in use", func() {
		for _, name := range []string{c.name + "-server-tls", c.name + "-peer-tls", identity.IssuedClientName(c.name)} {
			leaf := c.readCertificate(name)
			c.Expect(leaf.NotAfter.Sub(leaf.NotBefore)).To(gomega.BeNumerically("~", 48*time.Hour, time.Minute), name)
			key, ok := leaf.PublicKey.(*rsa.PublicKey)
			c.Expect(ok && key.N.BitLen() == 3072).To(gomega.BeTrue(), name)
			var request cmv1.Certificate
			c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, &request)).To(gomega.Succeed())
			c.Expect(request.Spec.RenewBefore).To(gomega.Equal(wanted.RenewBefore), name)
		}
		c.expectIssuedInUse()
	})

	c.nameIssuers(v1alpha2.IssuerReference{Name: issuerName, Kind: "ExternalIssuer", Group: "example.com"})
	c.awaitCondition(v1alpha2.ConditionTLSReady, "False "+v1alpha2.ReasonCertificatePending)
	c.expectOnlyTrusted()
	c.nameIssuers(v1alpha2.IssuerReference{Name: issuerName, Kind: cmv1.IssuerKind, Group: cmv1.SchemeGroupVersion.Group})
	c.awaitCondition(v1alpha2.ConditionTLSReady, "True")
	c.await("the members use the certificates of the former issuer", c.expectIssuedInUse)
	c.awaitReady(3)
	c.Expect(c.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
	c.Expect(c.identity()).To(gomega.Equal(before))
	c.stopAndVerify(load)
}

// nameIssuers sets the issuer of all certificates.
func (c *cluster) nameIssuers(ref v1alpha2.IssuerReference) {
	c.t.Helper()
	c.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.TLS.Client.CertManager.ServerIssuerRef, o.Spec.TLS.Client.CertManager.OperatorClientIssuerRef = ref, &ref
		o.Spec.TLS.Peer.CertManager.IssuerRef = ref
	})
}

// expectIssuedInUse checks that members and operator use the certificates that cert-manager has issued last.
func (c *cluster) expectIssuedInUse() {
	c.t.Helper()
	c.Expect(c.servedSerials(identity.ClientPort)).To(gomega.HaveEach(pki.Serial(c.readCertificate(c.name + "-server-tls"))))
	c.Expect(c.servedSerials(identity.PeerPort)).To(gomega.HaveEach(pki.Serial(c.readCertificate(c.name + "-peer-tls"))))
	c.Expect(c.readCertificate(identity.OperatorClientName(c.name))).To(gomega.Equal(c.readCertificate(identity.IssuedClientName(c.name))))
}

// removeCertManager removes cert-manager from the testbed now and when the test ends.
func removeCertManager(t *testing.T) {
	t.Helper()
	wipe := func() {
		if err := testbed.WipeAddOn(context.Background(), "cert-manager"); err != nil { // the test's context has already ended in the second call
			t.Error(err)
		}
	}
	wipe()
	t.Cleanup(wipe)
}

// reissue deletes a Secret, so that cert-manager issues its certificate again. It returns the previous certificate.
func (c *cluster) reissue(secret string) *x509.Certificate {
	c.t.Helper()
	before := c.readCertificate(secret)
	old := &corev1.Secret{Namespace: c.namespace, Name: secret}
	c.Expect(testbed.Delete(c.ctx, old)).To(gomega.Succeed())
	return before
}

// readCertificate returns the certificate in a Secret.
func (c *cluster) readCertificate(secret string) *x509.Certificate {
	c.t.Helper()
	var s corev1.Secret
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: secret}, &s)).To(gomega.Succeed())
	m, err := pki.Parse(s.Data)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return m.Leaf()
}

// createIssuer creates an Issuer with its own CA in the cluster's namespace. If life is 0, the CA has cert-manager's default
// duration.
func (c *cluster) createIssuer(life time.Duration) {
	c.t.Helper()
	about := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: c.namespace, Name: name} }
	first := &cmv1.Issuer{ObjectMeta: about("self")}
	first.Spec.SelfSigned = &cmv1.SelfSignedIssuer{}
	ca := &cmv1.Certificate{ObjectMeta: about(issuerName), Spec: cmv1.CertificateSpec{
		IsCA: true, CommonName: "the CA of " + c.namespace, SecretName: issuerName, IssuerRef: cmmeta.IssuerReference{Name: first.Name},
	}}
	if life > 0 {
		ca.Spec.Duration = &metav1.Duration{Duration: life}
	}
	then := &cmv1.Issuer{ObjectMeta: about(issuerName)}
	then.Spec.CA = &cmv1.CAIssuer{SecretName: issuerName}
	for _, o := range []client.Object{first, ca, then} {
		c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
	}
}
