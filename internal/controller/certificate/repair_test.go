package certificate

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// newAutoCluster returns a running cluster with CAs of the operator on both planes: for clients and for peers.
func newAutoCluster(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	w.startMembers()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	w.eventReasons()
	return w
}

func (w *world) deleteBundles() {
	w.t.Helper()
	kubetest.Must(w.t, w.store.DeleteAllOf(w.t.Context(), &corev1.ConfigMap{}))
}

func (w *world) corruptSecret(name string) {
	w.t.Helper()
	w.replaceData(name, map[string][]byte{pki.ChainEntry: []byte("x"), pki.PrivateKeyEntry: []byte("y")})
}

func (w *world) replaceData(name string, data map[string][]byte) {
	w.t.Helper()
	s := w.secret(name)
	s.Data = data
	kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
}

// Each case is named after the object that is deleted or damaged. Only a lost CA causes restarts: each of the 3 members restarts once to
// trust the new CA, and once more to drop the old one.
func TestDeletedOrDamagedObjectsAreRestored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		harm      func(*world)
		restarts  int  // of all members; not checked if mayReject is set
		mayReject bool // the operator has no certificate left that members accept
	}{
		"certificate of a running member":      {func(w *world) { w.deleteSecret(w.memberNames()[1] + "-peer-tls") }, 0, false},
		"certificates of all running members":  {func(w *world) { w.deleteCertificates() }, 0, false},
		"certificate without any data":         {func(w *world) { w.replaceData(w.memberNames()[1]+"-server-tls", nil) }, 0, false},
		"corrupt certificate":                  {func(w *world) { w.corruptSecret(w.memberNames()[1] + "-server-tls") }, 0, false},
		"certificate of the operator":          {func(w *world) { w.deleteSecret("demo-operator-tls") }, 0, false},
		"CA bundles":                           {func(w *world) { w.deleteBundles() }, 0, false},
		"status":                               {func(w *world) { w.change(func(c *v1alpha2.EtcdCluster) { c.Status.TLS = nil }) }, 0, false},
		"CA for peers":                         {func(w *world) { w.deleteSecret("demo-peer-ca") }, 6, false},
		"CA for clients":                       {func(w *world) { w.deleteSecret("demo-ca") }, 6, false},
		"CA for clients and operator's Secret": {func(w *world) { w.deleteSecret("demo-ca"); w.deleteSecret("demo-operator-tls") }, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newAutoCluster(t)
			w.mayReject = c.mayReject
			c.harm(w)
			w.runAll()
			w.mayReject = false
			w.mustAccept()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			for _, name := range w.memberNames() {
				for _, kind := range bothPlanes {
					if !w.certificateIn(identity.LeafName(name, kind)).holds(w.running[name].shows[kind].Leaf()) {
						t.Errorf("%s does not show the certificate in its Secret", name)
					}
				}
			}
			if w.restarts != c.restarts && !c.mayReject {
				t.Errorf("%d restarts, want %d", w.restarts, c.restarts)
			}
		})
	}
}

func (w *world) deleteCertificates() {
	for _, name := range w.memberNames() {
		for _, kind := range bothPlanes {
			w.deleteSecret(identity.LeafName(name, kind))
		}
	}
}

// The operator loses the CA for clients and its own certificate. Members reject its new certificate until they restart with the new CA.
// They still serve other clients, so they must restart one at a time, not together (AtOnce).
func TestDeniedAccessOfTheOperatorIsReported(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.mayReject = true
	w.deleteSecret("demo-ca")
	w.deleteSecret("demo-operator-tls")
	w.settle()
	if s := w.cluster().Status.TLS.Client; s.AtOnce || !strings.Contains(s.Message, "all running members reject the operator's certificate") {
		t.Errorf("the status does not say that members reject the operator: %+v", s)
	}
	for n := range 3 {
		w.restartOutdated()
		w.settle()
		if w.restarts != n+1 {
			t.Errorf("%d restarts, want %d", w.restarts, n+1)
		}
	}
}

func TestMemberWhoseSecretIsDeletedDuringACAChangeGetsTheSameCertificateBack(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	before := w.tlsState()
	newUserCA(t, w, 2).putSecrets()
	w.settle()
	w.deleteSecret(w.memberNames()[1] + "-peer-tls") // members are about to trust both CAs
	w.settle()
	if got := w.certificateIn(w.memberNames()[1] + "-peer-tls").material.String(); got != before[w.memberNames()[1]+"-peer-tls"] {
		t.Errorf("the member got another certificate than before: %s", got)
	}
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

func TestCorruptCASecretIsReportedAndChangesNothing(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	before := w.tlsState()
	w.corruptSecret("demo-peer-ca")
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificateInvalid, "Secret demo-peer-ca", "to get a new CA, delete the Secret")
	if got := w.tlsState(); got["peer"] != before["peer"] || w.restarts > 0 {
		t.Errorf("was %v, is %v", before, got)
	}
	w.deleteSecret("demo-peer-ca")
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// A Secret already has the name of the operator's CA. As a user's Secret, it is a conflict. While a previous cluster of the same name
// (UID u0) owns it, the operator waits. Once it has that cluster's labels but no owner, the operator replaces it.
func TestNameConflictIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.putSecret("demo-ca", map[string][]byte{"x": nil})
	for range 5 {
		if _, err := w.pass(); err != nil {
			t.Fatal(err)
		}
	}
	w.expectCondition(v1alpha2.ReasonNameTaken, "Secret demo-ca")
	if got := w.secret("demo-ca"); len(got.Labels) > 0 || len(got.Data) != 1 {
		t.Errorf("the Secret was changed: %v", got)
	}
	left := w.secret("demo-ca")
	left.Labels = map[string]string{v1alpha2.LabelCluster: "demo", v1alpha2.LabelClusterUID: "u0"}
	left.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "EtcdCluster", Name: "demo", UID: "u0"}}
	kubetest.Must(t, w.store.Update(t.Context(), left))
	if _, err := w.pass(); err != nil {
		t.Fatal(err)
	}
	w.expectCondition(v1alpha2.ReasonCertificatePending, "a previous cluster of this name")
	left = w.secret("demo-ca")
	left.OwnerReferences = nil // as if a backup tool had restored the Secret
	kubetest.Must(t, w.store.Update(t.Context(), left))
	w.settle()
	if now := w.secret("demo-ca"); !identity.ControlledBy(now, "u1") || now.Data["x"] != nil || !intent.HasReachedTLSStage(w.cluster()) {
		t.Errorf("the Secret is not replaced: %v", now)
	}
}

// TestOldCAStaysTrustedWhileAMemberIsSilent: all Secrets have certificates of the new CA, but one member stops answering before it shows
// its new certificate. The operator keeps no state in memory, and must still know that this member may show the old one.
func TestOldCAStaysTrustedWhileAMemberIsSilent(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	next := newUserCA(t, w, 2)
	next.putSecrets()
	issuer := next.Certificate().Subject.String()
	silent := ""
	w.afterWrite = func() {
		if silent = w.lastToShow(issuer); silent != "" {
			w.running[silent].silent, w.afterWrite = true, nil
		}
	}
	for range 30 {
		if w.settle(); silent != "" {
			break
		}
		if !w.updatePods() && !w.restartOutdated() {
			w.clock.Step(DefaultGrace)
			w.clientTrust = w.publishedBundle()
		}
	}
	if silent == "" {
		t.Fatal("at no time did all peers have a new certificate in their Secret while one still showed the old one")
	}
	for range 5 {
		w.clock.Step(DefaultGrace)
		w.clientTrust = w.publishedBundle()
		w.settle()
	}
	if got := len(w.cluster().Status.TLS.Peer.CAs); got != 2 {
		t.Errorf("%d CAs are trusted, but %s may still show a certificate of the old one", got, silent)
	}
	w.running[silent].silent = false
	w.updatePods()
	w.settle()
	if got := len(w.cluster().Status.TLS.Peer.CAs); got != 1 {
		t.Errorf("%d CAs are trusted, but the old one is not needed any more", got)
	}
	w.running[silent].silent = true // it is recorded that the member shows the new certificate
	w.settle()
	if got := len(w.cluster().Status.TLS.Peer.CAs); got != 1 {
		t.Errorf("%d CAs are trusted again", got)
	}
	w.running[silent].silent = false
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// lastToShow returns a peer that does not show a certificate of this issuer yet. It is empty until all peers have got one.
func (w *world) lastToShow(issuer string) (last string) {
	w.t.Helper()
	for _, name := range w.memberNames() {
		if w.certificateIn(name+"-peer-tls").material.Leaf().Issuer.String() != issuer {
			return ""
		}
		if w.running[name].shows[identity.PeerPlane].Leaf().Issuer.String() != issuer {
			last = name
		}
	}
	return last
}

func TestUnneededObjectsAreDeleted(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	removed := w.memberNames()[0]
	w.stopPod(removed)
	kubetest.Must(t, w.store.Delete(t.Context(), w.memberNamed(removed)))
	w.runAll()
	for _, kind := range bothPlanes {
		if w.secret(identity.LeafName(removed, kind)) != nil || w.secret(identity.LeafName(w.memberNames()[1], kind)) == nil {
			t.Errorf("the wrong Secrets were deleted on the %s plane", kind)
		}
	}
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = &v1alpha2.EtcdClusterTLS{PlaintextPeers: true} })
	w.settle()
	if w.secret(identity.LeafName(w.memberNames()[1], identity.PeerPlane)) == nil || w.cluster().Status.TLS == nil {
		t.Error("objects were deleted that members still use")
	}
	w.runAll()
	if w.secret(identity.LeafName(w.memberNames()[1], identity.PeerPlane)) != nil || w.cluster().Status.TLS != nil ||
		w.secret("demo-operator-tls") != nil || w.secret("demo-ca") != nil || w.secret("demo-peer-ca") != nil ||
		len(w.cluster().Status.Conditions) > 0 {
		t.Errorf("left over: %v", w.cluster().Status)
	}
}

func TestClusterWithReconcilingDisabledGetsOnlyStatusUpdates(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
	})
	w.settle()
	if w.secret("demo-ca") != nil || slices.ContainsFunc(w.writes.Log, func(s string) bool { return s != "status" }) {
		t.Errorf("wrote %v", w.writes.Log)
	}
}

func TestClusterThatIsBeingDeletedIsLeftUnchanged(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	c := w.cluster()
	c.Finalizers = []string{"example.org/test"}
	kubetest.Must(t, w.store.Update(t.Context(), c))
	kubetest.Must(t, w.store.Delete(t.Context(), c))
	w.settle()
	if len(w.writes.Log) > 0 {
		t.Errorf("wrote %v", w.writes.Log)
	}
	c = w.cluster()
	c.Finalizers = nil
	kubetest.Must(t, w.store.Update(t.Context(), c))
	w.settle()
}

// The certificates are valid for 365 days. Events are due 30, 7 and 1 days before they expire: one for clients and one for peers.
func TestExpiryEventsAreSentInTime(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	for _, c := range []struct {
		at   time.Duration // age of the certificates
		want int           // new Events since the previous row
	}{{200 * day, 0}, {336 * day, 2}, {340 * day, 0}, {359 * day, 2}, {364 * day, 2}, {364*day + 12*time.Hour, 0}} {
		w.clock.SetTime(noon.Add(c.at))
		w.settle()
		w.settle()
		count := 0
		for len(w.recorder.Events) > 0 {
			if e := <-w.recorder.Events; strings.Contains(e, "Warning CertificateExpires the certificate of member") {
				count++
			}
		}
		if count != c.want {
			t.Errorf("after %s: %d Events, want %d", c.at, count, c.want)
		}
	}
}

func TestStaleCacheCausesNoWrites(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.clock.Step(60 * day) // renewals are due: the stale copy does not show that settle then makes them
	stale := w.copyStore()
	w.settle()
	given := w.tlsState()
	w.Client = staleCache{w.Client, stale}
	writes := len(w.writes.Log)
	for range 3 {
		if _, err := w.pass(); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.tlsState(); len(w.writes.Log) > writes || got[w.memberNames()[0]+"-peer-tls"] != given[w.memberNames()[0]+"-peer-tls"] {
		t.Errorf("wrote %v", w.writes.Log[writes:])
	}
}

// TestRejectedSecretIsReported: a quota for Secrets is exhausted, or a policy rejects them.
func TestRejectedSecretIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.Client = kubetest.Refuse[any](w.Client, kubetest.Create, apierrors.NewBadRequest("exceeded quota"))
	for range 5 {
		_, _ = w.pass()
	}
	w.expectCondition(v1alpha2.ReasonCertificatePending, "exceeded quota")
}

// The client CA of a cluster demo-peer and the peer CA of the cluster demo both need the name demo-peer-ca.
func TestSecretOfAnotherClusterIsANameConflict(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	other := &v1alpha2.EtcdCluster{Namespace: demo.Namespace, Name: "demo-peer", UID: "u2"}
	secret := resource.CertificateSecret(other, identity.CASecretName(other.Name, identity.ClientPlane), "")
	kubetest.Must(t, w.store.Create(t.Context(), secret))
	for range 20 {
		_, _ = w.pass()
	}
	w.expectCondition(v1alpha2.ReasonNameTaken, "Secret demo-peer-ca")
}
