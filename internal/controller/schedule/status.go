package schedule

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// updateStatus writes the status, the metrics and the Events of a reconcile.
func (r *Reconciler) updateStatus(ctx context.Context, s *scheduleState, d backup.ScheduleDecision) error {
	switch d.Step.(type) {
	case backup.MarkForDeletion:
		return nil // wait for the next reconcile, which deletes the snapshot and shows whether Kubernetes allows that
	case backup.RemoveFinalizer:
		if s.plan.Deleting {
			return nil // the schedule is gone
		}
	default:
	}
	before := s.schedule
	after := before.DeepCopy()
	record := s.plan.Record(readRecord(&before.Status))
	ready := s.plan.Condition(record)
	writeRecord(&after.Status, record)
	after.Status.ObservedGeneration = before.Generation
	after.Status.NextScheduleTime = metaTime(s.plan.NextRun())
	after.Status.LastScheduleTime = metaTime(s.lastRecordedRun(d.Step))
	after.Status.Missed += d.Missed
	after.Status.DefaultKeepLast = 0
	if s.hasDefaultRetention {
		after.Status.DefaultKeepLast = backup.DefaultKeepLast
	}
	after.Status.NeededKeys = s.neededKeys()
	condition.NewWriter(&after.Status.Conditions, after.Generation, r.Now()).SetKStatus(ready)
	if !equality.Semantic.DeepEqual(before.Status, after.Status) {
		if err := kube.PatchStatus(ctx, r.Client, before, after.DeepCopy()); err != nil {
			return err
		}
	}
	successDue, verifiedDue := s.plan.Due(record)
	r.Metrics.SetSchedule(client.ObjectKeyFromObject(before), metrics.Schedule{
		Cluster: before.Spec.ClusterRef.Name, Success: record.Success.At, SuccessDue: successDue,
		Verifies: s.plan.VerificationPeriod > 0, Verified: record.Verified.At, VerifiedDue: verifiedDue,
		Next: s.plan.NextRun(), Failures: record.Failures, Missed: after.Status.Missed, WithoutKey: len(s.plan.WithoutKey()),
	})
	r.recordEvents(s, d, ready)
	return nil
}

// lastRecordedRun returns the value of status.lastScheduleTime after a step. The next reconcile looks only for runs that are due later.
func (s *scheduleState) lastRecordedRun(step backup.ScheduleStep) time.Time {
	switch step := step.(type) {
	case backup.TakeSnapshot:
		return step.Due
	case backup.SkipRun:
		return step.Due
	case backup.ResetRuns:
		return s.plan.Now
	default:
		return s.plan.LastRun()
	}
}

// readRecord returns what the status remembers of earlier snapshots, even of deleted ones.
func readRecord(status *v1alpha2.EtcdSnapshotScheduleStatus) backup.ScheduleRecord {
	return backup.ScheduleRecord{
		Active:   status.Active,
		Since:    timeOf(status.ExpectedSince),
		Success:  backup.Milestone{Snapshot: status.LastSuccessfulSnapshot, At: timeOf(status.LastSuccessfulTime)},
		Verified: backup.Milestone{Snapshot: status.LastVerifiedSnapshot, At: timeOf(status.LastVerifiedTime)},
		Failures: int(status.ConsecutiveFailures),
		Failure:  status.LastFailure,
	}
}

func writeRecord(status *v1alpha2.EtcdSnapshotScheduleStatus, record backup.ScheduleRecord) {
	status.Active = record.Active
	status.ExpectedSince = metaTime(record.Since)
	status.LastSuccessfulSnapshot = record.Success.Snapshot
	status.LastSuccessfulTime = metaTime(record.Success.At)
	status.LastVerifiedSnapshot = record.Verified.Snapshot
	status.LastVerifiedTime = metaTime(record.Verified.At)
	status.ConsecutiveFailures = int32(record.Failures)
	status.LastFailure = record.Failure
}

// metaTime returns nil for the zero time. The API stores whole seconds.
func metaTime(t time.Time) *metav1.Time {
	if t.IsZero() {
		return nil
	}
	stamped := metav1.NewTime(t.Truncate(time.Second))
	return &stamped
}

// recordEvents records an Event for a step that has a reason, and a Warning if the condition Ready reports a new problem.
func (r *Reconciler) recordEvents(s *scheduleState, d backup.ScheduleDecision, ready progress.Condition) {
	if d.Reason != "" {
		kind := corev1.EventTypeNormal
		if d.Missed > 0 || d.Step == backup.ScheduleStep(backup.ResetRuns{}) {
			kind = corev1.EventTypeWarning
		}
		r.Recorder.Eventf(s.schedule, s.eventObject(d.Step), kind, d.Reason, "Schedule", "%s", d.Message)
	}
	was := meta.FindStatusCondition(s.schedule.Status.Conditions, v1alpha2.ConditionReady)
	if ready.Status > progress.Progressing && (was == nil || was.Reason != ready.Reason) {
		r.Recorder.Eventf(s.schedule, nil, corev1.EventTypeWarning, ready.Reason, "Schedule", "%s", ready.Message)
	}
}

// eventObject returns the snapshot that a step is about, nil if there is none.
func (s *scheduleState) eventObject(step backup.ScheduleStep) runtime.Object {
	name := ""
	switch step := step.(type) {
	case backup.DeleteSnapshot:
		name = step.Snapshot
	case backup.RequestVerification:
		name = step.Snapshot
	default:
	}
	if snapshot, found := s.snapshots[name]; found {
		return snapshot
	}
	return nil
}
