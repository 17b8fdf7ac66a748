package schedule

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// ArchiveReconciler runs the continuous backup of schedules, one write per reconcile. It writes status.continuous and the condition
// Archiving.
type ArchiveReconciler struct {
	*Reconciler
	// ObserveArchivers returns the last known state of a schedule's archivers, without blocking: see Monitor.
	ObserveArchivers func(types.NamespacedName, []Target) map[string]Observation
	// Agent has the image, the proxy and the choice of user IDs for all Pods.
	Agent resource.AgentIntent

	stores sync.Map // a checkedStore for each schedule
}

// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch;create;patch;delete

// Reconcile takes the next step, which it plans again with the state from the API server. Without a step, it updates the status.
func (r *ArchiveReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, err := r.readArchive(ctx, r.Client, req.NamespacedName)
	if s != nil && backup.NextArchive(s.archive).Step != backup.ArchiveStep(backup.Nothing{}) {
		s, err = r.readArchive(ctx, r.APIReader, req.NamespacedName)
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	if s == nil {
		r.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	d, err := r.advance(ctx, s)
	if err == nil && d.Step == backup.ArchiveStep(backup.Nothing{}) {
		err = r.publish(ctx, s)
	}
	return reconcile.Result{RequeueAfter: max(d.RequeueAfter, progress.CacheDelay)}, client.IgnoreNotFound(err)
}

func (r *ArchiveReconciler) forget(key types.NamespacedName) {
	r.ObserveArchivers(key, nil)
	if _, known := r.stores.LoadAndDelete(key); known {
		r.Metrics.ForgetArchive(key)
	}
}

// advance takes the first step that Kubernetes accepts.
func (r *ArchiveReconciler) advance(ctx context.Context, s *archiveState) (backup.ArchiveDecision, error) {
	d := backup.NextArchive(s.archive)
	if !s.archive.HasArchive && s.archive.Continuous { // write the status first: it tells later reconciles to look for Pods
		return backup.ArchiveDecision{Step: backup.Nothing{}}, nil
	}
	switch err := r.write(ctx, s, d.Step); {
	case helperpod.IsBlocked(err):
		s.archive.RefusedSteps[d.Step] = generatedName.ReplaceAllString(kube.Message(err), "-archiver")
		s.archive.NamespaceTerminating = s.archive.NamespaceTerminating || kube.IsNamespaceTerminating(err)
		return r.advance(ctx, s)
	case err != nil:
		return d, fmt.Errorf("%s: %w", d.Message, err)
	}
	if d.Message != "" {
		log.FromContext(ctx).Info("step succeeded", "step", fmt.Sprintf("%T", d.Step), "detail", d.Message)
	}
	if d.Reason != "" {
		r.Recorder.Eventf(s.schedule, nil, corev1.EventTypeNormal, d.Reason, "Archive", "%s", d.Message)
	}
	return d, nil
}

// generatedName matches the random suffix of a Pod name in a rejection. It would change the status in every reconcile.
var generatedName = regexp.MustCompile(`-archiver-[a-z0-9]{5}\b`)

func (r *ArchiveReconciler) write(ctx context.Context, s *archiveState, step backup.ArchiveStep) error {
	switch step := step.(type) {
	case backup.Nothing:
	case backup.StartArchiver:
		pod := s.desired.DeepCopy()
		s.writeOrders(pod, step.Orders)
		return helperpod.Create(ctx, r.Client, pod)
	case backup.GiveOrders:
		pod := s.pods[step.Pod]
		return r.patch(ctx, pod, func() { s.writeOrders(pod, step.Orders) })
	case backup.DeletePod:
		return helperpod.Delete(ctx, r.Client, s.pods[step.Pod])
	case backup.ForceDeletePod:
		return helperpod.ForceDelete(ctx, r.Client, s.pods[step.Pod])
	case backup.TakeBase:
		base := buildSnapshot(s.schedule, s.plan.Now)
		base.Annotations[v1alpha2.AnnotationExtraBase] = "true"
		return r.Client.Create(ctx, base)
	case backup.ReadVolume:
		return helperpod.Create(ctx, r.Client, resource.FinalRevisionPod(s.schedule, s.cluster, s.members[step.Member], r.Agent))
	case backup.StartPruner:
		return r.startPruner(ctx, s, step)
	}
	return nil
}

// startPruner creates the pruner Pod. If another schedule shares the archive, its retention may be longer. The pruner then keeps all
// segments since the oldest stored snapshot.
func (r *ArchiveReconciler) startPruner(ctx context.Context, s *archiveState, step backup.StartPruner) error {
	var all v1alpha2.EtcdSnapshotScheduleList
	if err := r.APIReader.List(ctx, &all, client.InNamespace(s.schedule.Namespace)); err != nil {
		return fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	var snapshots v1alpha2.EtcdSnapshotList
	if err := r.APIReader.List(ctx, &snapshots, client.InNamespace(s.schedule.Namespace)); err != nil {
		return fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	settings := task.ArchiveSettings{Erase: step.Erase, Timelines: s.knownTimelines(), Avoid: s.unreliableObjects()}
	for i := range snapshots.Items {
		o := &snapshots.Items[i]
		isUnreadable := slices.ContainsFunc(s.plan.Snapshots, func(p backup.ScheduledSnapshot) bool { return p.Name == o.Name && p.Unreadable })
		isManual := !intent.IsBaseSnapshot(o) // users can delete these at any time
		if (isUnreadable || isManual) && prerequisite.IsStoredAt(o, s.schedule.Spec.Destination) {
			settings.Avoid = append(settings.Avoid, storedName(o))
		}
	}
	if !slices.ContainsFunc(all.Items, s.sharesArchiveWith) {
		settings.KeepSince = step.KeepSince
	}
	pod := resource.Pruner(s.schedule, s.cluster, settings, r.Agent)
	resource.SetNotes(pod, resource.ArchiveNotes{Digest: step.For})
	return helperpod.Create(ctx, r.Client, pod)
}

// sharesArchiveWith reports whether another schedule archives the same cluster to the same prefix. It ignores the endpoint, because an
// object store can have several host names. A false match only keeps segments longer.
func (s *archiveState) sharesArchiveWith(other v1alpha2.EtcdSnapshotSchedule) bool {
	return other.Name != s.schedule.Name && other.Status.Continuous != nil && other.Spec.ClusterRef.Name == s.schedule.Spec.ClusterRef.Name &&
		task.URI(task.FolderOf(other.Spec.Destination)) == task.URI(task.FolderOf(s.schedule.Spec.Destination))
}

// knownTimelines returns the cluster IDs that the schedule has archived, or has snapshots of.
func (s *archiveState) knownTimelines() []string {
	ids := []string{s.archive.Recorded.Timeline}
	for _, o := range s.plan.Snapshots {
		ids = append(ids, o.ClusterID)
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" })
}

// unreliableObjects returns the names of the stored snapshots that have failed their verification, may be wrong, or are being deleted.
func (s *archiveState) unreliableObjects() (names []string) {
	for _, o := range s.plan.Snapshots {
		isBeingDeleted := o.Complete && o.DeletesData && !o.DeletingSince.IsZero()
		if o.Finding == backup.VerificationFailed || !o.Mark.IsSound() || isBeingDeleted {
			names = append(names, storedName(s.snapshots[o.Name]))
		}
	}
	slices.Sort(names)
	return names
}

// newestBase returns the stored name of the newest base snapshot of the current timeline, or "".
func (s *archiveState) newestBase() string {
	for _, o := range slices.Backward(s.plan.Completed()) {
		if o.Base && o.ClusterID == s.plan.ClusterID {
			return storedName(s.snapshots[o.Name])
		}
	}
	return ""
}

// writeOrders updates two annotations of an archiver Pod: the orders, which the archiver reads, and the notes, which only the
// operator's controllers read.
func (s *archiveState) writeOrders(pod *corev1.Pod, given backup.Orders) {
	orders, notes := s.desiredOrders(pod), resource.NotesOf(pod)
	if orders.EndAt != 0 && given.EndAt == 0 {
		notes.WithdrawnAt = s.plan.Now
	}
	orders.Sync = given.Sync
	orders.EndAt = given.EndAt
	notes.Synced = given.Synced
	notes.Sealed = given.Sealed
	resource.SetOrders(pod, orders)
	resource.SetNotes(pod, notes)
}

// desiredOrders returns an archiver's orders, updated with the current endpoints, keys, snapshots and spec. An outdated archiver keeps its
// orders: with new endpoints, it might send its password without TLS.
func (s *archiveState) desiredOrders(pod *corev1.Pod) task.Orders {
	orders := resource.OrdersOf(pod)
	if s.isOutdated(pod) {
		return orders
	}
	if s.desired != nil {
		orders.Endpoints = s.endpoints
		orders.PublicKey = cmp.Or(s.publicKey, orders.PublicKey)
	}
	if s.reader.KnowsKeys {
		orders.Reader = s.reader
	}
	orders.Reader.Avoid = s.unreliableObjects()
	orders.Newest = s.newestBase()
	orders.Pruned = s.archive.Recorded.PrunedFor
	if s.cluster != nil && !s.plan.ClusterPaused { // the spec of a paused cluster has 0 replicas
		orders.Spec = intent.ArchivedSpec(s.cluster)
	}
	return orders
}
