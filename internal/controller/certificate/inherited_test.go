package certificate

import (
	"cmp"
	"crypto/x509"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// newInheritedCluster returns an inherited cluster, one that version 0.5 of the operator created, with certificates from the Secrets of a
// user. change may alter these Secrets before the members start.
func newInheritedCluster(t *testing.T, tls v1alpha2.EtcdClusterTLS, change func(*world, userCA)) (*world, userCA) {
	t.Helper()
	w := newWorld(t, tls)
	ca := newUserCA(t, w, 1)
	ca.putSecrets()
	if change != nil {
		change(w, ca)
	}
	w.inherit()
	return w, ca
}

// takeOver converts the cluster for this operator, and checks that no member restarts or gets another certificate. The cases differ in
// the connections that use TLS.
func TestInheritedMembersKeepTheirCertificatesAndCAs(t *testing.T) {
	t.Parallel()
	all := secretTLS()
	for name, tls := range map[string]v1alpha2.EtcdClusterTLS{
		"clients and peers":           all,
		"without client certificates": {Client: &v1alpha2.ClientTLS{ServerSecretRef: all.Client.ServerSecretRef}, Peer: all.Peer},
		"clients only":                {Client: all.Client},
		"peers only":                  {Peer: all.Peer},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, _ := newInheritedCluster(t, tls, nil)
			w.takeOver()
			if reasons := w.eventReasons(); slices.Contains(reasons, "PlainClientsRefused") {
				t.Errorf("an Event says that clients without TLS will be refused, but nothing changes for them: %v", reasons)
			}
			mustTrustInSecrets(t, w)
			before := slices.Collect(maps.Keys(w.running))
			w.restartAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			if w.restarts != len(before) {
				t.Errorf("%d restarts of %d members", w.restarts, len(before))
			}
		})
	}
}

// Inherited members mount the user's Secret, so they show a new certificate before the operator has copied it into their own Secrets.
func TestInheritedMembersMayShowNewCertificatesFirst(t *testing.T) {
	t.Parallel()
	w, ca := newInheritedCluster(t, secretTLS(), nil)
	w.takeOver()
	for _, name := range w.memberNames() { // one more of them is restarted each time
		ca.putSecrets()
		w.updatePods()
		w.runAll()
		w.mustHaveCopies()
		w.expectCondition(v1alpha2.ReasonCertificatesValid)
		w.startPod(name)
	}
	if w.restarts != 3 {
		t.Errorf("%d restarts", w.restarts)
	}
}

// A user replaces the CA in one step. Inherited members at once show certificates of the new CA, but trust only the old one. They would
// reject each other in a handshake, but their connections still exist. Each member that restarts must be able to connect to all others.
func TestInheritedMembersAreNotCutOffWhenTheCAChanges(t *testing.T) {
	t.Parallel()
	w, _ := newInheritedCluster(t, secretTLS(), nil)
	w.takeOver()
	newUserCA(t, w, 2).putSecrets()
	w.mayReject = true
	w.updatePods()
	for n := range w.memberNames() {
		w.settle()
		if !w.restartOutdated() || w.restarts != n+1 {
			t.Fatalf("%d members have been restarted, want %d: %+v", w.restarts, n+1, w.cluster().Status.TLS.Peer)
		}
		w.mustConnectRestarted()
	}
	w.mayReject = false
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	mustTrustInSecrets(t, w)
}

// A cluster of version 0.5 may have a stored status.tls although its members were given no certificates. The stages in
// such a status say that TLS is ready. After one reconcile, HasReachedTLSStage must be false: the members still have no Secrets of their
// own.
func TestRecordedTLSStageDoesNotAllowRestartsWithoutCertificates(t *testing.T) {
	t.Parallel()
	w, _ := newInheritedCluster(t, secretTLS(), nil)
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Status.TLS = &v1alpha2.TLSStatus{
			Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSMutual}, Peer: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured},
		}
	})
	if _, err := w.pass(); err != nil || intent.HasReachedTLSStage(w.cluster()) {
		t.Errorf("members may restart without certificates: %v", err)
	}
	w.takeOver()
}

// Version 0.5 checked no certificates, so members get copies of flawed ones too. TLSReady reports CertificateInvalid only if the flaw
// breaks connections, and at most warns of other flaws. The user's Secrets are theirs (servers), theirs-peer and theirs-operator.
func TestFlawedCertificatesOfInheritedMembersStayInUse(t *testing.T) {
	t.Parallel()
	issue := func(secret string, change func(*pki.LeafRequest)) func(*world, userCA) {
		return func(w *world, ca userCA) { w.putSecret(secret, ca.issue(change)) }
	}
	for name, c := range map[string]struct {
		flaw    func(*world, userCA)
		reason  string // after the take-over
		message string // in the condition; if empty, it must not mention a Secret
	}{
		"the peer certificate has only wildcard names": {issue("theirs-peer", func(r *pki.LeafRequest) {
			r.DNSNames = []string{"*.demo.ns.svc", "*.demo.ns.svc.cozy.local"}
		}), v1alpha2.ReasonCertificatesValid, ""},
		"the server's certificate lacks clientAuth": {issue("theirs", func(r *pki.LeafRequest) {
			r.Usages = pki.ServerUsages(false)
		}), v1alpha2.ReasonCertificatesValid, "serverSecretRef): the certificate lacks the extended key usage clientAuth"},
		"the peer certificate names each member, without a wildcard": {func(w *world, ca userCA) {
			w.putSecret("theirs-peer", ca.issue(func(r *pki.LeafRequest) {
				r.DNSNames = nil
				for _, member := range w.memberNames() {
					r.DNSNames = append(r.DNSNames, identity.Host(member, demo.Name, demo.Namespace))
				}
			}))
		}, v1alpha2.ReasonCertificatesValid, "the certificate does not cover demo.ns.svc, *.demo.ns.svc"},
		"the operator's certificate has a common name other than root": {func(w *world, ca userCA) {
			w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true} })
			w.putSecret("theirs-operator", ca.issue(func(r *pki.LeafRequest) { r.CommonName, r.Usages = "etcd-operator", pki.ClientUsages() }))
		}, v1alpha2.ReasonCertificatesValid, ""},
		"the peer certificate has expired": {issue("theirs-peer", func(r *pki.LeafRequest) {
			r.Now, r.Life = r.Now.Add(-time.Hour), time.Minute
		}), v1alpha2.ReasonCertificateInvalid, "Secret theirs-peer (spec.tls.peer.secretRef): the certificate expired at"},
		"a peer's certificate lacks clientAuth": {issue("theirs-peer", func(r *pki.LeafRequest) {
			r.Usages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
		}), v1alpha2.ReasonCertificateInvalid, "lacks the extended key usage clientAuth"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, ca := newInheritedCluster(t, secretTLS(), c.flaw)
			w.mayReject = c.reason != v1alpha2.ReasonCertificatesValid
			w.settle()
			w.convert()
			w.runAll()
			w.mustHaveCopies()
			w.expectCondition(c.reason, c.message)
			if condition := w.readyCondition(); c.message == "" && strings.Contains(condition.Message, "Secret") {
				t.Errorf("the condition warns: %s", condition.Message)
			}
			if peer := w.cluster().Status.TLS.Peer; peer.UnfitForNewMembers != strings.Contains(c.message, "does not cover") {
				t.Errorf("the status of the peers is %+v", peer)
			}
			w.restartAll()
			if c.flaw(w, ca); w.restarts != 3 { // a renewal with the same flaw
				t.Errorf("%d restarts", w.restarts)
			}
			w.runAll()
			w.expectCondition(c.reason, c.message)
			ca.putSecrets()
			w.runAll()
			w.mustHaveCopies()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

func TestTakeOverWaitsWhileASecretLacksItsCAOrKey(t *testing.T) {
	t.Parallel()
	for _, key := range []string{pki.BundleEntry, pki.PrivateKeyEntry} {
		w, ca := newInheritedCluster(t, secretTLS(), nil)
		data := ca.issue(nil)
		delete(data, key)
		w.putSecret("theirs", data)
		w.settle()
		w.expectCondition(v1alpha2.ReasonCertificateInvalid, "Secret theirs", key+" is missing")
		if intent.HasReachedTLSStage(w.cluster()) {
			t.Errorf("members may restart without %s", key)
		}
		ca.putSecrets()
		w.takeOver()
	}
}

// newInheritedCertManager returns a cluster of version 0.5 with certificates from cert-manager.
func newInheritedCertManager(t *testing.T, tls v1alpha2.EtcdClusterTLS) *certManager {
	t.Helper()
	m := newCertManager(t, tls)
	both := []cmv1.KeyUsage{cmv1.UsageServerAuth, cmv1.UsageClientAuth, cmv1.UsageDigitalSignature, cmv1.UsageKeyEncipherment}
	wildcards := []string{"*.demo.ns.svc", "*.demo.ns.svc.cluster.local"}
	create := func(name string, issuer v1alpha2.IssuerReference, usages []cmv1.KeyUsage, names ...string) {
		c := &cmv1.Certificate{Namespace: demo.Namespace, Name: name, Spec: cmv1.CertificateSpec{
			SecretName: name + "-tls", CommonName: name, DNSNames: names, Usages: usages,
			IssuerRef:  cmmeta.IssuerReference{Name: issuer.Name, Kind: cmp.Or(issuer.Kind, "Issuer"), Group: "cert-manager.io"},
			PrivateKey: &cmv1.CertificatePrivateKey{Algorithm: cmv1.RSAKeyAlgorithm, Size: 2048},
		}}
		c.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(m.cluster(), v1alpha2.GroupVersion.WithKind("EtcdCluster"))}
		kubetest.Must(t, m.store.Create(t.Context(), c))
	}
	create("demo-server", tls.Client.CertManager.ServerIssuerRef, both, append(wildcards, "demo.ns.svc", "demo-client.ns.svc", "localhost")...)
	if issuer := tls.Client.CertManager.OperatorClientIssuerRef; issuer != nil {
		create("demo-operator-client", *issuer, both[1:])
	}
	create("demo-peer", tls.Peer.CertManager.IssuerRef, both, wildcards...)
	m.issueDue()
	m.inherit()
	return m
}

func (m *certManager) certificateNames() (names []string) {
	m.t.Helper()
	var all cmv1.CertificateList
	kubetest.Must(m.t, m.store.List(m.t.Context(), &all))
	for _, c := range all.Items {
		names = append(names, c.Name)
	}
	return names
}

func TestInheritedCertificatesAreNotIssuedAgain(t *testing.T) {
	t.Parallel()
	m := newInheritedCertManager(t, certManagerTLS("one", "one", "three"))
	m.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true} })
	before := map[string]map[string][]byte{}
	for _, name := range issuedSecrets {
		before[name] = m.secret(name).Data
	}
	m.takeOver()
	for name, data := range before {
		if !equalData(m.secret(name).Data, data) {
			t.Errorf("Secret %s has another certificate", name)
		}
	}
	if names := m.certificateNames(); !slices.Equal(names, []string{"demo-operator-client", "demo-peer", "demo-server"}) {
		t.Errorf("there are the Certificates %v", names)
	}
	m.replaceCA("three") // the issuer for peers: a later change of its CA must still reach the members
	m.issue(m.certificate("demo-peer"), m.issuers["three"])
	m.mayReject = true // inherited members show the new certificate at once
	m.runAll()
	m.mayReject = false
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	mustTrustInSecrets(t, m.world)
}

func TestDeletedInheritedCertificateIsCreatedUnderItsName(t *testing.T) {
	t.Parallel()
	m := newInheritedCertManager(t, certManagerTLS("one", "one", "three"))
	m.takeOver()
	kubetest.Must(t, m.store.Delete(t.Context(), m.certificate("demo-peer")))
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	if c := m.certificate("demo-peer"); c == nil || !slices.Contains(c.Spec.DNSNames, "demo.ns.svc") || m.certificate("demo-peer-tls") != nil {
		t.Errorf("there are the Certificates %v", m.certificateNames())
	}
}

func TestIssuedSecretsStayWhileInheritedPodsMountThem(t *testing.T) {
	t.Parallel()
	m := newInheritedCertManager(t, certManagerTLS("one", "", "three"))
	m.takeOver()
	m.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone}}
	})
	m.runAll()
	m.expectCondition("ReplacingCertificates", "until they restart, members present certificates of the previous source")
	if m.restarts > 0 || m.secret("demo-server-tls") == nil || m.certificate("demo-server") == nil {
		t.Errorf("a Pod needs the Secret: %d restarts, %v", m.restarts, m.certificateNames())
	}
	m.restartAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	if m.secret("demo-server-tls") != nil || m.certificate("demo-server") != nil {
		t.Errorf("the issued Secret or its Certificate is left over: %v", m.certificateNames())
	}
}

// If version 0.5 was installed again for a while, its Pods mount the Secrets that this operator made for the members. For member a,
// that is a-peer-tls, while theirs-peer is the user's Secret.
func TestInheritedPodFollowsTheUsersSecretUnlessItMountsTheMembersOwn(t *testing.T) {
	t.Parallel()
	for secret, want := range map[string]bool{"theirs-peer": true, "a-peer-tls": false} {
		pod := &corev1.Pod{Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: memberpod.EtcdContainer, Command: []string{"etcd"}}},
			Volumes: []corev1.Volume{{Name: "tls-peer",
				Secret: &corev1.SecretVolumeSource{SecretName: secret}}},
		}}
		if got := (&member{name: "a", pod: pod}).mountsSourceSecret(identity.PeerPlane); got != want {
			t.Errorf("the Pod mounts %s: followsSource is %v, want %v", secret, got, want)
		}
	}
}

// The certificates of some inherited clusters list each present member by name, without a wildcard. The members would reject a new member
// that shows such a certificate, because it lacks the new name.
func TestNewMemberOfAnInheritedClusterWaitsForACertificateThatCoversIt(t *testing.T) {
	t.Parallel()
	secrets := []string{"theirs", "theirs-peer"}
	w, ca := newInheritedCluster(t, secretTLS(), func(w *world, ca userCA) {
		for _, name := range secrets {
			w.putSecret(name, ca.issue(func(r *pki.LeafRequest) {
				r.DNSNames = nil
				for _, member := range w.memberNames() {
					r.DNSNames = append(r.DNSNames, identity.Host(member, demo.Name, demo.Namespace))
				}
			}))
		}
	})
	w.takeOver()
	w.addMember()
	w.settle()
	added := w.memberNames()[3]
	for _, kind := range bothPlanes {
		if w.secret(identity.LeafName(added, kind)) != nil {
			t.Errorf("%s got a certificate for other members", added)
		}
	}
	w.expectCondition(v1alpha2.ReasonCertificateInvalid, "Secret theirs (", "Secret theirs-peer (",
		"new member "+added+": issue one for *.demo.ns.svc")
	ca.putSecrets()
	w.settle()
	w.startPod(added)
	w.runAll()
	w.mustHaveCopies()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}
