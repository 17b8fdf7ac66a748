package snapshot

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// updateStatus writes the status and records its changes as Events.
func (r *Reconciler) updateStatus(ctx context.Context, s *snapshotState, d backup.SnapshotDecision) error {
	before := s.snapshot
	after := before.DeepCopy()
	after.Status = r.buildStatus(s, d)
	if equality.Semantic.DeepEqual(before.Status, after.Status) {
		return nil
	}
	if err := kube.PatchStatus(ctx, r.Client, before, after.DeepCopy()); err != nil {
		return err
	}
	r.recordEvents(before, after, d)
	return nil
}

func (r *Reconciler) buildStatus(s *snapshotState, d backup.SnapshotDecision) v1alpha2.EtcdSnapshotStatus {
	st := *s.snapshot.Status.DeepCopy()
	now := &metav1.Time{Time: s.input.Now.Truncate(time.Second)}
	s.setAccepted(&st, d, now)
	s.setServiceAccount(&st)
	st.ObservedGeneration = s.snapshot.Generation
	st.Phase = v1alpha2.SnapshotPhase(d.Record.Phase)
	st.Attempts = int32(d.Record.Attempts)
	setTimes(&st, d.Record, now)
	st.Progress = nil
	st.LastProblem = nil
	if d.Problem.Message != "" {
		st.LastProblem = &v1alpha2.SnapshotProblem{Job: d.Problem.Job, Message: d.Problem.Message}
	}
	if st.Phase == v1alpha2.SnapshotStarted && d.Record.Ended.IsZero() {
		st.Progress = s.progress
	}
	if st.Phase == v1alpha2.SnapshotComplete && st.Artifact == nil && d.DecidingAttempt != nil {
		st.Artifact = s.artifactOf(d.DecidingAttempt)
		st.PrefixKeys = s.prefixKeys
		d.Message = artifactSummary(st.Artifact)
		if !s.storedAt.IsZero() {
			s.setAdopted(&st)
			d.Message = "adopted from an earlier EtcdSnapshot; " + d.Message
		}
	}
	conditions := condition.NewWriter(&st.Conditions, s.snapshot.Generation, s.input.Now)
	if d.Outcome != "" {
		st.Verification = s.buildVerification(d, now)
		setVerified(conditions, s, d)
		setUnavailable(conditions, s.snapshot, d.DecidingAttempt.Reason)
	}
	setVerifying(conditions, d.Verifying)
	st.HeldUp = s.input.IsBlocked()
	s.setQueued(&st, conditions, d)
	if d.Reason != "" {
		setConditions(conditions, s, d)
	}
	return st
}

// setAccepted records when the operator first saw the EtcdSnapshot, and which cluster is saved. It also adds the time of completion to
// a finished snapshot that lacks it.
func (s *snapshotState) setAccepted(st *v1alpha2.EtcdSnapshotStatus, d backup.SnapshotDecision, now *metav1.Time) {
	switch ended := s.input.Record.IsFinished(); {
	case ended && st.CompletedAt == nil:
		st.CompletedAt = inheritedEnd(s.snapshot) // version 0.5 of the operator did not record it
	case !ended && st.AcceptedAt == nil && st.ObservedGeneration == 0:
		st.AcceptedAt = now
	}
	intent.ClampFuture(*now, st.AcceptedAt)
	st.ClusterUID = s.clusterUID()
	savesCluster := !d.Record.IsFinished() && !s.input.ReusesStored
	if c := s.prerequisites.cluster; c != nil && st.ClusterUID == "" && c.Status.ClusterID != "" && savesCluster {
		st.ClusterUID = c.UID
	}
}

// setServiceAccount records the cluster's ServiceAccount, because a snapshot may outlive both its cluster and its Jobs.
func (s *snapshotState) setServiceAccount(st *v1alpha2.EtcdSnapshotStatus) {
	if c := s.prerequisites.cluster; c != nil {
		st.ServiceAccountName = intent.WithBackupSettings(c).Spec.ServiceAccountName
	}
}

func setTimes(st *v1alpha2.EtcdSnapshotStatus, record backup.SnapshotRecord, now *metav1.Time) {
	if st.Attempts > 0 && st.StartedAt == nil {
		st.StartedAt = now
	}
	if record.IsFinished() && st.CompletedAt == nil {
		st.CompletedAt = now
	}
	st.LastAttemptEndedAt = nil
	if !record.Ended.IsZero() {
		st.LastAttemptEndedAt = &metav1.Time{Time: record.Ended.Truncate(time.Second)}
	}
}

// artifactOf returns the result that the agent reported, with the duration of the attempt.
func (s *snapshotState) artifactOf(t *backup.Attempt) *v1alpha2.SnapshotArtifact {
	artifact := s.artifact.DeepCopy()
	if job := s.jobs[t.Job]; artifact.Duration == nil && job != nil && job.Status.StartTime != nil {
		artifact.Duration = &metav1.Duration{Duration: t.Ended.Sub(job.Status.StartTime.Time)}
	}
	return artifact
}

func artifactSummary(a *v1alpha2.SnapshotArtifact) string {
	text := fmt.Sprintf("stored and read back: %s, %s, revision %d", a.URI, bytesize.Format(a.SizeBytes), a.Revision)
	if a.Duration != nil {
		text += fmt.Sprintf(", in %s", a.Duration.Round(time.Millisecond))
	}
	return text
}

const restoredMessage = "the snapshot was restored into a temporary etcd member, and the restored data matches the saved data"

func (s *snapshotState) buildVerification(d backup.SnapshotDecision, now *metav1.Time) *v1alpha2.SnapshotVerification {
	v := &v1alpha2.SnapshotVerification{
		Request: d.Record.LastVerification, StartedAt: now, CompletedAt: now,
		Outcome: v1alpha2.VerificationOutcome(d.Outcome), Message: d.DecidingAttempt.Message,
		Proof: proofStatus(s.proofs[d.DecidingAttempt.Job], *now),
	}
	if job := s.jobs[d.DecidingAttempt.Job]; job != nil {
		v.StartedAt = job.CreationTimestamp.DeepCopy()
	}
	if v.Message == "" {
		v.Message = restoredMessage
	}
	return v
}

// setVerified sets the condition Verified. An inconclusive verification does not change the result of an earlier one.
func setVerified(conditions condition.Writer, s *snapshotState, d backup.SnapshotDecision) {
	known := meta.FindStatusCondition(s.snapshot.Status.Conditions, v1alpha2.ConditionVerified)
	if d.Outcome == backup.VerificationInconclusive && known != nil && known.Status != metav1.ConditionUnknown {
		return
	}
	c := metav1.Condition{
		Type: v1alpha2.ConditionVerified, Status: metav1.ConditionUnknown, Reason: d.DecidingAttempt.Reason, Message: d.DecidingAttempt.Message,
	}
	switch d.Outcome {
	case backup.VerificationPassed:
		c.Status = metav1.ConditionTrue
		c.Reason = string(backup.VerificationPassed)
		c.Message = restoredMessage
	case backup.VerificationFailed:
		c.Status = metav1.ConditionFalse
	case backup.VerificationInconclusive:
	}
	conditions.Put(c)
}

// setVerifying sets the condition Drilling while a verification runs or waits. Drill is the API's word for a verification.
func setVerifying(conditions condition.Writer, state backup.Verifying) {
	reason := reasons.UnderWay
	if state.Waits {
		reason = reasons.Waiting
	}
	conditions.SetWhile(v1alpha2.ConditionDrilling, state.Message != "", reason, state.Message)
}

// setConditions sets Ready, Reconciling and Stalled as kstatus defines them, and Complete and Failed as a Job has them. Ready always
// exists; the others exist only while they are true.
func setConditions(conditions condition.Writer, s *snapshotState, d backup.SnapshotDecision) {
	conditions.SetKStatus(d.Status.Because(d.Reason, d.Message))
	if !s.input.Deleting {
		conditions.SetWhile(v1alpha2.ConditionComplete, d.Record.Phase == backup.SnapshotComplete, d.Reason, d.Message)
		conditions.SetWhile(v1alpha2.ConditionFailed, d.Record.Phase == backup.SnapshotFailed, d.Reason, d.Message)
	}
}
