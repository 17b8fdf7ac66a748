package certificate

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// userCA is the CA of a user that provides the certificates in Secrets.
type userCA struct {
	t *testing.T
	w *world
	pki.CA
}

func newUserCA(t *testing.T, w *world, generation int) userCA {
	t.Helper()
	ca, err := pki.NewCA(pki.CARequest{
		Cluster: "user", Generation: generation, Life: 3000 * day, Now: w.clock.Now(), Random: rand.Reader,
	})
	kubetest.Must(t, err)
	return userCA{t, w, ca}
}

// issue returns the data of a Secret for members. The certificate has only the names that the documentation requires.
func (p userCA) issue(change func(*pki.LeafRequest)) map[string][]byte {
	p.t.Helper()
	r := pki.LeafRequest{
		CommonName: "etcd", DNSNames: []string{"demo", "demo.ns.svc", "*.demo.ns.svc", "localhost"}, Usages: pki.PeerUsages(),
		Now: p.w.clock.Now(), Random: rand.Reader, Life: 365 * day,
	}
	if change != nil {
		change(&r)
	}
	m, err := p.Issue(r)
	kubetest.Must(p.t, err)
	data, err := m.Data(pki.NewBundle(p.Certificate()))
	kubetest.Must(p.t, err)
	return data
}

func (p userCA) clientSecret() map[string][]byte {
	return p.issue(func(r *pki.LeafRequest) { r.CommonName, r.DNSNames, r.Usages = "root", nil, pki.ClientUsages() })
}

// putSecrets creates or replaces the three Secrets that secretTLS names.
func (p userCA) putSecrets() {
	p.t.Helper()
	p.w.putSecret("theirs", p.issue(nil))
	p.w.putSecret("theirs-operator", p.clientSecret())
	p.w.putSecret("theirs-peer", p.issue(nil))
}

// secretTLS returns a spec.tls with the user's Secrets: theirs for the members as servers, theirs-operator for the operator as a client,
// and theirs-peer for connections between members.
func secretTLS() v1alpha2.EtcdClusterTLS {
	ref := func(name string) *corev1.LocalObjectReference { return &corev1.LocalObjectReference{Name: name} }
	return v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{ServerSecretRef: ref("theirs"), OperatorClientSecretRef: ref("theirs-operator")},
		Peer:   &v1alpha2.PeerTLS{SecretRef: ref("theirs-peer")},
	}
}

// newSecretCluster returns a running cluster with certificates from the Secrets of a user.
func newSecretCluster(t *testing.T) (*world, userCA) {
	t.Helper()
	w := newWorld(t, secretTLS())
	p := newUserCA(t, w, 1)
	p.putSecrets()
	w.settle()
	w.startMembers()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	w.eventReasons()
	return w, p
}

func TestCAReplacementInSecretsKeepsAllConnections(t *testing.T) {
	t.Parallel()
	w, first := newSecretCluster(t)
	next := newUserCA(t, w, 2)
	next.putSecrets()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	trust := map[identity.Plane]pki.Bundle{
		identity.ClientPlane: pki.NewBundle(next.Certificate(), first.Certificate()), // other clients may have certificates of the first CA
		identity.PeerPlane:   pki.NewBundle(next.Certificate()),
	}
	for name, p := range w.running {
		for _, kind := range bothPlanes {
			if p.trusts[kind].Hash() != trust[kind].Hash() || p.shows[kind].Leaf().Issuer.String() != next.Certificate().Subject.String() {
				t.Errorf("%s trusts %v and shows %s on the %s plane", name, p.trusts[kind].Fingerprints(), p.shows[kind], kind)
			}
		}
	}
	if m := w.certificateIn("demo-operator-tls").material; m.Leaf().Issuer.String() != next.Certificate().Subject.String() {
		t.Errorf("the operator still has %s", m)
	}
	if w.restarts != 2*3 { // each member restarts to trust the new CA, and again to drop the old CA for peers
		t.Errorf("%d restarts", w.restarts)
	}
}

func TestNewCertificateOfTheSameCACausesNoRestart(t *testing.T) {
	t.Parallel()
	w, p := newSecretCluster(t)
	before := slices.Concat(w.serials(identity.ClientPlane), w.serials(identity.PeerPlane))
	p.putSecrets()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	for _, serial := range slices.Concat(w.serials(identity.ClientPlane), w.serials(identity.PeerPlane)) {
		if slices.Contains(before, serial) {
			t.Errorf("%s is still presented", serial)
		}
	}
	if w.restarts > 0 {
		t.Errorf("%d restarts", w.restarts)
	}
}

// TestInvalidSecretIsReportedAndNotCopied makes a Secret invalid in every way, and then valid again.
func TestInvalidSecretIsReportedAndNotCopied(t *testing.T) {
	t.Parallel()
	with := func(change func(map[string][]byte)) func(*world, userCA, string) {
		return func(w *world, p userCA, name string) {
			data := p.issue(nil)
			change(data)
			w.putSecret(name, data)
		}
	}
	issued := func(change func(*pki.LeafRequest)) func(*world, userCA, string) {
		return func(w *world, p userCA, name string) { w.putSecret(name, p.issue(change)) }
	}
	for name, c := range map[string]struct {
		harm    func(*world, userCA, string)
		secret  string // the Secret that harm gets; "theirs" if empty
		reason  string // CertificateInvalid if empty
		message string
	}{
		"key of another certificate": {harm: func(w *world, p userCA, name string) {
			data := p.issue(nil)
			data[pki.PrivateKeyEntry] = p.issue(nil)[pki.PrivateKeyEntry]
			w.putSecret(name, data)
		}, message: "tls.key is not the key of the certificate"},
		"no wildcard for the members": {
			harm: issued(func(r *pki.LeafRequest) { r.DNSNames = []string{"demo.ns.svc"} }), message: "does not cover *.demo.ns.svc",
		},
		"peer certificate with only a wildcard that lacks the cluster domain": {
			harm:   issued(func(r *pki.LeafRequest) { r.DNSNames = []string{"*.demo.ns.svc"} }),
			secret: "theirs-peer", message: "does not cover demo.ns.svc",
		},
		"peer certificate without clientAuth": {
			harm:   issued(func(r *pki.LeafRequest) { r.Usages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
			secret: "theirs-peer", message: "lacks the extended key usage clientAuth",
		},
		"expired": {
			harm: issued(func(r *pki.LeafRequest) { r.Now, r.Life = r.Now.Add(-time.Minute), 30*time.Second }), message: "expired at",
		},
		"missing ca.crt": {harm: with(func(d map[string][]byte) { delete(d, pki.BundleEntry) }), message: "ca.crt is missing"},
		"ca.crt of another CA": {harm: func(w *world, p userCA, name string) {
			data := p.issue(nil)
			data[pki.BundleEntry] = newUserCA(p.t, w, 9).issue(nil)[pki.BundleEntry]
			w.putSecret(name, data)
		}, message: "does not verify against the 1 certificate in the bundle"},
		"no PEM": {harm: with(func(d map[string][]byte) { d[pki.ChainEntry] = []byte("hello") }), message: "tls.crt does not parse"},
		"deleted": {
			harm:   func(w *world, _ userCA, name string) { w.deleteSecret(name) },
			reason: v1alpha2.ReasonSecretMissing, message: "does not exist",
		},
		"operator's certificate of another CA": {harm: func(w *world, p userCA, name string) {
			w.putSecret(name, newUserCA(p.t, w, 9).clientSecret())
		}, secret: "theirs-operator", message: "does not verify against"},
		"operator's certificate without clientAuth": {
			harm:   issued(func(r *pki.LeafRequest) { r.Usages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
			secret: "theirs-operator", message: "lacks the extended key usage clientAuth",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, p := newSecretCluster(t)
			if c.secret == "" {
				c.secret = "theirs"
			}
			if c.reason == "" {
				c.reason = v1alpha2.ReasonCertificateInvalid
			}
			before, good := w.tlsState(), w.secret(c.secret).Data
			c.harm(w, p, c.secret)
			w.runAll()
			w.expectCondition(c.reason, "Secret "+c.secret, c.message)
			if after := w.tlsState(); !maps.Equal(before, after) || w.restarts > 0 {
				t.Errorf("was %v, is %v", before, after)
			}
			if reasons := w.eventReasons(); !slices.Contains(reasons, c.reason) {
				t.Errorf("there is no Event: %v", reasons)
			}
			w.putSecret(c.secret, good)
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			if after := w.tlsState(); !maps.Equal(before, after) || w.restarts > 0 {
				t.Errorf("was %v, is %v", before, after)
			}
		})
	}
}

func TestMembersDoNotStartWithoutValidSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t, secretTLS())
	w.settle()
	w.expectCondition(v1alpha2.ReasonSecretMissing, "Secret theirs (spec.tls.client.serverSecretRef) does not exist")
	if intent.HasReachedTLSStage(w.cluster()) {
		t.Error("members may start without certificates")
	}
	newUserCA(t, w, 1).putSecrets()
	w.deleteSecret("theirs-operator")
	w.settle()
	w.expectCondition(v1alpha2.ReasonSecretMissing, "Secret theirs-operator")
	if intent.HasReachedTLSStage(w.cluster()) {
		t.Error("members may start although the operator could not connect to them")
	}
	newUserCA(t, w, 1).putSecrets()
	w.settle()
	if !intent.HasReachedTLSStage(w.cluster()) {
		t.Error("members still cannot start")
	}
}

func TestMemberJoiningDuringCAReplacementGetsATrustedCertificate(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	newUserCA(t, w, 2).putSecrets()
	w.settle() // both CAs are published, but no member has been restarted
	old := w.serials(identity.PeerPlane)[0]
	w.addMember()
	w.settle()
	name := w.memberNames()[3]
	if got := certificateID(w.certificateIn(identity.LeafName(name, identity.PeerPlane)).material.Leaf()); got != old {
		t.Errorf("the new member got %s, but the others show %s", got, old)
	}
	w.startPod(name)
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// The source of the certificates changes from the user's Secrets to the operator's CA, or the other way round. startPod fails the test
// if the new member and the others reject each other's certificates.
func TestMemberJoiningDuringSourceChangeGetsATrustedCertificate(t *testing.T) {
	t.Parallel()
	for name, to := range map[string]v1alpha2.EtcdClusterTLS{"from Secrets": autoTLS(90*day, 900*day), "to Secrets": secretTLS()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newAutoCluster(t)
			if name == "from Secrets" {
				w, _ = newSecretCluster(t)
			}
			newUserCA(t, w, 2).putSecrets()
			w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = &to })
			w.addMember()
			w.settle() // no other member restarts before the new one runs
			w.startPod(w.memberNames()[3])
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

// The Secrets that the spec names are missing for 200 days, while certificates live for 90. runAll fails the test if one expires.
func TestOperatorCAKeepsIssuingUntilTheUsersSecretsExist(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = new(secretTLS()) })
	for range 20 {
		w.clock.Step(10 * day)
		w.runAll()
	}
	w.expectCondition(v1alpha2.ReasonSecretMissing)
	newUserCA(t, w, 1).putSecrets()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	if w.secret("demo-ca") != nil || w.secret("demo-peer-ca") != nil {
		t.Error("the Secrets of the operator's CAs are left over")
	}
}

func TestJoiningMemberGetsTheSharedCertificateWhileTheSecretIsMissing(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	w.deleteSecret("theirs")
	w.deleteSecret("theirs-peer")
	w.settle()
	w.addMember()
	w.settle()
	w.startPod(w.memberNames()[3])
	w.runAll()
	w.expectCondition(v1alpha2.ReasonSecretMissing)
	if presented := slices.Compact(w.serials(identity.PeerPlane)); len(presented) != 1 {
		t.Errorf("the members show different certificates: %v", presented)
	}
}

func TestSourceCanBeChangedAndChangedBack(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	for _, tls := range []v1alpha2.EtcdClusterTLS{autoTLS(90*day, 900*day), secretTLS()} {
		w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = &tls })
		w.runAll()
		w.expectCondition(v1alpha2.ReasonCertificatesValid)
	}
}

func TestCertificatesWithTheSameSerialNumberAreDistinguished(t *testing.T) {
	t.Parallel()
	w, p := newSecretCluster(t)
	number := bytes.Repeat([]byte{7}, 16)
	sameSerial := func(r *pki.LeafRequest) { r.Random = io.MultiReader(bytes.NewReader(number), rand.Reader) }
	for range 2 {
		w.putSecret("theirs-peer", p.issue(sameSerial))
		w.runAll()
		want, err := pki.ParsePair("theirs-peer", w.secret("theirs-peer").Data)
		kubetest.Must(t, err)
		for name, running := range w.running {
			if !running.shows[identity.PeerPlane].Leaf().Equal(want.Leaf()) {
				t.Errorf("%s does not show the new certificate", name)
			}
		}
	}
}

func TestConfigMapWithOldCAsStaysWhileAPodMountsIt(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	before := w.cluster().Status.TLS.Peer.Bundle
	newUserCA(t, w, 2).putSecrets()
	w.settle()
	for _, name := range w.memberNames() { // all EtcdMembers name the new bundle, but no member has been restarted yet
		m := w.memberNamed(name)
		m.Spec.TLS = resource.Member(w.cluster(), resource.MemberIntent{Ordinal: observe.Ordinal(m)}).Spec.TLS
		kubetest.Must(t, w.store.Update(t.Context(), m))
	}
	w.settle()
	trust := &corev1.ConfigMap{}
	key := types.NamespacedName{Namespace: demo.Namespace, Name: identity.TrustName(demo.Name, identity.PeerPlane, before)}
	kubetest.Must(t, w.store.Get(t.Context(), key, trust))
}

// The time that clients get to load a CA or certificate counts from a recorded time. The old CA must keep its time in status.tls, while the
// operator's certificate must get a new time once it comes from the new CA.
func TestOldCAKeepsItsPublicationTimeWhenANewCAIsAdded(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	before := w.cluster().Status.TLS.Client.CAs
	since := w.secret("demo-operator-tls").Annotations[v1alpha2.AnnotationCertificateSince]
	newUserCA(t, w, 2).putSecrets()
	w.settle()
	if after := w.cluster().Status.TLS.Client.CAs; len(after) != 2 || !slices.Contains(after, before[0]) {
		t.Errorf("was %v, is %v", before, after)
	}
	w.runAll()
	if again := w.secret("demo-operator-tls").Annotations[v1alpha2.AnnotationCertificateSince]; again == since {
		t.Error("the operator's certificate comes from the new CA, but its recorded time has not changed")
	}
}

func TestReferencedSecretsTriggerReconciliation(t *testing.T) {
	t.Parallel()
	w := newWorld(t, secretTLS())
	for name, want := range map[string]bool{"theirs": true, "theirs-operator": true, "theirs-peer": true, "another": false} {
		secret := SecretMetadata()
		secret.Namespace, secret.Name = demo.Namespace, name
		got := w.clustersReferencing(t.Context(), secret)
		if want && !slices.Equal(got, []reconcile.Request{{NamespacedName: demo}}) || !want && len(got) > 0 {
			t.Errorf("a change of %s triggers %v", name, got)
		}
	}
	elsewhere := SecretMetadata()
	elsewhere.Namespace, elsewhere.Name = "elsewhere", "theirs"
	if got := w.clustersReferencing(t.Context(), elsewhere); len(got) > 0 {
		t.Errorf("a change in another namespace triggers %v", got)
	}
}
