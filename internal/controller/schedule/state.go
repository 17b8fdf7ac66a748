package schedule

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

// scheduleState is what one reconcile has read: a schedule, its snapshots by name, and its cluster. plan is the planner's input.
type scheduleState struct {
	schedule  *v1alpha2.EtcdSnapshotSchedule
	snapshots map[string]*v1alpha2.EtcdSnapshot
	cluster   *v1alpha2.EtcdCluster // nil if it does not exist
	reader    task.Reader           // the keys and the etcd version that a restore would have now
	plan      backup.Schedule

	hasDefaultRetention bool // plan.Retention is not from the spec
}

func (r *Reconciler) readState(ctx context.Context, from client.Reader, key types.NamespacedName, now time.Time) (*scheduleState, error) {
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	if err := from.Get(ctx, key, schedule); err != nil {
		return nil, err
	}
	s, err := r.readRelated(ctx, from, schedule, now)
	if err != nil {
		return nil, err
	}
	r.checkStore(ctx, s)
	return s, nil
}

// readRelated reads the cluster and the snapshots of a schedule.
func (r *Reconciler) readRelated(
	ctx context.Context, from client.Reader, schedule *v1alpha2.EtcdSnapshotSchedule, now time.Time,
) (*scheduleState, error) {
	s := &scheduleState{schedule: schedule, snapshots: map[string]*v1alpha2.EtcdSnapshot{}, plan: specSchedule(schedule)}
	s.plan.Now = now
	if err := s.readCluster(ctx, from); err != nil {
		return nil, err
	}
	r.readCapabilities(ctx, s)
	if err := s.readSnapshots(ctx, from); err != nil {
		return nil, err
	}
	s.applyDefaultRetention()
	return s, nil
}

func (s *scheduleState) applyDefaultRetention() {
	_, operatorProvides := task.DestinationOf(s.schedule)
	s.hasDefaultRetention = s.plan.HasDefaultRetention(backup.RetentionDefault{
		Possible: operatorProvides && s.schedule.Spec.Retention == nil,
		IsNew:    identity.IsNewSchedule(s.schedule),
		Recorded: s.schedule.Status.DefaultKeepLast > 0,
	})
	if s.hasDefaultRetention {
		s.plan.Retention.KeepLast = backup.DefaultKeepLast
	}
}

// specSchedule converts an EtcdSnapshotSchedule into the input of the planner, still without its cluster and its snapshots.
func specSchedule(schedule *v1alpha2.EtcdSnapshotSchedule) backup.Schedule {
	spec := &schedule.Spec
	p := backup.Schedule{
		SnapshotTimeout: time.Hour, // the default in the CRD
		Created:         schedule.CreationTimestamp.Time,
		LastRecorded:    timeOf(schedule.Status.LastScheduleTime),
		Suspended:       spec.Suspend,
		PrefixConflict:  identity.PrefixConflictMessage(schedule),
		Overlap:         backup.Overlap(spec.ConcurrencyPolicy),
		Deleting:        !schedule.DeletionTimestamp.IsZero(),
		HasFinalizer:    controllerutil.ContainsFinalizer(schedule, v1alpha2.FinalizerSchedule),
		Cascades:        spec.DeletionPolicy == v1alpha2.SnapshotDelete,
		Continuous:      spec.Continuous != nil,
		InBucket:        task.InBucket(spec.Destination),
		HasArchive:      schedule.Status.Continuous != nil,
	}
	next, err := timetable.Parse(spec.Schedule, spec.TimeZone, p.Created)
	p.Next = next
	if err != nil {
		p.Problem = err.Error()
	}
	if spec.StartingDeadlineSeconds != nil {
		p.Deadline = time.Duration(*spec.StartingDeadlineSeconds) * time.Second
	}
	if spec.ActiveDeadlineSeconds != nil {
		p.SnapshotTimeout = time.Duration(*spec.ActiveDeadlineSeconds) * time.Second
	}
	if keep := spec.Retention; keep != nil {
		if keep.KeepLast != nil {
			p.Retention.KeepLast = int(*keep.KeepLast)
		}
		if keep.KeepFor != nil {
			p.Retention.KeepFor = keep.KeepFor.Duration
		}
	}
	p.VerificationPeriod = task.VerificationPeriod(schedule)
	return p
}

func (s *scheduleState) readCluster(ctx context.Context, from client.Reader) error {
	cluster := &v1alpha2.EtcdCluster{}
	name := s.schedule.Spec.ClusterRef.Name
	err := from.Get(ctx, types.NamespacedName{Namespace: s.schedule.Namespace, Name: name}, cluster)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get EtcdCluster %s: %w", name, err)
	}
	s.plan.ClusterMissing = apierrors.IsNotFound(err) || !cluster.DeletionTimestamp.IsZero()
	s.plan.ClusterPaused = !s.plan.ClusterMissing && cluster.Spec.Replicas != nil && *cluster.Spec.Replicas == 0
	s.plan.Disabled = intent.IsDisabled(cluster)
	s.plan.ClusterID = cluster.Status.ClusterID
	s.plan.ClusterStandby = !s.plan.ClusterMissing && intent.IsStandby(cluster)
	if !s.plan.ClusterMissing {
		s.cluster = cluster
		s.plan.ClusterHasData = hasData(cluster)
	}
	return nil
}

// hasData reports whether a cluster has had a key, and can send a snapshot.
func hasData(c *v1alpha2.EtcdCluster) bool {
	return c.Status.ClusterID != "" && c.Status.HighestRevision > backup.EmptyRevision && hasQuorum(c) && !intent.IsJoining(c)
}

func hasQuorum(c *v1alpha2.EtcdCluster) bool {
	available := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAvailable)
	return available != nil && (available.Status == metav1.ConditionTrue || available.Reason == v1alpha2.ReasonNoSpaceAlarm)
}

// readSnapshots reads the snapshots that have the schedule's label and are of its cluster. It marks those as needed that a cluster in
// the namespace is being restored from, so that they are not deleted.
func (s *scheduleState) readSnapshots(ctx context.Context, from client.Reader) error {
	var snapshots v1alpha2.EtcdSnapshotList
	within := client.InNamespace(s.schedule.Namespace)
	if err := from.List(ctx, &snapshots, within, client.MatchingLabels{v1alpha2.LabelSchedule: s.schedule.Name}); err != nil {
		return fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	var clusters v1alpha2.EtcdClusterList
	if err := from.List(ctx, &clusters, within, prerequisite.RestoreCandidates()); err != nil {
		return fmt.Errorf("list EtcdClusters: %w", err)
	}
	markOf, err := s.readMarks(ctx, from)
	if err != nil {
		return err
	}
	destination, _ := task.DestinationOf(s.schedule)
	for i := range snapshots.Items {
		snapshot := &snapshots.Items[i]
		if snapshot.Spec.ClusterRef != s.schedule.Spec.ClusterRef {
			continue
		}
		s.snapshots[snapshot.Name] = snapshot
		planned := planSnapshot(snapshot)
		planned.InStore = task.SameLocation(snapshot.Spec.Destination, destination)
		planned.Base = prerequisite.IsBaseAt(snapshot, s.schedule.Spec.Destination)
		planned.OfCluster = s.cluster != nil && intent.IsAncestor(s.cluster, snapshot)
		planned.Mark = markOf(snapshot)
		s.checkRestorable(snapshot, &planned)
		planned.UsedByRestore = slices.ContainsFunc(clusters.Items, func(c v1alpha2.EtcdCluster) bool {
			return prerequisite.RestoresFrom(&c, snapshot)
		})
		s.plan.Snapshots = append(s.plan.Snapshots, planned)
	}
	return nil
}

// readMarks returns a function that judges a snapshot now. The mark of one that has just completed may not be recorded yet.
func (s *scheduleState) readMarks(ctx context.Context, from client.Reader) (func(*v1alpha2.EtcdSnapshot) copies.Mark, error) {
	if s.cluster == nil {
		return func(o *v1alpha2.EtcdSnapshot) copies.Mark { return inventory.RecordedMark(o) }, nil
	}
	marks, err := prerequisite.ReadMarks(ctx, from, s.cluster)
	return func(o *v1alpha2.EtcdSnapshot) copies.Mark { return marks.OfSnapshot(s.cluster, o) }, err
}

// checkStore checks that the Secrets or the PVC of the destination exist. The operator does not watch these objects, so it reads
// them only after a change of the spec, and while the schedule or one of its snapshots reports something as missing. A missing cluster
// counts too, because the operator creates a PVC for snapshots only once the cluster exists.
func (r *Reconciler) checkStore(ctx context.Context, s *scheduleState) {
	needsCheck := s.schedule.Status.ObservedGeneration != s.schedule.Generation || isStoreMissing(s.schedule.Status.Conditions)
	for _, snapshot := range s.snapshots {
		needsCheck = needsCheck || isStoreMissing(snapshot.Status.Conditions)
	}
	destination, operatorProvides := task.DestinationOf(s.schedule)
	if destination.PVC != nil {
		pvc := r.checkPVC(ctx, s, needsCheck)
		needsCheck = needsCheck || pvc.isMissing
		s.plan.StoreCreated = pvc.created
	}
	if !needsCheck {
		return
	}
	s.plan.Obstacle = prerequisite.MissingFor(ctx, r.APIReader, s.schedule.Namespace, destination)
	if operatorProvides && s.plan.Obstacle.Reason == v1alpha2.ReasonClaimMissing { // a PVC that has lost its volume has this reason too
		exists, err := prerequisite.Exists(ctx, r.APIReader, &corev1.PersistentVolumeClaim{}, s.schedule.Namespace, destination.PVC.ClaimName)
		s.plan.LacksPVC = err == nil && !exists
	}
}

// isStoreMissing reports whether the condition Ready has a reason for which checkStore has to look at the destination again.
func isStoreMissing(conditions []metav1.Condition) bool {
	ready := meta.FindStatusCondition(conditions, v1alpha2.ConditionReady)
	return ready != nil && slices.Contains(
		[]string{v1alpha2.ReasonSecretMissing, v1alpha2.ReasonClaimMissing, v1alpha2.ReasonStoreUnreadable, reasons.SnapshotRefused,
			v1alpha2.ReasonClusterMissing}, ready.Reason)
}

// planSnapshot converts an EtcdSnapshot into the input of the planner.
func planSnapshot(snapshot *v1alpha2.EtcdSnapshot) backup.ScheduledSnapshot {
	due, _ := time.Parse(time.RFC3339, snapshot.Annotations[v1alpha2.AnnotationScheduledAt]) // zero if the annotation is invalid
	isFirst := snapshot.Annotations[v1alpha2.AnnotationFirstSnapshot] == "true"
	planned := backup.ScheduledSnapshot{
		Name:        snapshot.Name,
		Due:         due,
		First:       isFirst,
		Unscheduled: isFirst || snapshot.Annotations[v1alpha2.AnnotationExtraBase] == "true",
		Created:     snapshot.CreationTimestamp.Time,
		Complete:    snapshot.Status.Phase == v1alpha2.SnapshotComplete,
		Failed:      snapshot.Status.Phase == v1alpha2.SnapshotFailed,
		EndedAt:     timeOf(snapshot.Status.CompletedAt),
		DeletesData: snapshot.Spec.DeletionPolicy == v1alpha2.SnapshotDelete &&
			controllerutil.ContainsFinalizer(snapshot, v1alpha2.FinalizerSnapshot),
		DeletingSince:    timeOf(snapshot.DeletionTimestamp),
		DefaultRetention: snapshot.Annotations[v1alpha2.AnnotationDefaultRetention] == "true",
	}
	_, planned.Copied = identity.OriginOf(snapshot)
	unavailable := inventory.Unavailable(snapshot)
	planned.Unavailable = backup.Unavailable{
		Reason: unavailable.Reason, Message: unavailable.Message, Since: unavailable.LastTransitionTime.Time,
	}
	if ready := meta.FindStatusCondition(snapshot.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
		planned.Message = ready.Message
	}
	if store, err := json.Marshal(snapshot.Spec.Destination); err == nil {
		planned.Store = string(store)
	}
	if artifact := snapshot.Status.Artifact; artifact != nil {
		planned.ClusterID = artifact.ClusterID
		planned.Revision = artifact.Revision
	}
	switch {
	case meta.IsStatusConditionTrue(snapshot.Status.Conditions, v1alpha2.ConditionVerified):
		planned.Finding = backup.VerificationPassed
	case meta.IsStatusConditionFalse(snapshot.Status.Conditions, v1alpha2.ConditionVerified):
		planned.Finding = backup.VerificationFailed
	}
	// A verification of a complete snapshot is pending if the last one has no outcome yet, or if the annotation requests a new one.
	request := snapshot.Annotations[v1alpha2.AnnotationVerify]
	if last := snapshot.Status.Verification; last != nil {
		planned.Verification = backup.Verification{
			StartedAt: timeOf(last.StartedAt), Outcome: backup.VerificationOutcome(last.Outcome), Message: last.Message,
		}
		planned.Proof = readProof(last.Proof)
		hasNewRequest := request != "" && request != last.Request
		planned.Verification.Pending = last.Outcome == "" || hasNewRequest
	} else {
		planned.Verification.Pending = request != ""
	}
	planned.Verification.Pending = planned.Verification.Pending && planned.Complete
	return planned
}

// timeOf returns the zero time for nil.
func timeOf(t *metav1.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.Time
}
