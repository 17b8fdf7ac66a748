package certificate

import (
	"crypto/rand"
	"crypto/x509"
	"maps"
	"net"
	"slices"
	"testing"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// certManager simulates cert-manager: it issues Certificates with the CAs of the test.
type certManager struct {
	*world
	issuers  map[string]pki.CA            // by the name of the issuer
	shortCAs map[string]*x509.Certificate // short-lived CAs that replace the issuer's own CA in ca.crt, by the name of the issuer
	omitCA   bool                         // leaves out ca.crt, as some issuers do
}

// certManagerTLS returns a spec.tls for clients and peers with these issuers. If operator is empty, clients need no certificates.
func certManagerTLS(server, operator, peer string) v1alpha2.EtcdClusterTLS {
	tls := v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{CertManager: &v1alpha2.ClientCertManagerTLS{ServerIssuerRef: v1alpha2.IssuerReference{Name: server}}},
		Peer:   &v1alpha2.PeerTLS{CertManager: &v1alpha2.PeerCertManagerTLS{IssuerRef: v1alpha2.IssuerReference{Name: peer}}},
	}
	if operator != "" {
		tls.Client.CertManager.OperatorClientIssuerRef = &v1alpha2.IssuerReference{Name: operator, Kind: "ClusterIssuer"}
	}
	return tls
}

// newCertManager returns a new cluster whose members are not started yet. It has the issuers "one", "two" and "three", each with a CA.
func newCertManager(t *testing.T, tls v1alpha2.EtcdClusterTLS) *certManager {
	t.Helper()
	m := &certManager{world: newWorld(t, tls), issuers: map[string]pki.CA{}, shortCAs: map[string]*x509.Certificate{}}
	for _, name := range []string{"one", "two", "three"} {
		m.replaceCA(name)
	}
	m.otherWork = m.issueDue
	return m
}

// newCertManagerCluster returns a running cluster with certificates from cert-manager.
func newCertManagerCluster(t *testing.T, tls v1alpha2.EtcdClusterTLS) *certManager {
	t.Helper()
	m := newCertManager(t, tls)
	m.issueInitial()
	m.startMembers()
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	m.eventReasons()
	return m
}

// issueInitial lets the operator and cert-manager work until members can start.
func (m *certManager) issueInitial() {
	m.t.Helper()
	for again := true; again; again = m.issueDue() {
		m.settle()
	}
}

// replaceCA gives an issuer a new CA, and creates the issuer if it does not exist. It reissues no certificates.
func (m *certManager) replaceCA(name string) {
	m.t.Helper()
	ca, err := pki.NewCA(pki.CARequest{Cluster: name, Generation: 1, Life: 3000 * day, Now: m.clock.Now(), Random: rand.Reader})
	kubetest.Must(m.t, err)
	m.issuers[name] = ca
	delete(m.shortCAs, name)
}

func (m *certManager) certificate(name string) *cmv1.Certificate {
	m.t.Helper()
	c := &cmv1.Certificate{}
	err := m.store.Get(m.t.Context(), types.NamespacedName{Namespace: demo.Namespace, Name: name}, c)
	if client.IgnoreNotFound(err) != nil {
		m.t.Fatal(err)
	}
	if err != nil {
		return nil
	}
	return c
}

// issueDue issues the certificates that are missing or have to change.
func (m *certManager) issueDue() (changed bool) {
	m.t.Helper()
	var all cmv1.CertificateList
	kubetest.Must(m.t, m.store.List(m.t.Context(), &all))
	writers := map[string]string{}
	for i := range all.Items {
		c := &all.Items[i]
		if other := writers[c.Spec.SecretName]; other != "" {
			m.t.Fatalf("%s and %s replace each other's certificate in Secret %s again and again", other, c.Name, c.Spec.SecretName)
		}
		writers[c.Spec.SecretName] = c.Name
		changed = m.issueIfDue(c) || m.applyTemplate(c) || changed
	}
	return changed
}

func (m *certManager) issueIfDue(c *cmv1.Certificate) bool {
	m.t.Helper()
	ca, exists := m.issuers[c.Spec.IssuerRef.Name]
	secret := m.secret(c.Spec.SecretName)
	if secret != nil && secret.Annotations[cmv1.IssuerNameAnnotationKey] == c.Spec.IssuerRef.Name && m.isReady(c) {
		return false
	}
	if !exists {
		return m.setCondition(c, cmmeta.ConditionFalse, "Referenced issuer not found")
	}
	m.issue(c, ca)
	m.setCondition(c, cmmeta.ConditionTrue, "Certificate is up to date")
	return true
}

// applyTemplate gives an issued Secret the labels in the template, without issuing a new certificate.
func (m *certManager) applyTemplate(c *cmv1.Certificate) (changed bool) {
	m.t.Helper()
	secret := m.secret(c.Spec.SecretName)
	if secret == nil || c.Spec.SecretTemplate == nil || maps.Equal(secret.Labels, c.Spec.SecretTemplate.Labels) {
		return false
	}
	secret.Labels = maps.Clone(c.Spec.SecretTemplate.Labels)
	kubetest.Must(m.t, m.store.Update(m.t.Context(), secret))
	return true
}

func (m *certManager) isReady(c *cmv1.Certificate) bool {
	_, ready := certificateMessage(c)
	return ready
}

func (m *certManager) setCondition(c *cmv1.Certificate, status cmmeta.ConditionStatus, message string) (changed bool) {
	m.t.Helper()
	conditions := []cmv1.CertificateCondition{{Type: cmv1.CertificateConditionReady, Status: status, Message: message}}
	if slices.Equal(c.Status.Conditions, conditions) {
		return false
	}
	c.Status.Conditions = conditions
	kubetest.Must(m.t, m.store.Update(m.t.Context(), c))
	return true
}

// issue writes the Secret as cert-manager does: it updates an existing one, and copies the metadata of the template.
func (m *certManager) issue(c *cmv1.Certificate, ca pki.CA) {
	m.t.Helper()
	r := pki.LeafRequest{CommonName: c.Spec.CommonName, DNSNames: c.Spec.DNSNames, Life: 90 * day, Now: m.clock.Now(), Random: rand.Reader}
	for _, ip := range c.Spec.IPAddresses {
		r.IPs = append(r.IPs, net.ParseIP(ip))
	}
	if slices.Contains(c.Spec.Usages, cmv1.UsageServerAuth) {
		r.Usages = append(r.Usages, pki.ServerUsages(false)...)
	}
	if slices.Contains(c.Spec.Usages, cmv1.UsageClientAuth) {
		r.Usages = append(r.Usages, pki.ClientUsages()...)
	}
	leaf, err := ca.Issue(r)
	kubetest.Must(m.t, err)
	trusted := ca.Certificate()
	if short := m.shortCAs[c.Spec.IssuerRef.Name]; short != nil {
		trusted = short
	}
	data, err := leaf.Data(pki.NewBundle(trusted))
	kubetest.Must(m.t, err)
	if m.omitCA {
		delete(data, pki.BundleEntry)
	}
	secret := m.secret(c.Spec.SecretName)
	if exists := secret != nil; !exists {
		secret = &corev1.Secret{Namespace: c.Namespace, Name: c.Spec.SecretName, CreationTimestamp: metav1.NewTime(m.clock.Now())}
		defer func() { kubetest.Must(m.t, m.store.Create(m.t.Context(), secret)) }()
	} else {
		defer func() { kubetest.Must(m.t, m.store.Update(m.t.Context(), secret)) }()
	}
	if secret.Data = data; c.Spec.SecretTemplate != nil {
		secret.Labels = maps.Clone(c.Spec.SecretTemplate.Labels)
	}
	secret.Annotations = map[string]string{cmv1.CertificateNameKey: c.Name, cmv1.IssuerNameAnnotationKey: c.Spec.IssuerRef.Name}
}

// issuedSecrets are the Secrets that cert-manager writes. The Certificates that this operator creates have the same names.
var issuedSecrets = []string{"demo-operator-client-tls", "demo-peer-tls", "demo-server-tls"}

// reissue issues the named certificates again, or all of them if none is named.
func (m *certManager) reissue(names ...string) {
	m.t.Helper()
	if names == nil {
		names = issuedSecrets
	}
	for _, name := range names {
		c := m.certificate(name)
		m.issue(c, m.issuers[c.Spec.IssuerRef.Name])
	}
}
