package backuplife

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archiver"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// process is a running archiver.
type process struct {
	*archiver.Archiver
	bucket *connection
	orders atomic.Pointer[task.Orders]
	stop   context.CancelFunc
}

// startArchiver runs an archiver on a node. skew is how far the clock of that node is ahead.
func (w *world) startArchiver(t task.Task, orders task.Orders, skew time.Duration) *process {
	source, now := w.timeline(t.ClusterID), func() time.Time { return time.Now().Add(skew) }
	p := &process{bucket: w.stores.connect(t.Location)}
	p.orders.Store(&orders)
	p.Archiver = &archiver.Archiver{
		Timeline: archive.TimelineOf(*t.Archive, t.ClusterID, now()), Limits: archiver.DefaultLimits(), Scratch: w.t.TempDir(),
		Clock: now, Log: logr.Discard(),
		Open:       func() (archive.Archive, error) { return archive.Archive{Folder: p.bucket}, nil },
		ReadOrders: func() (task.Orders, error) { return *p.orders.Load(), nil },
		Connect: func(ctx context.Context, at task.Endpoint) (archiver.Member, error) {
			_, err := source.Revision(ctx)
			return archiver.Member{Endpoint: at, Feed: source, Status: etcd.Status{MemberID: 1}}, err
		},
		Download: func(_ context.Context, _ archiver.Member, file string) error { return source.save(file) },
		Explain:  func(err error) (task.Reason, string) { return task.StoreUnreachable, err.Error() },
	}
	ctx, stop := context.WithCancel(w.ctx)
	p.stop = stop
	w.running.Go(func() { _ = p.Run(ctx) })
	return p
}

func (w *world) ask(_ context.Context, address string) (*task.ArchiverState, error) {
	ip, _, _ := net.SplitHostPort(address)
	found, _ := w.addresses.Load(ip)
	if p, exists := found.(*process); exists {
		return new(p.State()), nil
	}
	return nil, errors.New("connection refused")
}

func (w *world) pods() []corev1.Pod {
	var all corev1.PodList
	w.must(w.kube.List(w.ctx, &all))
	return all.Items
}

func (w *world) playKubelet() {
	left := w.archivers
	w.archivers = map[string]*process{}
	for _, pod := range w.pods() {
		switch p := left[pod.Name]; {
		case p != nil:
			p.orders.Store(new(resource.OrdersOf(&pod)))
			w.archivers[pod.Name] = p
			delete(left, pod.Name)
		case len(pod.Status.ContainerStatuses) == 0:
			w.startPod(&pod)
		}
	}
	for _, p := range left {
		p.stop()
	}
}

func (w *world) startPod(pod *corev1.Pod) {
	var t task.Task
	command := pod.Spec.Containers[0].Command
	w.must(json.Unmarshal([]byte(strings.TrimPrefix(command[len(command)-1], "--task=")), &t))
	agent := corev1.ContainerStatus{Name: resource.AgentContainer}
	if resource.IsArchiver(pod) {
		agent.State.Running = &corev1.ContainerStateRunning{}
		pod.Status.PodIP = fmt.Sprintf("2001:db8::%x", w.nextNumber())
		w.archivers[pod.Name] = w.startArchiver(t, resource.OrdersOf(pod), w.skew)
		w.addresses.Store(pod.Status.PodIP, w.archivers[pod.Name])
	} else {
		agent.State.Terminated = &corev1.ContainerStateTerminated{}
		pruned, err := archive.Archive{Folder: w.stores.connect(t.Location)}.PruneFor(w.ctx, *t.Archive)
		w.expiredAt = time.Now()
		w.note("the pruner deletes %d segments for %+v: %v", pruned.Segments, *t.Archive, err)
		if err != nil {
			agent.State.Terminated.ExitCode = 1
		}
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{agent}
	w.setStatus(pod)
}

func (w *world) snapshots() []v1alpha2.EtcdSnapshot {
	var all v1alpha2.EtcdSnapshotList
	w.must(w.kube.List(w.ctx, &all))
	return all.Items
}

// playJobs does the work of the snapshot controller and its Jobs. The next call repeats each step that fails.
func (w *world) playJobs() {
	for _, s := range w.snapshots() {
		request := s.Annotations[v1alpha2.AnnotationVerify]
		switch {
		case s.DeletionTimestamp != nil:
			w.deleteStored(&s)
		case s.Status.Phase == "":
			w.save(&s)
		case request != "" && (s.Status.Verification == nil || s.Status.Verification.Request != request):
			s.Status.Verification = &v1alpha2.SnapshotVerification{
				Request: request, Outcome: v1alpha2.VerificationVerified, StartedAt: new(metav1.Now()),
			}
			meta.SetStatusCondition(&s.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionTrue})
			w.setStatus(&s)
		}
	}
}

func storedName(s *v1alpha2.EtcdSnapshot) string { return path.Base(task.KeyOf(task.LocationOf(s))) }

func (w *world) deleteStored(s *v1alpha2.EtcdSnapshot) {
	at := s.Spec.Destination
	at.EncryptionSecretRef = nil
	if prerequisite.MissingFor(w.ctx, w.kube, namespace, at).Reason != "" || w.stores.connect(at).Delete(w.ctx, storedName(s)) != nil {
		return
	}
	w.note("%s is deleted", s.Name)
	w.expiredAt = time.Now()
	s.Finalizers = nil
	w.must(w.kube.Update(w.ctx, s))
}

func (w *world) save(s *v1alpha2.EtcdSnapshot) {
	at := s.Spec.Destination
	missing := prerequisite.MissingFor(w.ctx, w.kube, namespace, at).Reason
	if missing != "" && meta.SetStatusCondition(&s.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionReady, Reason: missing}) {
		w.setStatus(s)
	}
	if missing != "" || w.present.isCutOff {
		return
	}
	cluster, key := w.cluster(), must(prerequisite.PublicKey(w.ctx, w.kube, namespace, at))
	var settings *task.ArchiveSettings
	if schedule := w.schedule().Spec; intent.IsBaseSnapshot(s) || schedule.Continuous != nil && !schedule.Suspend {
		settings = resource.BaseSnapshotSettings(cluster)
	}
	w.present.change(func() { w.present.model.SetVersion(cluster.Status.Version) })
	artifact, err := w.storeSnapshot(w.present, w.stores.connect(at), storedName(s), key, settings)
	if err != nil {
		return
	}
	w.note("%s is saved at revision %d", s.Name, artifact.Revision)
	s.Status.Phase, s.Status.CompletedAt, s.Status.Artifact = v1alpha2.SnapshotComplete, new(metav1.Now()), &artifact
	s.Status.Conditions, s.Status.PrefixKeys = nil, []string{artifact.EncryptedFor}
	w.setStatus(s)
	switch {
	case s.Labels[v1alpha2.LabelSchedule] == "", s.Annotations[v1alpha2.AnnotationExtraBase] != "":
	case intent.IsBaseSnapshot(s):
		w.windowStarts = append(w.windowStarts, time.Now())
	default: // it counts for keepLast, but no window begins with it
		w.windowStarts = append(w.windowStarts, forever)
	}
}

func (w *world) storeSnapshot(
	of *timeline, in *connection, name string, key encryption.PublicKey, settings *task.ArchiveSettings,
) (v1alpha2.SnapshotArtifact, error) {
	if err := in.refusal(); err != nil {
		return v1alpha2.SnapshotArtifact{}, err
	}
	of.mu.Lock()
	defer of.mu.Unlock()
	of.model.Key, of.model.Now = key, time.Now()
	file := of.model.File()
	record, data := of.model.Pack(file, name)
	w.must(os.Remove(file))
	if err := in.Memory.Put(w.ctx, name, data); !errors.Is(err, store.ErrExists) {
		w.must(err)
	}
	if settings != nil {
		to := archive.Archive{Folder: in.Memory}
		w.must(errors.Join(to.PutTimeline(w.ctx, archive.TimelineOf(*settings, of.id, time.Now())), to.PutBase(w.ctx, record)))
	}
	return record.Artifact, nil
}
