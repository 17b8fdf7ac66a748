package certificate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

func TestCertManagerIssuesCertificatesForMembersAndOperator(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("one", "two", "three"))
	m.settle()
	m.expectCondition(v1alpha2.ReasonCertificatePending, "Certificate demo-server-tls: cert-manager has not reported a status yet")
	for name, want := range map[string]struct {
		issuer, kind, common string // name and kind of the issuer, and the common name
		usages               int    // how many key usages the Certificate requests
	}{
		"demo-server-tls":          {"one", "Issuer", "", 3},
		"demo-operator-client-tls": {"two", "ClusterIssuer", "root", 2},
		"demo-peer-tls":            {"three", "Issuer", "", 3},
	} {
		c := m.certificate(name)
		ref := cmmeta.IssuerReference{Name: want.issuer, Kind: want.kind, Group: "cert-manager.io"}
		if c == nil || c.Spec.IssuerRef != ref || c.Spec.CommonName != want.common || c.Spec.SecretName != name ||
			len(c.Spec.Usages) != want.usages || !identity.ControlledBy(c, "u1") || c.Labels[v1alpha2.LabelCluster] != "demo" {
			t.Errorf("Certificate %s is %+v", name, c)
		}
	}
	if intent.HasReachedTLSStage(m.cluster()) {
		t.Error("members may start without certificates")
	}
	m.issueInitial()
	m.startMembers()
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	for _, name := range m.memberNames() {
		for kind, issuer := range map[identity.Plane]string{identity.ClientPlane: "one", identity.PeerPlane: "three"} {
			need := pki.Need{
				Names:  []string{name + ".demo.ns.svc", name + ".demo.ns.svc.cluster.local", "demo.ns.svc", "localhost", "127.0.0.1", "::1"},
				Usages: pki.PeerUsages(), Bundle: pki.NewBundle(m.issuers[issuer].Certificate()), Now: noon,
			}
			if kind == identity.ClientPlane {
				need.Names = append(need.Names, "demo-client", "demo-client.ns.svc", "demo-client.ns.svc.cluster.local")
			}
			secret := m.secret(identity.LeafName(name, kind))
			if _, err := pki.Check(secret.Name, secret.Data, need); err != nil {
				t.Error(err)
			}
		}
	}
	operator := m.secret("demo-operator-tls")
	need := pki.Need{Usages: pki.ClientUsages(), Bundle: pki.NewBundle(m.issuers["two"].Certificate()), Now: noon}
	if checked, err := pki.Check(operator.Name, operator.Data, need); err != nil || checked.Leaf().Subject.CommonName != "root" {
		t.Errorf("the operator's certificate is %s: %v", checked, err)
	}
	for _, name := range issuedSecrets {
		if secret := m.secret(name); !identity.HasOwner(secret, "u1") || !identity.HasOwner(secret, m.certificate(name).UID) {
			t.Errorf("Secret %s, with its key, stays after the cluster is deleted: %v", name, secret.OwnerReferences)
		}
	}
	if m.restarts > 0 {
		t.Errorf("%d restarts", m.restarts)
	}
}

func TestWithoutClientIssuerClientsNeedNoCertificate(t *testing.T) {
	t.Parallel()
	m := newCertManagerCluster(t, certManagerTLS("one", "", "one"))
	if m.certificate("demo-operator-client-tls") != nil || m.secret("demo-operator-tls") != nil {
		t.Error("there is a needless client certificate")
	}
}

func TestRenewedCertificatesAreCopiedWithoutRestart(t *testing.T) {
	t.Parallel()
	m := newCertManagerCluster(t, certManagerTLS("one", "one", "one"))
	before := slices.Concat(m.serials(identity.ClientPlane), m.serials(identity.PeerPlane))
	m.clock.Step(60 * day)
	for _, name := range issuedSecrets {
		m.deleteSecret(name) // users renew a certificate this way: cert-manager writes a new Secret
	}
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	for _, serial := range slices.Concat(m.serials(identity.ClientPlane), m.serials(identity.PeerPlane)) {
		if slices.Contains(before, serial) {
			t.Errorf("%s is still presented", serial)
		}
	}
	if leaf := m.certificateIn("demo-operator-tls").material.Leaf(); leaf.NotBefore.Before(noon.Add(59 * day)) {
		t.Errorf("the operator still has a certificate from %s", leaf.NotBefore)
	}
	if m.restarts > 0 {
		t.Errorf("%d restarts", m.restarts)
	}
}

func TestIssuerCAReplacementKeepsAllConnections(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		tls      v1alpha2.EtcdClusterTLS // with the issuers for servers, for the operator and for peers
		issuer   string                  // the issuer whose CA is replaced
		secrets  []string                // that are reissued first; nil for all
		restarts int                     // of all 3 members: one each to trust a new CA, and one more to drop an old peer CA
		inTurns  bool                    // the other Secrets are reissued later, one by one
	}{
		"one CA for all":           {certManagerTLS("one", "one", "one"), "one", nil, 6, false},
		"one CA for all, in turns": {certManagerTLS("one", "one", "one"), "one", []string{"demo-server-tls"}, 9, true},
		"CA of servers only":       {certManagerTLS("one", "two", "three"), "one", []string{"demo-server-tls"}, 3, false},
		"CA of the operator only":  {certManagerTLS("one", "two", "three"), "two", []string{"demo-operator-client-tls"}, 3, false},
		"CA of peers only":         {certManagerTLS("one", "two", "three"), "three", []string{"demo-peer-tls"}, 6, false},
		// Members verify no clients, so they need no restart to trust the new CA.
		"without client certificates": {certManagerTLS("one", "", "three"), "one", []string{"demo-server-tls"}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCertManagerCluster(t, c.tls)
			m.replaceCA(c.issuer)
			if m.reissue(c.secrets...); c.inTurns {
				m.runAll()
				m.reissue("demo-operator-client-tls")
				m.runAll()
				m.reissue("demo-peer-tls")
			}
			m.runAll()
			m.expectCondition(v1alpha2.ReasonCertificatesValid)
			for member, p := range m.running {
				for kind, secret := range map[identity.Plane]string{identity.ClientPlane: "demo-server-tls", identity.PeerPlane: "demo-peer-tls"} {
					if !p.shows[kind].Leaf().Equal(m.certificateIn(secret).material.Leaf()) {
						t.Errorf("%s shows %s on the %s plane", member, p.shows[kind], kind)
					}
				}
			}
			if m.restarts != c.restarts {
				t.Errorf("%d restarts, want %d", m.restarts, c.restarts)
			}
		})
	}
}

func TestMissingCertManagerIsReportedUntilItIsInstalled(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("one", "one", "one"))
	m.listError = &meta.NoKindMatchError{GroupKind: cmv1.SchemeGroupVersion.WithKind("Certificate").GroupKind()}
	m.settle()
	m.expectCondition("CertManagerNotInstalled", "spec.tls.client.certManager.serverIssuerRef needs cert-manager", "cert-manager.io/v1")
	if result, err := m.pass(); err != nil || result.RequeueAfter > userRequeue {
		t.Errorf("the next pass is after %s: %v", result.RequeueAfter, err)
	}
	if reasons := m.eventReasons(); !slices.Contains(reasons, "CertManagerNotInstalled") {
		t.Errorf("there is no Event: %v", reasons)
	}
	m.listError = nil
	m.issueInitial()
	m.startMembers()
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	before := m.tlsState()
	m.listError = apierrors.NewNotFound(cmv1.Resource("certificates"), "") // cert-manager is removed, with its kinds
	kubetest.Must(t, m.store.DeleteAllOf(t.Context(), &cmv1.Certificate{}, client.InNamespace(demo.Namespace)))
	m.runAll()
	m.expectCondition("CertManagerNotInstalled")
	m.deleteSecret("demo-server-tls")
	m.deleteSecret(m.memberNames()[0] + "-server-tls")
	m.runAll()
	m.expectCondition("CertManagerNotInstalled")
	if after := m.tlsState(); !maps.Equal(before, after) || m.restarts > 0 {
		t.Errorf("was %v, is %v", before, after)
	}
	m.listError = nil
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
}

func TestCertManagerMessageIsReported(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("missing", "one", "one"))
	m.issueInitial()
	m.expectCondition(v1alpha2.ReasonCertificatePending, "Certificate demo-server-tls: Referenced issuer not found")
	if intent.HasReachedTLSStage(m.cluster()) {
		t.Error("members may start without certificates")
	}
	m.replaceCA("missing")
	m.issueInitial()
	m.startMembers()
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// TestInvalidIssuedCertificateIsNotCopied lets cert-manager issue an invalid certificate, and then a valid one.
func TestInvalidIssuedCertificateIsNotCopied(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		harm            func(*certManager)
		reason, message string
	}{
		"the members' Secrets lack ca.crt": {func(m *certManager) { m.omitCA = true; m.reissue("demo-server-tls", "demo-peer-tls") },
			v1alpha2.ReasonCertificateInvalid, "Secret demo-server-tls (spec.tls.client.certManager.serverIssuerRef): ca.crt is missing"},
		"the operator's certificate is for servers": {func(m *certManager) {
			c := m.certificate("demo-operator-client-tls")
			c.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageServerAuth}
			m.issue(c, m.issuers["one"])
		}, v1alpha2.ReasonCertificateInvalid, "lacks the extended key usage clientAuth"},
		"a name is missing": {func(m *certManager) {
			c := m.certificate("demo-peer-tls")
			c.Spec.DNSNames = []string{"demo"}
			m.issue(c, m.issuers["one"])
		}, v1alpha2.ReasonCertificateInvalid, "Secret demo-peer-tls (spec.tls.peer.certManager.issuerRef): the certificate does not cover"},
		"the Secret is not from cert-manager": {func(m *certManager) {
			secret := m.secret("demo-server-tls")
			secret.Annotations = nil
			kubetest.Must(m.t, m.store.Update(m.t.Context(), secret))
		}, v1alpha2.ReasonNameTaken, "Secret demo-server-tls"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCertManagerCluster(t, certManagerTLS("one", "one", "one"))
			before := m.tlsState()
			c.harm(m)
			m.otherWork = nil
			m.runAll()
			m.expectCondition(c.reason, c.message)
			if after := m.tlsState(); !maps.Equal(before, after) || m.restarts > 0 {
				t.Errorf("was %v, is %v", before, after)
			}
			m.omitCA, m.otherWork = false, m.issueDue
			m.reissue()
			m.runAll()
			m.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

func TestNameConflictPreventsCertificateRequests(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("one", "one", "one"))
	m.putSecret("demo-server-tls", map[string][]byte{"x": nil})
	m.settle()
	m.expectCondition(v1alpha2.ReasonNameTaken, "Secret demo-server-tls")
	if m.certificate("demo-server-tls") != nil {
		t.Error("cert-manager would overwrite the Secret")
	}
	m.deleteSecret("demo-server-tls")
	foreign := &cmv1.Certificate{Namespace: demo.Namespace, Name: "demo-server-tls"}
	kubetest.Must(t, m.store.Create(t.Context(), foreign))
	for range 5 {
		if _, err := m.pass(); err != nil {
			t.Fatal(err)
		}
	}
	m.expectCondition(v1alpha2.ReasonNameTaken, "Certificate demo-server-tls")
}

func TestCertificatesFollowTheSpecButKeepADurationSetByHand(t *testing.T) {
	t.Parallel()
	m := newCertManagerCluster(t, certManagerTLS("one", "one", "one"))
	c := m.certificate("demo-server-tls")
	c.Spec.DNSNames, c.Spec.Duration = []string{"demo"}, &metav1.Duration{Duration: day}
	kubetest.Must(t, m.store.Update(t.Context(), c))
	kubetest.Must(t, m.store.Delete(t.Context(), m.certificate("demo-peer-tls")))
	m.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client.CertManager.OperatorClientIssuerRef.Name = "two" })
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	if c := m.certificate("demo-server-tls"); !slices.Contains(c.Spec.DNSNames, "*.demo.ns.svc") || c.Spec.Duration.Duration != day {
		t.Errorf("the spec is %+v", c.Spec)
	}
	if m.certificate("demo-peer-tls") == nil || m.certificate("demo-operator-client-tls").Spec.IssuerRef.Name != "two" {
		t.Error("the Certificates are not as the spec says")
	}
	if m.certificateIn("demo-operator-tls").material.Leaf().Issuer.String() != m.issuers["two"].Certificate().Subject.String() {
		t.Error("the operator's certificate is not from the new issuer")
	}
}

func TestRejectedServerCertificateIsReportedAndDoesNotBlockThePeerCA(t *testing.T) {
	t.Parallel()
	tls := certManagerTLS("one", "one", "")
	tls.Peer = autoTLS(90*day, 900*day).Peer
	m := newCertManager(t, tls)
	m.refusals = map[string]error{"create demo-server-tls": errors.New("the webhook is unavailable")}
	for range 40 {
		_, _ = m.pass()
	}
	m.expectCondition(v1alpha2.ReasonCertificatePending, "create Certificate demo-server-tls: the webhook is unavailable")
	if intent.BundleOf(m.cluster(), identity.PeerPlane) == "" {
		t.Error("the peers got no CA bundle, although they do not use cert-manager")
	}
	m.refusals = nil
	m.issueInitial()
	if !intent.HasReachedTLSStage(m.cluster()) {
		t.Error("members still cannot start")
	}
}

func TestUnusedCertificatesAreDeletedAfterASourceChange(t *testing.T) {
	t.Parallel()
	for name, to := range map[string]*v1alpha2.EtcdClusterTLS{
		"to a CA of the operator": new(autoTLS(90*day, 900*day)), "to Secrets": new(secretTLS()), "to no TLS": nil,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCertManagerCluster(t, certManagerTLS("one", "two", "three"))
			m.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = to })
			m.settle()
			for _, secret := range issuedSecrets {
				if m.secret(secret) == nil || m.certificate(secret) == nil {
					t.Errorf("%s was deleted while members used it", secret)
				}
			}
			if name == "to Secrets" {
				newUserCA(t, m.world, 2).putSecrets()
			}
			m.runAll()
			if to != nil {
				m.expectCondition(v1alpha2.ReasonCertificatesValid)
			}
			for _, secret := range issuedSecrets {
				if m.secret(secret) != nil || m.certificate(secret) != nil {
					t.Errorf("%s is left over", secret)
				}
			}
			m.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = new(certManagerTLS("two", "two", "one")) })
			m.runAll()
			m.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

func TestIssuedSecretsTriggerReconciliation(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("one", "one", "one"))
	for _, name := range issuedSecrets {
		secret := SecretMetadata()
		secret.Namespace, secret.Name = demo.Namespace, name
		if got := m.clustersReferencing(t.Context(), secret); len(got) != 1 {
			t.Errorf("a change of %s triggers %v", name, got)
		}
	}
}

// TestIssuerCAReplacementSurvivesCrashes lets one write fail in each run, before or after it takes effect. crashOneIn picks the writes.
func TestIssuerCAReplacementSurvivesCrashes(t *testing.T) {
	t.Parallel()
	lifetime := func(t *testing.T, writes kubetest.Writes) int {
		t.Helper()
		tls := certManagerTLS("one", "two", "")
		tls.Peer = nil
		m := newCertManager(t, tls)
		m.writes = writes
		m.issueInitial()
		m.startMembers()
		m.runAll()
		for _, name := range []string{"one", "two"} {
			m.replaceCA(name)
		}
		m.reissue("demo-server-tls", "demo-operator-client-tls")
		m.runAll()
		m.expectCondition(v1alpha2.ReasonCertificatesValid)
		if got := m.cluster().Status.TLS.Client.CAs; len(got) != 4 {
			t.Errorf("%d CAs are trusted, want the old and the new CA of both issuers", len(got))
		}
		return len(m.writes.Log)
	}
	writes := lifetime(t, kubetest.Writes{})
	for n := 1; n <= writes; n++ {
		if n%crashOneIn != 0 {
			continue
		}
		for _, when := range []string{"before", "after"} {
			t.Run(fmt.Sprint(when, " write ", n), func(t *testing.T) {
				t.Parallel()
				lifetime(t, kubetest.Writes{FailAt: n, TakesEffect: when == "after"})
			})
		}
	}
}

func TestTrustedCAsStayWhileTheOperatorCertificateIsInvalid(t *testing.T) {
	t.Parallel()
	m := newCertManagerCluster(t, certManagerTLS("one", "two", "three"))
	m.omitCA, m.otherWork = true, nil
	m.reissue("demo-operator-client-tls")
	m.deleteSecret("demo-operator-tls") // its CA must stay trusted, because applications may have certificates of it too
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificateInvalid, "Secret demo-operator-client-tls")
	if got := m.cluster().Status.TLS.Client.CAs; len(got) != 2 || m.restarts > 0 {
		t.Errorf("%d CAs are trusted, %d restarts", len(got), m.restarts)
	}
	m.omitCA, m.otherWork = false, m.issueDue
	m.reissue("demo-operator-client-tls")
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
}
