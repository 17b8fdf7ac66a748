package certificate

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// requestCertificate creates the Secret of an application that requests a client certificate. The request is a label with the name
// of the cluster, and the operator writes the certificate into the same Secret.
func (w *world) requestCertificate(name string, change func(*corev1.Secret)) {
	w.t.Helper()
	s := &corev1.Secret{Namespace: demo.Namespace, Name: name, Labels: map[string]string{v1alpha2.LabelClientCertificateOf: demo.Name}}
	if change != nil {
		change(s)
	}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), s))
	if w.apps == nil {
		w.apps = map[string]pki.Material{}
	}
	w.apps[name] = pki.Material{}
}

// updateApplications simulates kubelets: it lets applications show the certificates that their Secrets contain now.
func (w *world) updateApplications() (updated bool) {
	w.t.Helper()
	for name, presented := range w.apps {
		if now := readCertificateSecret(w.secret(name)); now.usable && (presented.Chain == nil || !now.holds(presented.Leaf())) {
			w.apps[name], updated = now.material, true
		}
	}
	w.mustAccept()
	return updated
}

// mustAcceptApplications checks that a member accepts the certificates that applications show now, and those in their Secrets, which
// they will show next.
func (w *world) mustAcceptApplications(member string, accepts func(string, pki.Bundle, pki.Material, usages)) {
	w.t.Helper()
	trust := w.running[member].trusts[identity.ClientPlane]
	for name, presented := range w.apps {
		if presented.Chain != nil {
			accepts(member+" to "+name, trust, presented, pki.ClientUsages())
		}
		if given := readCertificateSecret(w.secret(name)); given.usable {
			accepts(member+" to "+name+" after the next update", trust, given.material, pki.ClientUsages())
		}
	}
}

// newClusterWithApplication returns a running cluster with a CA of the operator, and with the Secret of the application "shop".
func newClusterWithApplication(t *testing.T, tls v1alpha2.EtcdClusterTLS) *world {
	t.Helper()
	w := newWorld(t, tls)
	w.settle()
	w.startMembers()
	w.requestCertificate("shop", func(s *corev1.Secret) {
		s.Annotations = map[string]string{v1alpha2.AnnotationCommonName: "shopkeeper"}
		s.Data = map[string][]byte{"theme": []byte("blue")}
	})
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	return w
}

func TestApplicationGetsTheRequestedCertificate(t *testing.T) {
	t.Parallel()
	none := autoTLS(90*day, 900*day)
	none.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
	for name, tls := range map[string]v1alpha2.EtcdClusterTLS{
		"clients need certificates":    autoTLS(90*day, 900*day),
		"clients need no certificates": none,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newClusterWithApplication(t, tls)
			secret := w.secret("shop")
			m, err := pki.Check("shop", secret.Data, pki.Need{Usages: pki.ClientUsages(), Bundle: w.publishedBundle(), Now: w.clock.Now()})
			kubetest.Must(t, err)
			if m.Leaf().Subject.CommonName != "shopkeeper" || string(secret.Data["theme"]) != "blue" {
				t.Errorf("got %s and the theme %q, want a certificate for shopkeeper and the unchanged theme blue", m, secret.Data["theme"])
			}
			if len(secret.OwnerReferences) > 0 {
				t.Errorf("the Secret is owned by %v", secret.OwnerReferences)
			}
			if m.Bundle.Hash() != w.publishedBundle().Hash() {
				t.Errorf("the Secret contains the CAs %v", m.Bundle.Fingerprints())
			}
			if at := w.expiries["client application"]; !at.Equal(m.Leaf().NotAfter) {
				t.Errorf("the metrics are %v", w.expiries)
			}
			w.change(func(c *v1alpha2.EtcdCluster) { c.Annotations = map[string]string{"seen": "again"} })
			before := len(w.writes.Log)
			if w.settle(); len(w.writes.Log) > before {
				t.Errorf("needless writes: %v", w.writes.Log[before:])
			}
		})
	}
}

func TestApplicationCertificateIsReissued(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*world){
		"after two thirds of its lifetime": func(w *world) { w.clock.Step(60 * day) },
		"after the Secret was replaced":    func(w *world) { w.deleteSecret("shop"); w.requestCertificate("shop", nil) },
		"after the requested name changed": func(w *world) {
			s := w.secret("shop")
			s.Annotations[v1alpha2.AnnotationCommonName] = "shop"
			kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
		},
		"after its key was replaced": func(w *world) {
			s := w.secret("shop")
			s.Data[pki.PrivateKeyEntry] = w.secret("demo-ca").Data[pki.PrivateKeyEntry]
			kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
		},
		"after the CA was replaced": func(w *world) { w.deleteSecret("demo-ca") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
			before := w.certificateIn("shop").material.Leaf()
			change(w)
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			stored := w.certificateIn("shop")
			if stored.holds(before) {
				t.Errorf("the Secret still has %s", stored.material)
			}
			need := pki.Need{Usages: pki.ClientUsages(), Bundle: w.publishedBundle(), Now: w.clock.Now()}
			_, err := pki.Check("shop", stored.secret.Data, need)
			kubetest.Must(t, err)
		})
	}
}

// TestApplicationStaysConnectedWhileTheCAIsReplaced relies on mustAccept, which checks the application after every step. Clients get a
// grace period to load a new CA. It starts when status.tls lists the CA, so the Secret and the ConfigMap must contain the CA by then.
func TestApplicationStaysConnectedWhileTheCAIsReplaced(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 300*day))
	c := w.cluster()
	connection := resource.Connection(c, nil, string(w.publishedBundle().PEM()))
	kubetest.Must(t, w.store.Create(t.Context(), connection))
	ca := pki.Fingerprint(w.certificateIn("demo-ca").material.Leaf())
	before := c.Status.TLS.Client.CAs
	w.afterWrite = func() {
		t.Helper()
		after := w.cluster().Status.TLS.Client.CAs
		for _, ca := range after {
			if slices.Contains(before, ca) {
				continue
			}
			kubetest.Must(t, w.store.Get(t.Context(), client.ObjectKeyFromObject(connection), connection))
			inConfigMap, err := pki.ParseBundle([]byte(connection.Data["ca.crt"]))
			kubetest.Must(t, err)
			for where, published := range map[string]pki.Bundle{"Secret": w.certificateIn("shop").material.Bundle, "ConfigMap": inConfigMap} {
				if !slices.Contains(published.Fingerprints(), ca.Fingerprint) {
					t.Fatalf("the grace period of CA %s has started, but the %s contains %v", ca.Fingerprint, where, published.Fingerprints())
				}
			}
		}
		before = after
	}
	for range 21 {
		w.clock.Step(10 * day)
		w.runAll()
	}
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	if fingerprint := pki.Fingerprint(w.certificateIn("demo-ca").material.Leaf()); fingerprint == ca {
		t.Error("the CA was not replaced")
	}
	kubetest.Must(t, w.store.Get(t.Context(), client.ObjectKeyFromObject(connection), connection))
	if connection.Data["ca.crt"] != string(w.publishedBundle().PEM()) {
		t.Error("the ConfigMap has other CAs than status.tls in the end")
	}
}

// TestCAIsReplacedAlthoughAnApplicationCannotBeUpdated: members and other applications must not wait for the Secret of one application.
// The Secret shop is immutable, or a policy forbids its update. Each case is named after the reason that TLSReady then has.
func TestCAIsReplacedAlthoughAnApplicationCannotBeUpdated(t *testing.T) {
	t.Parallel()
	for reason, protect := range map[string]func(*world){
		"ReplacingCertificates": func(w *world) {
			s := w.secret("shop")
			s.Immutable = new(true)
			kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
		},
		v1alpha2.ReasonCertificatePending: func(w *world) {
			w.refusals = map[string]error{"update shop": kubetest.Forbidden("secrets", "protected by a policy")}
		},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
			w.requestCertificate("tearoom", nil)
			w.runAll()
			protect(w)
			w.deleteSecret("demo-ca")
			for range 200 {
				_, _ = w.pass()
				if !w.updatePods() && !w.restartOutdated() {
					w.clock.Step(time.Minute)
					w.clientTrust = w.publishedBundle()
				}
			}
			ca := w.certificateIn("demo-ca").material.Leaf()
			for _, name := range append(w.memberNames(), "tearoom") {
				presented := w.apps[name]
				if p := w.running[name]; p != nil {
					presented = p.shows[identity.ClientPlane]
				}
				if err := presented.Leaf().CheckSignatureFrom(ca); err != nil {
					t.Errorf("%s has no certificate of the new CA: %v", name, err)
				}
			}
			w.expectCondition(reason, "shop")
			w.refusals = nil
			w.deleteSecret("shop")
			w.requestCertificate("shop", nil)
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

// The spec changes from the operator's CA to the Secrets of a user, so the operator can issue no new certificate for the application.
// Members must trust the old CA until the Secret of the application is deleted.
func TestCAStaysTrustedWhileAnApplicationNeedsIt(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	old := pki.Fingerprint(w.certificateIn("demo-ca").material.Leaf())
	p := newUserCA(t, w, 1)
	p.putSecrets()
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client = secretTLS().Client })
	w.runAll()
	if trusted := w.publishedBundle().Fingerprints(); !slices.Contains(trusted, old) {
		t.Fatalf("only %v are trusted", trusted)
	}
	w.expectCondition("ReplacingCertificates", "Secret shop")
	reason := w.secret("shop").Annotations[v1alpha2.AnnotationCertificateRefused]
	if !strings.Contains(reason, "spec.tls.client.auto is not set") {
		t.Errorf("the refusal reason is %q", reason)
	}
	w.deleteSecret("shop")
	delete(w.apps, "shop")
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	if trusted := w.publishedBundle().Fingerprints(); slices.Contains(trusted, old) {
		t.Errorf("%v are still trusted", trusted)
	}
}

func TestRefusalReasonIsWrittenOnTheSecret(t *testing.T) {
	t.Parallel()
	annotated := func(name string) func(*corev1.Secret) {
		return func(s *corev1.Secret) { s.Annotations = map[string]string{v1alpha2.AnnotationCommonName: name} }
	}
	for name, c := range map[string]struct {
		change func(*corev1.Secret)
		reason string
	}{
		"a name that is too long":  {annotated(strings.Repeat("n", 65)), "the common name has 65 characters, but may have at most 64"},
		"a name with a line break": {annotated("a\nb"), "not printable ASCII"},
		"an immutable Secret":      {func(s *corev1.Secret) { s.Immutable = new(true) }, "immutable"},
		"a Secret that has a key":  {func(s *corev1.Secret) { s.Data = map[string][]byte{"tls.key": []byte("theirs")} }, "does not overwrite"},
		"a Secret that has a CA":   {func(s *corev1.Secret) { s.Data = map[string][]byte{"ca.crt": []byte("theirs")} }, "does not overwrite"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
			w.requestCertificate("odd", c.change)
			before := w.secret("odd").Data
			w.runAll()
			secret := w.secret("odd")
			if reason := secret.Annotations[v1alpha2.AnnotationCertificateRefused]; !strings.Contains(reason, c.reason) {
				t.Errorf("the refusal reason is %q", reason)
			}
			if !equalData(secret.Data, before) {
				t.Errorf("the Secret was changed: it contains %v", slices.Sorted(maps.Keys(secret.Data)))
			}
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

func TestRefusalIsRemovedWhenTheRequestIsCorrected(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	w.requestCertificate("odd", func(s *corev1.Secret) { s.Annotations = map[string]string{v1alpha2.AnnotationCommonName: "\t"} })
	w.runAll()
	s := w.secret("odd")
	s.Annotations[v1alpha2.AnnotationCommonName] = "fine"
	kubetest.Must(t, w.store.Update(t.Context(), s))
	w.runAll()
	if m := w.certificateIn("odd").material; m.Leaf().Subject.CommonName != "fine" {
		t.Errorf("the Secret has %s", m)
	}
	if reason, exists := w.secret("odd").Annotations[v1alpha2.AnnotationCertificateRefused]; exists {
		t.Errorf("the request is still refused: %s", reason)
	}
}

// TestCAInAnApplicationSecretIsNotTrusted: users that can write a Secret must not decide which clients the members accept.
func TestCAInAnApplicationSecretIsNotTrusted(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	otherCA := newUserCA(t, w, 7)
	s := w.secret("shop")
	maps.Copy(s.Data, otherCA.clientSecret())
	kubetest.Must(t, w.store.Update(t.Context(), s))
	w.mayReject = true // members reject the certificate that the application shows now
	w.afterWrite = func() {
		if slices.Contains(w.publishedBundle().Fingerprints(), pki.Fingerprint(otherCA.Certificate())) {
			t.Fatal("the CA from the application's Secret was published for members to trust")
		}
	}
	w.runAll()
	if m := w.certificateIn("shop").material; m.Leaf().Subject.CommonName != "shopkeeper" || m.Bundle.Hash() != w.publishedBundle().Hash() {
		t.Errorf("the Secret has %s", m)
	}
}

func TestOperatorSecretCannotRequestACertificate(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	s := w.secret("demo-ca")
	before := maps.Clone(s.Data)
	s.Labels[v1alpha2.LabelClientCertificateOf] = "demo"
	kubetest.Must(t, w.store.Update(t.Context(), s))
	w.runAll()
	s = w.secret("demo-ca")
	if _, refused := s.Annotations[v1alpha2.AnnotationCertificateRefused]; refused || !equalData(s.Data, before) {
		t.Errorf("Secret demo-ca was changed: it has %v and %v", slices.Sorted(maps.Keys(s.Data)), s.Annotations)
	}
}

func TestSecretOfAMissingClusterSaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	cluster := w.cluster()
	kubetest.Must(t, w.store.Delete(t.Context(), cluster))
	w.requestCertificate("shop", nil)
	w.settle()
	if got := w.secret("shop").Annotations[v1alpha2.AnnotationCertificateRefused]; got != "EtcdCluster demo does not exist" {
		t.Fatalf("got %q", got)
	}
	cluster.ResourceVersion = ""
	kubetest.Must(t, w.store.Create(t.Context(), cluster))
	w.settle()
	w.startMembers()
	w.runAll()
	if got := w.secret("shop").Annotations[v1alpha2.AnnotationCertificateRefused]; got != "" {
		t.Errorf("with the cluster, it says %q", got)
	}
}
