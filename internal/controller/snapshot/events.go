package snapshot

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// recordEvents records an Event for a change that was just written to status, and counts it in the metrics. Each change is
// recorded once, however often it is observed.
func (r *Reconciler) recordEvents(before, after *v1alpha2.EtcdSnapshot, d backup.SnapshotDecision) {
	began := before.Status.Attempts == 0 && after.Status.Attempts > 0
	justFinished := before.Status.Phase != after.Status.Phase && d.Record.IsFinished()
	reason, message := eventFor(before, after, d)
	kind := corev1.EventTypeWarning
	switch {
	case d.Failed != nil:
		r.Metrics.CountAttempt(clusterKey(after), d.Failed.Reason)
	case justFinished && d.DecidingAttempt != nil:
		r.Metrics.CountAttempt(clusterKey(after), string(v1alpha2.SnapshotComplete))
		kind = corev1.EventTypeNormal
	case began, d.Reason == reasons.AwaitingTurn:
		kind = corev1.EventTypeNormal
	}
	if reason != "" {
		r.Recorder.Eventf(after, nil, kind, reason, "Snapshot", "%s", message)
	}
	r.recordVerificationEvents(before, after, d)
}

// eventFor returns the reason and the message of the Event for a change of status. The reason is empty if no Event is due.
func eventFor(before, after *v1alpha2.EtcdSnapshot, d backup.SnapshotDecision) (reason, message string) {
	was, ready := readyCondition(before), readyCondition(after)
	ended := before.Status.Phase != after.Status.Phase
	switch {
	case ended && after.Status.Phase == v1alpha2.SnapshotComplete:
		return reasons.SnapshotComplete, ready.Message
	case ended && after.Status.Phase == v1alpha2.SnapshotFailed:
		return reasons.SnapshotFailed, ready.Reason + ": " + ready.Message
	case d.Failed != nil:
		return reasons.SnapshotRetried, d.Failed.Reason + ": " + ready.Message
	case before.Status.Attempts == 0 && after.Status.Attempts > 0:
		return reasons.SnapshotStarted, startMessage(after, d)
	case d.Reason != "" && was.Reason != d.Reason && (d.Status == progress.Waiting || d.Status == progress.Stalled):
		return reasons.SnapshotWaiting, d.Reason + ": " + d.Message
	}
	return "", ""
}

// startMessage describes the first attempt. One that adopts a stored snapshot saves no cluster.
func startMessage(s *v1alpha2.EtcdSnapshot, d backup.SnapshotDecision) string {
	if s.Status.ClusterUID == "" && d.Message != "" {
		return d.Message
	}
	return "saving EtcdCluster " + s.Spec.ClusterRef.Name + " to " + task.URI(task.LocationOf(s))
}

func readyCondition(s *v1alpha2.EtcdSnapshot) metav1.Condition {
	if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionReady); c != nil {
		return *c
	}
	return metav1.Condition{}
}

var verificationReasons = map[backup.VerificationOutcome]string{
	backup.VerificationPassed:       reasons.SnapshotVerified,
	backup.VerificationFailed:       reasons.SnapshotDrillFailed,
	backup.VerificationInconclusive: reasons.SnapshotDrillInconclusive,
}

// recordVerificationEvents records an Event when a verification begins to wait, and when it has an outcome. Drill is the API's word for
// a verification.
func (r *Reconciler) recordVerificationEvents(before, s *v1alpha2.EtcdSnapshot, d backup.SnapshotDecision) {
	was := meta.FindStatusCondition(before.Status.Conditions, v1alpha2.ConditionDrilling)
	if d.Verifying.Waits && (was == nil || was.Reason != reasons.Waiting) {
		r.Recorder.Eventf(s, nil, corev1.EventTypeWarning, reasons.SnapshotDrillWaiting, "Drill", "%s", d.Verifying.Message)
	}
	if d.Outcome == "" {
		return
	}
	kind := corev1.EventTypeWarning
	if d.Outcome == backup.VerificationPassed {
		kind = corev1.EventTypeNormal
	}
	r.Recorder.Eventf(s, nil, kind, verificationReasons[d.Outcome], "Drill", "%s", s.Status.Verification.Message)
}

// recordDeletionEvent records an Event that says whether the stored data was deleted with its EtcdSnapshot. d.DecidingAttempt is the
// attempt to delete the data, nil if there was none.
func (r *Reconciler) recordDeletionEvent(s *snapshotState, d backup.SnapshotDecision) {
	switch {
	case !s.input.Deleting || d.DecidingAttempt == nil:
	case d.DecidingAttempt.NameConflict:
		r.Recorder.Eventf(s.snapshot, nil, corev1.EventTypeWarning, string(task.ForeignObject), "Delete",
			"the stored data is not deleted with the EtcdSnapshot: %s", d.DecidingAttempt.Message)
	case d.DecidingAttempt.State == backup.AttemptFailed:
		r.Recorder.Eventf(s.snapshot, nil, corev1.EventTypeWarning, reasons.SnapshotLeftBehind, "Delete",
			"data of this snapshot may remain at %s, because it could not be deleted: %s",
			task.URI(task.LocationOf(s.snapshot)), d.DecidingAttempt.Message)
	default:
		r.Recorder.Eventf(s.snapshot, nil, corev1.EventTypeNormal, reasons.SnapshotDeleted, "Delete", "deleted the stored snapshot %s",
			task.URI(task.LocationOf(s.snapshot)))
	}
}
