package authentication

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

var (
	demo           = types.NamespacedName{Namespace: "ns", Name: "demo"}
	noon           = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	initialMembers = []string{"demo-a", "demo-b", "demo-c"}
)

// world is a formed cluster in a fake API server and a fake etcd. Its clients need no certificates.
type world struct {
	*Reconciler
	t           *testing.T
	store       client.Client
	etcd        *etcdfake.World
	clock       *testingclock.FakeClock
	recorder    *events.FakeRecorder
	writes      kubetest.Writes // to the API server and to etcd
	calls       atomic.Int64    // to etcd, by the reconciler
	inReconcile bool            // the operator writes; otherwise the test does
	secrets     int             // number of Secrets that the test has created
	mayBeDenied bool            // the test expects that etcd rejects the operator's login for a while
}

func newWorld(t *testing.T, auth *v1alpha2.AuthSpec) *world {
	t.Helper()
	w := &world{t: t, clock: testingclock.NewFakeClock(noon), recorder: events.NewFakeRecorder(1000)}
	w.etcd = etcdfake.New(w.clock)
	w.etcd.Inject(func(c etcdfake.Call) etcdfake.Fault {
		if w.inReconcile {
			w.calls.Add(1)
		}
		if !c.Changes || !w.inReconcile {
			return etcdfake.Fault{}
		}
		if w.writes.Add("etcd " + c.Method) {
			return etcdfake.Fault{Err: fmt.Errorf("%w: %s was cut off", etcd.ErrAmbiguous, c.Method), Done: w.writes.TakesEffect}
		}
		return etcdfake.Fault{}
	})
	w.store = kubetest.NewClientBuilder().WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}).Build()
	observer := &observe.Observer{
		Cached: w.store, APIReader: w.store, Dialer: w.etcd.Dialer(), ClientURL: observe.ClientURL, Now: w.clock.Now,
	}
	w.Reconciler = &Reconciler{
		Client: w.writes.Client(w.store), APIReader: w.store, Observer: observer, Dialer: observer.Dialer, Recorder: w.recorder, Now: w.clock.Now,
		Random: rand.Reader,
	}
	w.createCluster(auth)
	return w
}

func peerURL(name string) string   { return "http://" + name + ".demo.ns.svc:2380" }
func clientURL(name string) string { return "https://" + name + ".demo.ns.svc:2379" }

func (w *world) createCluster(auth *v1alpha2.AuthSpec) {
	w.t.Helper()
	var ids []uint64
	for _, name := range initialMembers {
		ids = append(ids, etcd.InitialMemberID("token", peerURL(name)))
		w.start(name)
	}
	cluster := &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, UID: "u1", CreationTimestamp: metav1.NewTime(noon),
		Spec: v1alpha2.EtcdClusterSpec{Auth: auth, TLS: &v1alpha2.EtcdClusterTLS{
			Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone}},
		}},
		Status: v1alpha2.EtcdClusterStatus{
			ClusterID: observe.FormatID(etcdfake.ClusterID(ids...)), InitialMembers: initialMembers,
			TLS: &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Bundle: "b1"}},
		},
	}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), cluster))
	for i, name := range initialMembers {
		w.createMember(name, ids[i])
	}
	authority, err := pki.NewCA(pki.CARequest{Cluster: demo.Name, Generation: 1, Now: noon, Random: rand.Reader})
	kubetest.Must(w.t, err)
	kubetest.Must(w.t, w.store.Create(w.t.Context(), resource.TrustConfigMap(cluster, identity.ClientPlane, "b1",
		string(pki.NewBundle(authority.Certificate()).PEM()))))
}

func (w *world) start(name string) {
	w.t.Helper()
	var pairs []string
	for _, f := range initialMembers {
		pairs = append(pairs, f+"="+peerURL(f))
	}
	_, err := w.etcd.Start(etcdfake.Args{
		Name: name, PeerURL: peerURL(name), ClientURL: clientURL(name), InitialCluster: strings.Join(pairs, ","), Token: "token",
		Volume: name, Version: "3.6.16",
	})
	kubetest.Must(w.t, err)
}

func (w *world) createMember(name string, id uint64) {
	w.t.Helper()
	member, pvc, pod := kubetest.RunningVoter(w.cluster(), name, observe.FormatID(id), peerURL(name))
	member.Spec.ClusterToken = "token"
	member.Spec.TLS = &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{Name: name + "-server-tls"}}
	pod.Spec = corev1.PodSpec{NodeName: "n", Volumes: certificates()}
	kubetest.MustCreate(w.t, w.store, member, pvc, pod)
}

// certificates returns the volumes of a member's Pod that serves clients over TLS.
func certificates() []corev1.Volume {
	return []corev1.Volume{{Name: "client-tls", Projected: &corev1.ProjectedVolumeSource{}}}
}

func (w *world) cluster() *v1alpha2.EtcdCluster {
	w.t.Helper()
	return kubetest.MustGet[v1alpha2.EtcdCluster](w.t, w.store, demo)
}

// changeSpec changes the spec of the EtcdCluster and raises its generation.
func (w *world) changeSpec(change func(*v1alpha2.EtcdClusterSpec)) {
	w.t.Helper()
	c := w.cluster()
	change(&c.Spec)
	c.Generation++
	kubetest.Must(w.t, w.store.Update(w.t.Context(), c))
}

// putSecret creates or replaces a Secret with a password, as a user would. An empty password deletes the Secret.
func (w *world) putSecret(name, password string) {
	w.t.Helper()
	s := &corev1.Secret{Namespace: demo.Namespace, Name: name}
	kubetest.Must(w.t, client.IgnoreNotFound(w.store.Delete(w.t.Context(), s)))
	if s.Data = map[string][]byte{"password": []byte(password)}; password != "" {
		w.secrets++
		s.UID, s.ResourceVersion = types.UID(fmt.Sprint("secret-", w.secrets)), ""
		kubetest.Must(w.t, w.store.Create(w.t.Context(), s))
	}
}

// secret returns the operator's own Secret, nil if it does not exist.
func (w *world) secret() *corev1.Secret {
	w.t.Helper()
	s, err := w.readSecret(w.t.Context(), demo.Namespace, "demo-operator-root")
	kubetest.Must(w.t, err)
	return s
}

func (w *world) pass() (reconcile.Result, error) {
	w.inReconcile = true
	defer func() { w.inReconcile = false }()
	return w.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: demo})
}

// settle runs passes until the operator has nothing more to write, and observes the members after each reconcile.
func (w *world) settle() {
	w.t.Helper()
	result := w.writes.Settle(w.t, 200, func() (reconcile.Result, error) {
		defer w.mustNotLoseMembers()
		return w.pass()
	})
	if result.RequeueAfter > 0 && result.RequeueAfter < time.Second {
		w.t.Fatalf("nothing was written, but the next reconcile is in %s", result.RequeueAfter)
	}
}

// advance steps the clock by a minute and settles.
func (w *world) advance() {
	w.t.Helper()
	w.clock.Step(time.Minute)
	w.settle()
}

// observe returns the cluster as every controller sees it.
func (w *world) observe() model.Cluster {
	w.t.Helper()
	state, seen, err := w.Observer.Observe(w.t.Context(), demo)
	kubetest.Must(w.t, err)
	state.Close()
	return seen
}

// mustNotLoseMembers checks that no member counts as lost or unreachable, whatever happens to passwords.
func (w *world) mustNotLoseMembers() {
	w.t.Helper()
	for _, m := range w.observe().Members {
		if m.AccessDenied() && !w.mayBeDenied {
			w.t.Fatalf("after %v: %s rejects the operator", w.writes.Log[max(0, len(w.writes.Log)-3):], m.Name)
		}
		if m.Lost || m.ReplacementCondition != "" || m.DataUnusable() || !m.Healthy() && !m.AccessDenied() {
			w.t.Fatalf("after %v: %+v", w.writes.Log[max(0, len(w.writes.Log)-3):], m)
		}
	}
}

// mustHaveAccess checks that every member accepts the operator and is healthy.
func (w *world) mustHaveAccess() {
	w.t.Helper()
	if seen := w.observe(); !seen.IsWhole() {
		w.t.Fatalf("members are %+v", seen.Members)
	}
}

// expectReady checks the reason and message of AuthReady. The condition is True only for AsDesired.
func (w *world) expectReady(reason string, saying ...string) {
	w.t.Helper()
	isReady := reason == v1alpha2.ReasonAsDesired || reason == v1alpha2.ReasonAccessKept
	kubetest.ExpectCondition(w.t, w.cluster().Status.Conditions, v1alpha2.ConditionAuthReady, isReady, reason, saying...)
}

// dialAs returns a client of member demo-a. With an empty user, it does not log in.
func (w *world) dialAs(user, password string) etcd.Client {
	w.t.Helper()
	c, err := w.etcd.Dialer().Dial(etcd.Target{Endpoint: clientURL("demo-a"), Username: user, Password: etcd.NewSecret(password)})
	kubetest.Must(w.t, err)
	return c
}

func (w *world) expectLogin(user, password string, want error) {
	w.t.Helper()
	if err := w.dialAs(user, password).LogIn(w.t.Context()); !errors.Is(err, want) {
		w.t.Errorf("%s logs in: got %v, want %v", user, err, want)
	}
}

// enableAuth creates root with this password and enables authentication directly in etcd, without the operator.
func (w *world) enableAuth(password string) {
	w.t.Helper()
	others, ctx := w.dialAs("", ""), w.t.Context()
	kubetest.Must(w.t, errors.Join(others.AddUser(ctx, "root", etcd.NewSecret(password)), others.AddRole(ctx, "root"),
		others.GrantRole(ctx, "root", "root"), others.EnableAuth(ctx)))
}

// mustNotLeak checks that the passwords appear neither in the EtcdCluster nor in Events.
func (w *world) mustNotLeak(passwords ...string) {
	w.t.Helper()
	texts := append(kubetest.TakeEvents(w.recorder), fmt.Sprintf("%+v", w.cluster()))
	for _, text := range texts {
		if i := slices.IndexFunc(passwords, func(p string) bool { return strings.Contains(text, p) }); i >= 0 {
			w.t.Errorf("%s is in %s", passwords[i], text)
		}
	}
}
