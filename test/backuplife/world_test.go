package backuplife

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/schedule"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	namespace = "ns"
	tick      = 2 * time.Second
)

// demo is the name of the cluster and of its schedule.
var demo = types.NamespacedName{Namespace: namespace, Name: "demo"}

// world is a cluster with an encrypted continuous backup. It exists only inside synctest.Test.
type world struct {
	t       *testing.T
	ctx     context.Context //nolint:containedctx // it ends with the world
	random  *rand.Rand
	running sync.WaitGroup
	number  int

	kube         client.Client
	stores       stores
	timelines    []*timeline
	present      *timeline
	ticksToWrite int         // on average
	expiredAt    time.Time   // when the operator last deleted something from the store
	windowStarts []time.Time // one for each scheduled snapshot

	standby   *standby            // nil if there is none
	archivers map[string]*process // by Pod
	addresses sync.Map
	skew      time.Duration // of the node that gets new archivers

	controllers  []reconcile.Reconciler
	dueAt        []time.Time
	hasNews      atomic.Bool
	stopOperator context.CancelFunc
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (w *world) must(err error) {
	w.t.Helper()
	kubetest.Must(w.t, err)
}

func (w *world) note(format string, args ...any) {
	w.t.Helper()
	w.t.Log(time.Now().UTC().Format("15:04:05 ") + fmt.Sprintf(format, args...))
}

func (w *world) nextNumber() int {
	w.number++
	return w.number
}

func newWorld(t *testing.T, seed int, every string, retention v1alpha2.SnapshotRetention) *world {
	ctx, end := context.WithCancel(log.IntoContext(t.Context(), logr.Discard()))
	w := &world{t: t, ctx: ctx, random: rand.New(rand.NewPCG(uint64(seed), 0)), ticksToWrite: 30}
	t.TempDir() // before the next cleanup is registered, so that the archivers end before their files go
	t.Cleanup(func() {
		end()
		w.running.Wait()
	})
	w.stores.isLocked, w.stores.buckets = seed%4 == 0, map[string]*storetest.Memory{}
	fake := kubetest.NewClientBuilder().
		WithStatusSubresource(&v1alpha2.EtcdSnapshotSchedule{}, &v1alpha2.EtcdSnapshot{}, &v1alpha2.EtcdCluster{}).Build()
	w.kube = kubetest.Intercept(fake, w.serve)
	w.createCluster("3.6.16", nil)
	w.createSchedule(v1alpha2.EtcdSnapshotScheduleSpec{
		ClusterRef: corev1.LocalObjectReference{Name: demo.Name}, Schedule: "@every " + every, Retention: &retention,
		ConcurrencyPolicy: v1alpha2.ConcurrencyForbid, Continuous: &v1alpha2.ContinuousBackup{},
		Destination: v1alpha2.SnapshotLocation{
			S3:                  &v1alpha2.S3Location{Endpoint: "https://a.test", Bucket: "etcd", Key: "demo", CredentialsSecretRef: w.newLogin()},
			EncryptionSecretRef: w.newSecret(map[string][]byte{task.KeysFile: []byte(newKey())}),
		},
	})
	w.startOperator()
	return w
}

func newKey() string {
	return must(age.GenerateX25519Identity()).String() + "\n" //nolint:staticcheck // a classic key is much faster
}

// serve does what the API server adds. Each write causes a reconcile, except to a Secret: the operator does not watch those.
func (w *world) serve(r kubetest.Request, send func() error) error {
	if o, _ := r.Object.(client.Object); r.Verb == kubetest.Create {
		o.SetCreationTimestamp(metav1.Now())
		o.SetUID(types.UID(fmt.Sprint("uid-", w.nextNumber())))
	}
	if _, isSecret := r.Object.(*corev1.Secret); r.IsWrite && !isSecret {
		w.hasNews.Store(true)
	}
	return send()
}

func (w *world) setStatus(o client.Object) {
	w.t.Helper()
	w.must(w.kube.Status().Update(w.ctx, o))
	w.hasNews.Store(true)
}

func (w *world) newSecret(data map[string][]byte) *corev1.LocalObjectReference {
	name := fmt.Sprint("secret-", w.nextNumber())
	w.must(w.kube.Create(w.ctx, &corev1.Secret{Namespace: namespace, Name: name, Data: data}))
	return &corev1.LocalObjectReference{Name: name}
}

func (w *world) newLogin() *corev1.LocalObjectReference {
	secret := w.newSecret(map[string][]byte{task.S3AccessKey: []byte("name"), task.S3SecretKey: []byte("password")})
	w.stores.accepted.Store(secret.Name, true)
	return secret
}

func (w *world) createSchedule(spec v1alpha2.EtcdSnapshotScheduleSpec) {
	object := metav1.ObjectMeta{Namespace: namespace, Name: demo.Name, Generation: 1}
	w.must(w.kube.Create(w.ctx, &v1alpha2.EtcdSnapshotSchedule{ObjectMeta: object, Spec: spec}))
}

func (w *world) schedule() *v1alpha2.EtcdSnapshotSchedule {
	s := &v1alpha2.EtcdSnapshotSchedule{}
	w.must(w.kube.Get(w.ctx, demo, s))
	return s
}

func (w *world) editSchedule(edit func(*v1alpha2.EtcdSnapshotScheduleSpec)) {
	s := w.schedule()
	edit(&s.Spec)
	s.Generation++
	w.must(w.kube.Update(w.ctx, s))
}

func (w *world) cluster() *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	w.must(w.kube.Get(w.ctx, demo, c))
	return c
}

func (w *world) createCluster(version string, from *archive.Point) {
	c := &v1alpha2.EtcdCluster{Namespace: namespace, Name: demo.Name}
	c.Spec.Version = version
	w.must(w.kube.Create(w.ctx, c))
	m := &v1alpha2.EtcdMember{Namespace: namespace, Name: string(c.UID)}
	m.Labels = map[string]string{v1alpha2.LabelCluster: c.Name, v1alpha2.LabelClusterUID: string(c.UID)}
	m.Spec.ClusterName, m.Spec.PeerURL, m.Status.IsVoter = c.Name, identity.PeerURL(m.Name, c.Name, namespace, false), true
	w.must(w.kube.Create(w.ctx, m))
	w.form(c, from)
}

// form gives the cluster a new timeline. from is the point that it was restored from, or nil.
func (w *world) form(c *v1alpha2.EtcdCluster, from *archive.Point) {
	w.present = w.addTimeline(string(c.UID))
	c.Status = v1alpha2.EtcdClusterStatus{
		ClusterID: w.present.id, Version: c.Spec.Version, Conditions: []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: "True"}},
	}
	if from != nil {
		w.present.parent, w.present.from, c.Status.RestoredFrom = w.timeline(from.Timeline), from.Revision, new(from.API())
		for _, p := range archive.Ancestors(must(w.reader().Timelines(w.ctx)), from.Timeline) {
			c.Status.Ancestors = append(c.Status.Ancestors, p.API())
		}
	}
	w.note("timeline %s of %s begins from %v", w.present.id, c.UID, from)
	w.setStatus(c)
}

func (w *world) addTimeline(uid string) *timeline {
	w.timelines = append(w.timelines, newTimeline(w.t, len(w.timelines)+1, uid))
	return w.timelines[len(w.timelines)-1]
}

func (w *world) timeline(id string) *timeline {
	return w.timelines[slices.IndexFunc(w.timelines, func(l *timeline) bool { return l.id == id })]
}

// newsQueue notes that an archiver has given a new answer.
type newsQueue struct {
	workqueue.TypedRateLimitingInterface[reconcile.Request]
	hasNews *atomic.Bool
}

func (q newsQueue) Add(reconcile.Request) { q.hasNews.Store(true) }

// startOperator starts an operator that remembers nothing.
func (w *world) startOperator() {
	if w.stopOperator != nil {
		w.stopOperator()
	}
	ctx, stop := context.WithCancel(w.ctx)
	monitor := &schedule.Monitor{Clock: clock.RealClock{}, Query: w.ask}
	w.must(monitor.Start(ctx, newsQueue{hasNews: &w.hasNews}))
	r := &schedule.Reconciler{
		Client: w.kube, APIReader: w.kube, Names: w.kube, Recorder: &events.FakeRecorder{},
		Metrics: metrics.New(prometheus.NewRegistry()), Now: time.Now,
	}
	w.controllers = []reconcile.Reconciler{r, &schedule.ArchiveReconciler{Reconciler: r, ObserveArchivers: monitor.Observe}}
	w.dueAt, w.stopOperator = make([]time.Time, len(w.controllers)), stop
}

// wait lets time pass. Clients write, and each controller has a reconcile when it has asked for one, or after a change.
func (w *world) wait(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(tick) {
		if !w.present.isCutOff && w.random.IntN(w.ticksToWrite) == 0 {
			w.present.write(w.random.IntN(6))
		}
		for passes := 0; w.pass(); passes++ {
			if passes > 200 {
				w.must(errors.New("the controllers do not come to rest"))
			}
		}
	}
}

// pass reports whether anything has changed.
func (w *world) pass() bool {
	hadNews := w.hasNews.Swap(false)
	for i, controller := range w.controllers {
		if !hadNews && time.Now().Before(w.dueAt[i]) {
			continue
		}
		result, err := controller.Reconcile(w.ctx, reconcile.Request{NamespacedName: demo})
		w.must(err)
		w.dueAt[i] = time.Now().Add(result.RequeueAfter)
		if i == 0 {
			w.playKubelet()
			w.playJobs()
			w.playStandby()
		}
	}
	return w.hasNews.Load()
}
