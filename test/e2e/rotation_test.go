//go:build e2e

package e2e

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// Names of the Secrets that a user provides.
const (
	serverSecret   = "theirs-server"
	operatorSecret = "theirs-operator"
	peerSecret     = "theirs-peer"
)

// userCertificates enables TLS for clients and peers with certificates that the user provides in Secrets.
func userCertificates(o *v1alpha2.EtcdCluster) {
	named := func(name string) *corev1.LocalObjectReference { return &corev1.LocalObjectReference{Name: name} }
	o.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{ServerSecretRef: named(serverSecret), OperatorClientSecretRef: named(operatorSecret)},
		Peer:   &v1alpha2.PeerTLS{SecretRef: named(peerSecret)},
	}
}

// userCA issues the user's certificates. Its CA can be replaced.
type userCA struct {
	*cluster
	ca pki.CA
}

func (c *cluster) newUserCA() *userCA {
	p := &userCA{cluster: c}
	p.replaceCA(1, 24*time.Hour, 3*time.Hour)
	return p
}

// replaceCA creates a new CA that is valid from now-ago until now-ago+life. Tests choose a short life to
// save time: the operator waits a twelfth of it for clients to trust a new CA before members use it.
func (p *userCA) replaceCA(generation int, life, ago time.Duration) {
	p.t.Helper()
	var err error
	p.ca, err = pki.NewCA(pki.CARequest{
		Cluster: "of the user", Generation: generation, Life: life, Now: time.Now().Add(-ago), Random: rand.Reader,
	})
	p.Expect(err).NotTo(gomega.HaveOccurred())
}

// issue returns the content of one of the Secrets with a valid certificate. The functions in change modify the certificate.
func (p *userCA) issue(secret string, change ...func(*pki.LeafRequest)) map[string][]byte {
	p.t.Helper()
	host := p.name + "." + p.namespace + ".svc"
	request := pki.LeafRequest{
		DNSNames: []string{host, "*." + host}, Usages: pki.PeerUsages(), Now: time.Now(), Random: rand.Reader,
		Life: time.Until(p.ca.Certificate().NotAfter) - time.Minute,
	}
	if secret == operatorSecret {
		request.CommonName, request.DNSNames, request.Usages = "root", nil, pki.ClientUsages()
	}
	for _, set := range change {
		set(&request)
	}
	m, err := p.ca.Issue(request)
	p.Expect(err).NotTo(gomega.HaveOccurred())
	data, err := m.Data(pki.NewBundle(p.ca.Certificate()))
	p.Expect(err).NotTo(gomega.HaveOccurred())
	return data
}

// writeSecret creates or updates a Secret.
func (p *userCA) writeSecret(name string, data map[string][]byte) {
	p.t.Helper()
	secret := &corev1.Secret{Namespace: p.namespace, Name: name, Type: corev1.SecretTypeOpaque}
	err := testbed.Get(p.ctx, client.ObjectKeyFromObject(secret), secret)
	if secret.Data = data; err != nil {
		p.Expect(testbed.Create(p.ctx, secret)).To(gomega.Succeed())
		return
	}
	p.Expect(testbed.Update(p.ctx, secret)).To(gomega.Succeed())
}

func (p *userCA) writeSecrets() {
	p.t.Helper()
	for _, name := range []string{serverSecret, operatorSecret, peerSecret} {
		p.writeSecret(name, p.issue(name))
	}
}

// writeSecretsInOtherForms writes files of which etcd itself can read none.
func (p *userCA) writeSecretsInOtherForms() {
	p.t.Helper()
	for _, name := range []string{serverSecret, operatorSecret, peerSecret} {
		data := p.issue(name)
		folded := bytes.ReplaceAll(data[pki.ChainEntry], []byte("\n"), []byte(" "))
		p.writeSecret(name, map[string][]byte{
			pki.ChainEntry:      slices.Concat(data[pki.BundleEntry], []byte("\ufeff"), folded),
			pki.PrivateKeyEntry: base64.StdEncoding.AppendEncode(nil, data[pki.PrivateKeyEntry]),
			pki.BundleEntry:     p.ca.Certificate().Raw,
		})
	}
}

func TestUserCertificatesAreCheckedRenewedAndReplacedUnderLoad(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, userCertificates)
	p := c.newUserCA()
	c.awaitCondition(v1alpha2.ConditionTLSReady, "False "+v1alpha2.ReasonSecretMissing)
	c.Expect(c.pods()).To(gomega.BeEmpty(), "members must not start without certificates")
	p.writeSecretsInOtherForms()
	c.awaitReady(3)
	w := &busyCluster{c, c.startLoad()}
	w.expectOnlyTrusted()
	starts := w.restartCounts()

	for name, bad := range p.invalidCertificates() {
		p.writeSecret(serverSecret, bad.data)
		w.await(name+" is reported", func() {
			text := condition(w.get(), v1alpha2.ConditionTLSReady)
			w.Expect(text).To(gomega.And(gomega.HavePrefix("False "+v1alpha2.ReasonCertificateInvalid), gomega.ContainSubstring(bad.says),
				gomega.ContainSubstring(serverSecret)))
		})
	}
	gone := &corev1.Secret{Namespace: w.namespace, Name: peerSecret}
	w.Expect(testbed.Delete(w.ctx, gone)).To(gomega.Succeed())
	p.writeSecret(serverSecret, p.issue(serverSecret))
	w.awaitCondition(v1alpha2.ConditionTLSReady, "False "+v1alpha2.ReasonSecretMissing)

	began, unanswered := time.Now(), w.load.Journal.Unanswered()
	p.writeSecrets()
	w.awaitServed(p)
	w.t.Logf("the certificates for clients and peers were renewed in %.1f s, %d requests failed",
		time.Since(began).Seconds(), w.load.Journal.Unanswered()-unanswered)
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")

	began = time.Now()
	p.replaceCA(2, 12*time.Minute, time.Minute) // so clients have one minute to trust it
	p.writeSecrets()
	w.awaitServed(p)
	w.awaitCondition(v1alpha2.ConditionTLSReady, "True")
	w.t.Logf("the CAs for clients and peers were replaced in %.1f s", time.Since(began).Seconds())
	w.expectOnlyTrusted()
	w.awaitReady(3)
	w.stopAndVerify(w.load)
}

// invalidCertificates returns Secrets that members must not get, and part of the message that reports each.
func (p *userCA) invalidCertificates() map[string]struct {
	data map[string][]byte
	says string
} {
	without := p.issue(serverSecret)
	delete(without, pki.BundleEntry)
	mixed := p.issue(serverSecret)
	mixed[pki.PrivateKeyEntry] = p.issue(serverSecret)[pki.PrivateKeyEntry]
	torn := p.issue(serverSecret)
	torn[pki.ChainEntry] = torn[pki.ChainEntry][:100]
	past := func(r *pki.LeafRequest) { r.Now, r.Life = time.Now().Add(-2*time.Hour), time.Hour }
	elsewhere := func(r *pki.LeafRequest) { r.DNSNames = []string{"elsewhere.example"} }
	useless := func(r *pki.LeafRequest) { r.Usages = pki.ClientUsages() }
	type bad = struct {
		data map[string][]byte
		says string
	}
	return map[string]bad{
		"an expired certificate":         {p.issue(serverSecret, past), "expired at"},
		"a wrong name":                   {p.issue(serverSecret, elsewhere), "does not cover"},
		"a missing usage":                {p.issue(serverSecret, useless), "lacks the extended key usage"},
		"the key of another certificate": {mixed, "is not the key of"},
		"a missing ca.crt":               {without, "ca.crt is missing"},
		"a truncated certificate":        {torn, "tls.crt"},
		"a certificate of another CA":    {p.fromUnknownCA(), "does not verify"},
		"an empty tls.crt":               {map[string][]byte{pki.ChainEntry: nil}, "tls.crt"},
	}
}

// fromUnknownCA returns a certificate that was not issued by the CA in its ca.crt.
func (p *userCA) fromUnknownCA() map[string][]byte {
	other := *p
	other.replaceCA(9, 24*time.Hour, time.Hour)
	data := other.issue(serverSecret)
	data[pki.BundleEntry] = p.issue(serverSecret)[pki.BundleEntry]
	return data
}

// awaitServed waits until all members use the certificates in the user's Secrets.
func (w *busyCluster) awaitServed(p *userCA) {
	w.t.Helper()
	for name, port := range map[string]int{serverSecret: identity.ClientPort, peerSecret: identity.PeerPort} {
		var secret corev1.Secret
		w.Expect(testbed.Get(w.ctx, client.ObjectKey{Namespace: w.namespace, Name: name}, &secret)).To(gomega.Succeed())
		m, err := pki.Parse(secret.Data)
		w.Expect(err).NotTo(gomega.HaveOccurred())
		w.await("all members use the certificate in "+name, func() {
			w.Expect(w.servedSerials(port)).To(gomega.And(gomega.HaveLen(3), gomega.HaveEach(pki.Serial(m.Leaf()))))
		})
	}
}

// servedSerials returns the serial numbers of the certificates that members present on a port.
func (c *cluster) servedSerials(port int) (all []string) {
	c.t.Helper()
	for _, p := range c.pods() {
		var shown *x509.Certificate
		at := etcd.Target{Endpoint: fmt.Sprintf("https://%s:%d", p.Status.PodIP, port), TLS: c.tlsConfig()}
		shown, _ = etcd.Adapter{}.Certificate(c.ctx, at)
		c.Expect(shown).NotTo(gomega.BeNil(), "%s presents no certificate", p.Name)
		all = append(all, pki.Serial(shown))
	}
	return all
}

// restartCounts returns the restart count of every container, by the UID of its Pod and its name.
func (c *cluster) restartCounts() map[string]int32 {
	c.t.Helper()
	all := map[string]int32{}
	for _, p := range c.pods() {
		for _, s := range p.Status.ContainerStatuses {
			all[string(p.UID)+" "+s.Name] = s.RestartCount
		}
	}
	return all
}
