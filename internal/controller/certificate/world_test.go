package certificate

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
)

var (
	demo = types.NamespacedName{Namespace: "ns", Name: "demo"}
	noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
)

// world simulates a cluster around the operator. Members start with the CAs and certificates that the objects name at that time. After
// every change, mustAccept checks that members and clients still accept each other's certificates.
type world struct {
	*Reconciler
	mu       sync.Mutex
	t        *testing.T
	store    client.Client // the API server
	clock    *testingclock.FakeClock
	recorder *events.FakeRecorder

	running     map[string]*process     // by the name of the member
	clientTrust pki.Bundle              // the CAs that clients have loaded
	apps        map[string]pki.Material // the certificates that applications show, by the name of their Secret
	mayReject   bool                    // turns mustAccept off
	otherWork   func() bool             // simulates another controller, and reports whether it changed something

	writes     kubetest.Writes  // all writes of the operator
	refusals   map[string]error // answers to writes such as "update shop"
	afterWrite func()           // is called after every successful write
	listError  error            // the result of listing Certificates, if it is not nil

	restarts   int                  // of all members
	handshakes int                  // of the operator with members
	expiries   map[string]time.Time // the metrics, by keys such as "client leaf"
}

// process is a running member. The keys of its maps are the planes: client connections and peer connections.
type process struct {
	silent bool                            // it does not answer handshakes
	trusts map[identity.Plane]pki.Bundle   // the CAs that it loaded at its start; empty if it requires no certificates
	shows  map[identity.Plane]pki.Material // the certificates that it shows in handshakes now
	mounts map[identity.Plane]string       // the Secrets that it has the certificates from
}

func newWorld(t *testing.T, tls v1alpha2.EtcdClusterTLS) *world {
	t.Helper()
	w := &world{
		t: t, clock: testingclock.NewFakeClock(noon), recorder: events.NewFakeRecorder(1000), running: map[string]*process{},
		expiries: map[string]time.Time{},
	}
	w.store = kubetest.NewClientBuilder(cmv1.AddToScheme).WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}).Build()
	w.Reconciler = &Reconciler{
		Client:    w.writes.Client(kubetest.Intercept(w.store, w.serve)),
		APIReader: w.apiServer(), SecretNames: w.store, CertificateReader: w, Recorder: w.recorder, Metrics: w, Now: w.clock.Now,
		Random:    rand.Reader,
		ClientURL: observe.ClientURL, ClusterDomain: "cluster.local", Grace: DefaultGrace,
	}
	c := &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, UID: "u1",
		Spec:   v1alpha2.EtcdClusterSpec{Version: "3.6.16", TLS: tls.DeepCopy()},
		Status: v1alpha2.EtcdClusterStatus{LastOrdinal: 3},
	}
	for n := range int64(3) {
		c.Status.InitialMembers = append(c.Status.InitialMembers, identity.MemberName(c.Name, c.UID, n+1))
	}
	kubetest.Must(t, w.store.Create(t.Context(), c))
	return w
}

// serve answers the operator as the API server would, and calls the hook afterWrite.
func (w *world) serve(r kubetest.Request, send func() error) error {
	if !r.IsWrite {
		return send()
	}
	if err := w.refusals[r.String()]; err != nil {
		return err
	}
	switch o := r.Object.(client.Object); r.Verb {
	case kubetest.Create:
		o.SetUID(types.UID(fmt.Sprint("created-", len(w.writes.Log))))
	case kubetest.Update:
		if err := w.checkImmutable(o); err != nil {
			return err
		}
	}
	if err := send(); err != nil {
		return err
	}
	if strings.HasSuffix(r.Name, "-operator-tls") { // the operator uses its certificate at once; members wait for updatePods
		w.mustAccept()
	}
	if w.afterWrite != nil {
		w.afterWrite()
	}
	return nil
}

// checkImmutable rejects changes of the data in immutable Secrets, as the API server does.
func (w *world) checkImmutable(o client.Object) error {
	changed, isSecret := o.(*corev1.Secret)
	if !isSecret {
		return nil
	}
	if now := w.secret(o.GetName()); now != nil && now.Immutable != nil && *now.Immutable && !equalData(now.Data, changed.Data) {
		return apierrors.NewInvalid(schema.GroupKind{Kind: "Secret"}, o.GetName(), nil)
	}
	return nil
}

// apiServer returns the reader for live reads. If listError is set, listing Certificates returns that error.
func (w *world) apiServer() client.Reader {
	return kubetest.RefuseIf(w.store, func(r kubetest.Request) error {
		if _, is := r.Object.(*cmv1.CertificateList); is {
			return w.listError
		}
		return nil
	})
}

func (w *world) SetExpiry(_ types.NamespacedName, plane, kind string, at time.Time) {
	w.expiries[plane+" "+kind] = at
}

// Certificate simulates a handshake: it returns the certificate that a member shows at this URL.
func (w *world) Certificate(ctx context.Context, port etcd.Target) (*x509.Certificate, error) {
	endpoint, config := port.Endpoint, port.TLS
	w.mu.Lock()
	defer w.mu.Unlock()
	if end, bounded := ctx.Deadline(); !bounded || time.Until(end) > handshakeTimeout {
		w.t.Error("a handshake may take too long: a silent member would delay all others")
	}
	w.handshakes++
	u, err := url.Parse(endpoint)
	kubetest.Must(w.t, err)
	name, _, _ := strings.Cut(u.Hostname(), ".")
	p, plane := w.running[name], identity.ClientPlane
	if u.Port() == "2380" {
		plane = identity.PeerPlane
	}
	if p == nil || p.silent {
		return nil, etcd.ErrUnreachable
	}
	m, secured := p.shows[plane]
	if !secured {
		return nil, etcd.ErrHandshake
	}
	if _, err := m.Leaf().Verify(x509.VerifyOptions{Roots: config.RootCAs, DNSName: u.Hostname(), CurrentTime: w.clock.Now()}); err != nil {
		return m.Leaf(), fmt.Errorf("%w: %w", etcd.ErrHandshake, err)
	}
	return m.Leaf(), nil
}

// mustAccept checks that members and clients accept all certificates that they may see.
func (w *world) mustAccept() {
	w.t.Helper()
	if w.mayReject {
		return
	}
	accepts := func(who string, trust pki.Bundle, m pki.Material, usages usages) {
		if trust.Len() > 0 && len(pki.TrustedBy(m.Chain, trust, usages, w.clock.Now())) == 0 {
			w.t.Fatalf("after %v: %s trusts %v and is presented %s", w.writes.Log[max(0, len(w.writes.Log)-5):], who, trust.Fingerprints(), m)
		}
	}
	operator := readCertificateSecret(w.secret("demo-operator-tls"))
	for name, p := range w.running {
		for other, q := range w.running {
			if m, ok := q.shows[identity.PeerPlane]; ok {
				accepts(name+" to "+other, p.trusts[identity.PeerPlane], m, pki.PeerUsages())
			}
		}
		if operator.usable {
			accepts(name, p.trusts[identity.ClientPlane], operator.material, pki.ClientUsages())
		}
		if m, ok := p.shows[identity.ClientPlane]; ok {
			accepts("a client", w.clientTrust, m, pki.ServerUsages(false))
		}
		w.mustAcceptApplications(name, accepts)
	}
}

func (w *world) cluster() *v1alpha2.EtcdCluster {
	w.t.Helper()
	return kubetest.MustGet[v1alpha2.EtcdCluster](w.t, w.store, demo)
}

func (w *world) change(change func(*v1alpha2.EtcdCluster)) {
	w.t.Helper()
	c := w.cluster()
	change(c)
	kubetest.UpdateWithStatus(w.t, w.store, c)
}

// secret returns the Secret with this name, or nil.
func (w *world) secret(name string) *corev1.Secret {
	w.t.Helper()
	return kubetest.Find[corev1.Secret](w.t, w.store, client.ObjectKey{Namespace: demo.Namespace, Name: name})
}

// certificateIn returns the certificate in a Secret, which must be usable.
func (w *world) certificateIn(name string) certificateSecret {
	w.t.Helper()
	p := readCertificateSecret(w.secret(name))
	if !p.usable {
		w.t.Fatalf("Secret %s has no usable certificate", name)
	}
	return p
}

func (w *world) memberNames() []string { return w.cluster().Status.InitialMembers }

// putSecret creates or replaces a Secret, as a user does.
func (w *world) putSecret(name string, data map[string][]byte) {
	w.t.Helper()
	w.deleteSecret(name)
	secret := &corev1.Secret{Namespace: demo.Namespace, Name: name, Data: data}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), secret))
}

func (w *world) deleteSecret(name string) {
	w.t.Helper()
	if s := w.secret(name); s != nil {
		kubetest.Must(w.t, w.store.Delete(w.t.Context(), s))
	}
}

func (w *world) pass() (reconcile.Result, error) {
	return w.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: demo})
}

// settle runs passes until the operator has nothing to write.
func (w *world) settle() {
	w.t.Helper()
	result := w.writes.Settle(w.t, 100, w.pass)
	if result.RequeueAfter > 0 && result.RequeueAfter < podRequeue {
		w.t.Fatalf("nothing was written, but the next reconcile is in %s", result.RequeueAfter)
	}
}

// runAll lets the operator, cert-manager, kubelets and the cluster controller work until nothing changes any more. Whenever nothing
// changes, the clock advances by the time that clients get to load new CAs, and they load them.
func (w *world) runAll() {
	w.t.Helper()
	for idle := 0; idle < 3; idle++ {
		w.settle()
		if w.otherWork != nil && w.otherWork() || w.updatePods() || w.restartOutdated() {
			idle = -1
			continue
		}
		w.clock.Step(DefaultGrace + time.Second)
		w.clientTrust = w.publishedBundle()
		w.mustAccept()
	}
}

// publishedBundle returns the CAs that clients have to trust according to the status.
func (w *world) publishedBundle() pki.Bundle {
	w.t.Helper()
	status := w.cluster().Status.TLS
	if status == nil || status.Client == nil {
		return pki.Bundle{}
	}
	trust := &corev1.ConfigMap{}
	key := types.NamespacedName{Namespace: demo.Namespace, Name: identity.TrustName(demo.Name, identity.ClientPlane, status.Client.Bundle)}
	kubetest.Must(w.t, w.store.Get(w.t.Context(), key, trust))
	bundle, err := pki.ParseBundle([]byte(trust.Data["ca.crt"]))
	kubetest.Must(w.t, err)
	return bundle.Without(intent.ClientsOnlyCAs(w.cluster(), identity.ClientPlane))
}

// expectCondition checks the reason of TLSReady, and that its message contains all parts. Only ReasonCertificatesValid may be True.
func (w *world) expectCondition(reason string, parts ...string) {
	w.t.Helper()
	isReady := reason == v1alpha2.ReasonCertificatesValid
	kubetest.ExpectCondition(w.t, w.cluster().Status.Conditions, v1alpha2.ConditionTLSReady, isReady, reason, parts...)
}

// serials returns the IDs of the certificates that the members show on a plane (client or peer connections).
func (w *world) serials(kind identity.Plane) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(w.running)) {
		all = append(all, certificateID(w.running[name].shows[kind].Leaf()))
	}
	return all
}

// copyStore returns a copy of the API server.
func (w *world) copyStore() client.Client {
	w.t.Helper()
	b := kubetest.NewClientBuilder(cmv1.AddToScheme)
	for _, list := range []client.ObjectList{
		&v1alpha2.EtcdClusterList{}, &v1alpha2.EtcdMemberList{}, &corev1.PodList{}, &corev1.SecretList{}, &corev1.ConfigMapList{},
	} {
		kubetest.Must(w.t, w.store.List(w.t.Context(), list))
		b = b.WithLists(list)
	}
	return b.Build()
}

// staleCache is a client whose reads return an old state.
type staleCache struct {
	client.Client
	old client.Reader
}

func (b staleCache) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return b.old.Get(ctx, key, o, opts...)
}

func (b staleCache) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return b.old.List(ctx, list, opts...)
}
