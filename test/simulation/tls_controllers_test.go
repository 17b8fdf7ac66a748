package simulation

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"math"
	"net/url"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/controller/authentication"
	"github.com/cozystack/etcd-operator/internal/controller/certificate"
	"github.com/cozystack/etcd-operator/internal/controller/connection"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// grace is the time that clients get to read a new CA bundle.
const grace = 20 * time.Second

// worker is a controller that runs only after a change, or when it asked to run again.
type worker struct {
	reconcile.Reconciler
	now        func() time.Time
	seenWrites int // number of writes in the cache when it last ran
	nextRun    time.Time
}

// simulateTLS adds the controllers for TLS and authentication, and lets members use both.
func (w *world) simulateTLS() {
	w.tls = &tlsState{w: w, members: map[types.UID]*tlsMember{}, deleted: map[string]bool{}}
	w.dialer, w.startMore = tlsDialer{w.etcd.Dialer(), w.tls}, w.tls.startOperator
	w.startOperator()
}

func (k *tlsState) startOperator(api client.Client, observer *observe.Observer, recorder events.EventRecorder) {
	w := k.w
	k.workers = nil
	for _, r := range []reconcile.Reconciler{
		&certificate.Reconciler{
			Client: api, Live: w.store, Names: w.cache, Certificates: w.etcd.CertificateReader(), Recorder: recorder, Meter: noMeter{},
			Now: w.clock.Now, Random: rand.Reader, ClientURL: observe.ClientURL, ClusterDomain: "cluster.local", Grace: grace,
		},
		&authentication.Reconciler{
			Client: api, Live: w.store, Observer: observer, Dialer: w.dialer, Recorder: recorder, Now: w.clock.Now, Random: rand.Reader,
		},
		&connection.Reconciler{Client: api, Live: w.store, Recorder: recorder},
	} {
		k.workers = append(k.workers, &worker{Reconciler: r, now: w.clock.Now, seenWrites: -1})
	}
}

func (noMeter) SetExpiry(types.NamespacedName, string, string, time.Time) {}

// turn runs one random controller up to six times.
func (k *tlsState) turn() {
	w := k.w
	worker := k.workers[w.rng.IntN(len(k.workers))]
	for range 1 + w.rng.IntN(6) {
		if worker.seenWrites == w.cachedWrites && w.clock.Now().Before(worker.nextRun) {
			return
		}
		worker.seenWrites = w.cachedWrites
		w.reconcile(context.Background(), worker, demo)
		if w.rng.IntN(3) > 0 {
			w.syncCache()
		}
	}
}

// isIdle reports whether all controllers have seen every write, and have nothing left to do. Conditions can still be those from before a
// Secret was changed.
func (k *tlsState) isIdle() bool {
	for _, worker := range k.workers {
		if worker.seenWrites != k.w.objects.writes || !k.w.clock.Now().Before(worker.nextRun) {
			return false
		}
	}
	return true
}

// Reconcile runs the controller and notes when to run again.
func (r *worker) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	result, err := r.Reconciler.Reconcile(ctx, req)
	r.nextRun = time.Time{}
	if err == nil {
		r.nextRun = time.Unix(math.MaxInt32, 0)
		if result.RequeueAfter > 0 {
			r.nextRun = r.now().Add(result.RequeueAfter)
		}
	}
	return result, err
}

// tlsDialer connects the operator to members, and checks certificates like a TLS handshake.
type tlsDialer struct {
	etcd.Dialer
	tls *tlsState
}

func (g tlsDialer) Dial(t etcd.Target) (etcd.Client, error) {
	isPlainJoin := t.Address != "" && g.tls.w.outside.clientScheme == ""
	if t.Username != "" && !isPlainJoin && (t.TLS == nil || !resource.IsSecure(t.Endpoint)) {
		g.tls.w.t.Errorf("a password is sent to %s without TLS", t.Endpoint)
	}
	if !g.handshakeSucceeds(t) {
		t.Endpoint = "https://nobody:2379"
	}
	return g.Dialer.Dial(t)
}

// handshakeSucceeds reports whether both sides accept each other's certificates.
func (g tlsDialer) handshakeSucceeds(t etcd.Target) bool {
	for _, h := range g.tls.members {
		if h.clientURL != t.Endpoint || !resource.IsSecure(t.Endpoint) {
			continue
		}
		if t.TLS == nil {
			return false
		}
		m, now := h.presented[resource.ClientPlane], g.tls.w.clock.Now()
		if _, err := m.Leaf().Verify(x509.VerifyOptions{Roots: t.TLS.RootCAs, DNSName: hostOf(t.Endpoint), CurrentTime: now}); err != nil {
			return false
		}
		trust := h.trusted[resource.ClientPlane]
		if trust.Len() == 0 {
			return true
		}
		if len(t.TLS.Certificates) == 0 {
			return false
		}
		leaf, err := x509.ParseCertificate(t.TLS.Certificates[0].Certificate[0])
		return err == nil && g.tls.accepts(trust, pki.Material{Chain: []*x509.Certificate{leaf}}, "", x509.ExtKeyUsageClientAuth)
	}
	return true
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
