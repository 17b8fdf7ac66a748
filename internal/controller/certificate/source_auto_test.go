package certificate

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

const day = 24 * time.Hour

// autoTLS returns a spec.tls for clients and peers with CAs of the operator. The arguments are the lifetimes of certificates and of CAs.
func autoTLS(leaf, ca time.Duration) v1alpha2.EtcdClusterTLS {
	durations := v1alpha2.AutoCertificates{CertificateDuration: &metav1.Duration{Duration: leaf}, CADuration: &metav1.Duration{Duration: ca}}
	return v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{AutoCertificates: durations}},
		Peer:   &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{AutoCertificates: durations}},
	}
}

func TestInitialMembersGetCertificatesBeforeTheyStart(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	client, peer := w.certificateIn("demo-ca").material, w.certificateIn("demo-peer-ca").material
	if pki.Fingerprint(client.Leaf()) == pki.Fingerprint(peer.Leaf()) {
		t.Error("clients and peers have the same CA, so a client could pose as a member")
	}
	for _, name := range w.memberNames() {
		for kind, ca := range map[identity.Plane]pki.Material{identity.ClientPlane: client, identity.PeerPlane: peer} {
			need := pki.Need{
				Names: []string{name + ".demo.ns.svc", name + ".demo.ns.svc.cluster.local", "localhost", "127.0.0.1"}, Usages: pki.PeerUsages(),
				Bundle: pki.NewBundle(ca.Leaf()), Now: noon,
			}
			if kind == identity.ClientPlane {
				need.Names = append(need.Names, "demo", "demo.ns.svc", "*.demo.ns.svc", "demo-client", "demo-client.ns.svc",
					"demo-client.ns.svc.cluster.local", "demo.ns.svc.cluster.local")
			}
			secret := w.secret(identity.LeafName(name, kind))
			m, err := pki.Check(secret.Name, secret.Data, need)
			kubetest.Must(t, err)
			if kind == identity.ClientPlane && m.Leaf().Subject.CommonName != "" {
				t.Errorf("%s could log in as %s", secret.Name, m.Leaf().Subject)
			}
			if !identity.ControlledBy(secret, "u1") || secret.Type != corev1.SecretTypeTLS {
				t.Errorf("Secret %s: %v, %s", secret.Name, secret.OwnerReferences, secret.Type)
			}
		}
	}
	operator := w.secret("demo-operator-tls")
	m, err := pki.Check(operator.Name, operator.Data, pki.Need{Usages: pki.ClientUsages(), Bundle: pki.NewBundle(client.Leaf()), Now: noon})
	kubetest.Must(t, err)
	if m.Leaf().Subject.CommonName != "root" {
		t.Errorf("the operator's certificate is for %s", m.Leaf().Subject)
	}
	w.expectCondition("RenewingCertificates")
	w.startMembers()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	status := w.cluster().Status.TLS
	if status.Client.Phase != "Settled" || status.Peer.Phase != "Settled" || !status.Client.NotAfter.Time.Equal(noon.Add(90*day)) ||
		!status.Peer.RootsNotAfter.Time.Equal(noon.Add(900*day)) || w.restarts > 0 {
		t.Errorf("%+v %+v", status.Client, status.Peer)
	}
	w.handshakes = 0
	if w.settle(); w.handshakes > 0 {
		t.Errorf("%d needless handshakes", w.handshakes)
	}
	if at := w.expiries["client leaf"]; !at.Equal(noon.Add(90 * day)) {
		t.Errorf("the metrics are %v", w.expiries)
	}
}

func TestClientAuthenticationNoneCreatesNoClientCertificate(t *testing.T) {
	t.Parallel()
	tls := autoTLS(90*day, 900*day)
	tls.Client.Auto.ClientAuthentication, tls.Peer = v1alpha2.ClientAuthenticationNone, nil
	w := newWorld(t, tls)
	w.settle()
	w.startMembers()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	if w.secret("demo-operator-tls") != nil || w.secret("demo-peer-ca") != nil || w.cluster().Status.TLS.Peer != nil {
		t.Error("there are needless Secrets, or status.tls.peer is set although peers use no TLS")
	}
	w.clock.Step(60 * day)
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	if w.restarts > 0 {
		t.Errorf("%d restarts", w.restarts)
	}
}

func TestCertificatesAreRenewedOneAtATimeWithoutRestart(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	w.startMembers()
	w.runAll()
	before := slices.Concat(w.serials(identity.ClientPlane), w.serials(identity.PeerPlane))
	since := w.secret("demo-operator-tls").Annotations[v1alpha2.AnnotationCertificateSince]
	w.clock.Step(60 * day)
	for range 10 {
		w.settle()
		for _, kind := range bothPlanes {
			waiting := 0
			for name, p := range w.running {
				if !w.certificateIn(identity.LeafName(name, kind)).holds(p.shows[kind].Leaf()) {
					waiting++
				}
			}
			if waiting > 1 {
				t.Fatalf("%d members got certificates at once on the %s plane", waiting, kind)
			}
		}
		w.updatePods()
	}
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	operator := w.certificateIn("demo-operator-tls")
	if again := operator.secret.Annotations[v1alpha2.AnnotationCertificateSince]; again != since ||
		operator.material.Leaf().NotBefore.Before(noon.Add(59*day)) {
		t.Errorf("the operator has %s with the annotated time %s, want a renewed certificate and the unchanged time %s",
			operator.material, again, since)
	}
	for _, serial := range slices.Concat(w.serials(identity.ClientPlane), w.serials(identity.PeerPlane)) {
		if slices.Contains(before, serial) {
			t.Errorf("%s is still presented", serial)
		}
	}
	if w.restarts > 0 {
		t.Errorf("%d restarts", w.restarts)
	}
}

func TestCAReplacementKeepsAllConnections(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 300*day))
	w.settle()
	w.startMembers()
	w.runAll()
	w.afterWrite = w.expectClientsInformedFirst()
	old := map[string]string{}
	for _, name := range []string{"demo-ca", "demo-peer-ca"} {
		old[name] = pki.Fingerprint(w.certificateIn(name).material.Leaf())
	}
	for range 21 {
		w.clock.Step(10 * day)
		w.runAll()
	}
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	for name, kind := range map[string]identity.Plane{"demo-ca": identity.ClientPlane, "demo-peer-ca": identity.PeerPlane} {
		secret, p := w.secret(name), w.certificateIn(name)
		fingerprint := pki.Fingerprint(p.material.Leaf())
		if fingerprint == old[name] || secret.Data[formerKey] != nil || p.material.Bundle.Hash() != pki.NewBundle(p.material.Leaf()).Hash() {
			t.Errorf("Secret %s holds %v and trusts %v", name, p.material, p.material.Bundle.Fingerprints())
		}
		for member, running := range w.running {
			if trusts := running.trusts[kind].Fingerprints(); !slices.Equal(trusts, []string{fingerprint}) {
				t.Errorf("%s trusts %v", member, trusts)
			}
		}
		if !strings.HasSuffix(p.material.Leaf().Subject.CommonName, "CA 2") {
			t.Errorf("the new CA is called %s", p.material.Leaf().Subject)
		}
	}
	// Each member restarts 3 times: to trust both new CAs, to drop the old peer CA, and to drop the old client CA after its grace period.
	if w.restarts != 3*3 {
		t.Errorf("%d restarts", w.restarts)
	}
	var maps corev1.ConfigMapList
	kubetest.Must(t, w.store.List(t.Context(), &maps))
	if len(maps.Items) != 2 {
		t.Errorf("there are %d CA bundles", len(maps.Items))
	}
	reasons := w.eventReasons()
	for _, reason := range []string{"TLSBundle", "TLSLeaves", "TLSDropping", "TLSSettled"} {
		if !slices.Contains(reasons, reason) {
			t.Errorf("there is no Event %s: %v", reason, reasons)
		}
	}
}

// expectClientsInformedFirst returns a check that clients can read a new CA everywhere before their time to load it starts.
func (w *world) expectClientsInformedFirst() func() {
	before := w.cluster().Status.TLS.Client.CAs
	return func() {
		w.t.Helper()
		after := w.cluster().Status.TLS.Client.CAs
		for _, ca := range after {
			if slices.Contains(before, ca) {
				continue
			}
			for _, published := range []pki.Bundle{
				w.publishedBundle(), w.certificateIn("demo-ca").material.Bundle, w.certificateIn("demo-operator-tls").material.Bundle,
			} {
				if !slices.Contains(published.Fingerprints(), ca.Fingerprint) {
					w.t.Fatalf("the grace period of CA %s has started, but clients read %v", ca.Fingerprint, published.Fingerprints())
				}
			}
		}
		before = after
	}
}

// eventReasons returns the reasons of all new Events.
func (w *world) eventReasons() (reasons []string) {
	for len(w.recorder.Events) > 0 {
		reasons = append(reasons, strings.Fields(<-w.recorder.Events)[1])
	}
	return reasons
}

func TestPreviousCAIssuesUntilAllMembersTrustTheNewOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 120*day))
	w.settle()
	w.startMembers()
	w.runAll()
	w.clock.Step(80 * day) // the certificates have to be renewed, and the CAs replaced
	w.addMember()
	w.settle()
	for _, name := range w.memberNames() {
		if got := w.certificateIn(name + "-peer-tls").material.Leaf(); got.Issuer.CommonName != "demo CA 1" {
			t.Errorf("%s got a certificate of %s, which no member trusts yet", name, got.Issuer)
		}
	}
	first := w.memberNames()[0]
	if w.certificateIn(first + "-peer-tls").holds(w.running[first].shows[identity.PeerPlane].Leaf()) {
		t.Error("the due certificate was not renewed by the previous CA")
	}
	w.startPod(w.memberNames()[3])
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

func TestCertificatesAreRenewedWhenTheClusterDomainChanges(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.ClusterDomain = "example.org"
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	for name, p := range w.running {
		for _, kind := range bothPlanes {
			if err := p.shows[kind].Leaf().VerifyHostname(name + ".demo.ns.svc.example.org"); err != nil {
				t.Error(err)
			}
		}
	}
	if w.restarts > 0 {
		t.Errorf("%d restarts", w.restarts)
	}
}

func TestShortLivedCertificatesAreRenewedInTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(2*time.Minute, 6*time.Minute))
	w.settle()
	w.startMembers()
	const step = 5 * time.Second
	for range 20 * time.Minute / step {
		w.settle()
		if !w.updatePods() {
			w.restartOutdated()
		}
		w.clock.Step(step)
		if w.clock.Now().Sub(noon)%(30*time.Second) == 0 {
			w.clientTrust = w.publishedBundle()
		}
		if t.Failed() {
			return
		}
	}
	if got := w.certificateIn("demo-ca").material.Leaf().NotBefore; got.Before(noon.Add(10 * time.Minute)) {
		t.Errorf("the CA was not replaced in the last 10 minutes: it is from %s", got)
	}
}

func TestExpiredCertificatesAreReplacedAtOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		offline  time.Duration // how long the operator does not run
		restarts int
	}{
		"certificates expired":         {100 * day, 0},
		"certificates and CAs expired": {1000 * day, 6}, // all 3 together, then one at a time to drop the expired CAs
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, autoTLS(90*day, 900*day))
			w.settle()
			w.startMembers()
			w.runAll()
			w.clock.Step(c.offline)
			w.mayReject, w.clientTrust = true, pki.Bundle{}
			w.settle()
			w.updatePods()
			w.settle()
			if c.restarts > 0 && !w.cluster().Status.TLS.Peer.AtOnce {
				t.Errorf("the members are not restarted together: %+v", w.cluster().Status.TLS.Peer)
			}
			w.restartOutdated()
			if c.restarts > 0 && w.restarts != 3 {
				t.Errorf("%d members restarted together", w.restarts)
			}
			w.settle()
			w.mayReject = false
			w.mustAccept()
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			if w.restarts != c.restarts || w.cluster().Status.TLS.Peer.AtOnce {
				t.Errorf("%d restarts", w.restarts)
			}
		})
	}
}

// crashOneIn limits the crash tests to one in so many writes. With INTERRUPT_ALL=1, they let every write fail.
var crashOneIn = map[bool]int{true: 1, false: 9}[os.Getenv("INTERRUPT_ALL") != ""]

// TestRenewalSurvivesACrashAtAnyWrite lets one write fail in each run, before or after it takes effect. See crashOneIn for which ones.
func TestRenewalSurvivesACrashAtAnyWrite(t *testing.T) {
	t.Parallel()
	lifetime := func(t *testing.T, writes kubetest.Writes) int {
		t.Helper()
		tls := autoTLS(90*day, 120*day)
		tls.Peer = nil
		w := newWorld(t, tls)
		w.writes = writes
		w.settle()
		w.startMembers()
		w.runAll()
		w.clock.Step(80 * day) // the certificates have to be renewed, and the CA replaced
		w.runAll()
		w.expectCondition(v1alpha2.ReasonCertificatesValid)
		ca := w.certificateIn("demo-ca")
		if !strings.HasSuffix(ca.material.Leaf().Subject.CommonName, "CA 2") || ca.secret.Data[formerKey] != nil {
			t.Errorf("the CA is %v", ca.material)
		}
		return len(w.writes.Log)
	}
	writes := lifetime(t, kubetest.Writes{})
	if writes < 40 {
		t.Errorf("only %d writes: some steps are missing", writes)
	}
	for n := 1; n <= writes; n++ {
		for i, when := range []string{"before", "after"} {
			if (2*n+i)%crashOneIn != 0 {
				continue
			}
			t.Run(fmt.Sprint(when, " write ", n), func(t *testing.T) {
				t.Parallel()
				lifetime(t, kubetest.Writes{FailAt: n, TakesEffect: when == "after"})
			})
		}
	}
}

func TestPrivateKeysAreNeverPublished(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	w.startMembers()
	w.runAll()
	published, err := json.Marshal(w.cluster())
	kubetest.Must(t, err)
	text := string(published)
	for len(w.recorder.Events) > 0 {
		text += <-w.recorder.Events
	}
	var maps corev1.ConfigMapList
	kubetest.Must(t, w.store.List(t.Context(), &maps))
	published, err = json.Marshal(maps)
	kubetest.Must(t, err)
	text += string(published)
	for _, name := range []string{"demo-ca", "demo-operator-tls", w.memberNames()[0] + "-server-tls"} {
		key := strings.Split(string(w.secret(name).Data[corev1.TLSPrivateKeyKey]), "\n")[1]
		if len(key) < 40 || strings.Contains(text, key) || strings.Contains(text, "PRIVATE KEY") {
			t.Errorf("the key of %s is published, or is missing", name)
		}
	}
}

func TestCertificatesCoverClientsOutsideKubernetes(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.ClientService = &v1alpha2.ClientServiceSpec{Hosts: []string{"etcd.example.com"}}
		c.Status.ExternalEndpoints = []string{"203.0.113.7:2379"}
	})
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	for name, p := range w.running {
		for _, host := range []string{"etcd.example.com", "203.0.113.7"} {
			if err := p.shows[identity.ClientPlane].Leaf().VerifyHostname(host); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if p.shows[identity.PeerPlane].Leaf().VerifyHostname("etcd.example.com") == nil {
			t.Errorf("%s has the name also in its certificate for peers", name)
		}
	}
	if w.restarts > 0 {
		t.Errorf("%d restarts", w.restarts)
	}
}
