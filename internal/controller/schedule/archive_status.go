package schedule

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// publish writes the metrics, the status and the Events of a reconcile.
func (r *ArchiveReconciler) publish(ctx context.Context, s *archiveState) error {
	before, after := s.schedule, s.schedule.DeepCopy()
	record := s.archive.NextRecord()
	current := s.archive.Archiving(record)
	after.Status.Continuous = archiveStatus(record)
	switch conditions := condition.NewWriter(&after.Status.Conditions, after.Generation, s.plan.Now); {
	case s.archive.IsOver():
		after.Status.Continuous = nil
		conditions.Remove(v1alpha2.ConditionArchiving)
	case current.Reason != "":
		conditions.Set(v1alpha2.ConditionArchiving, current.Status == progress.Ready, current.Reason, current.Message)
	}
	r.updateMetrics(s, record, meta.FindStatusCondition(after.Status.Conditions, v1alpha2.ConditionArchiving))
	if equality.Semantic.DeepEqual(before.Status, after.Status) {
		return nil
	}
	if err := kube.PatchStatus(ctx, r.Client, before, after); err != nil {
		return err
	}
	was := meta.FindStatusCondition(before.Status.Conditions, v1alpha2.ConditionArchiving)
	needsAction := current.Status > progress.Progressing || current.Reason == reasons.PrefixShared || current.Reason == reasons.ClockAhead
	if needsAction && (was == nil || was.Reason != current.Reason) {
		r.Recorder.Eventf(before, nil, corev1.EventTypeWarning, current.Reason, "Archive", "%s", current.Message)
	}
	return nil
}

func (r *ArchiveReconciler) updateMetrics(s *archiveState, record backup.ArchiveRecord, archiving *metav1.Condition) {
	key := client.ObjectKeyFromObject(s.schedule)
	if !s.archive.Continuous {
		r.Metrics.ForgetArchive(key)
		return
	}
	var failingSince time.Time
	if archiving != nil && archiving.Status == metav1.ConditionFalse {
		failingSince = archiving.LastTransitionTime.Time
	}
	m := metrics.Archive{
		Cluster: s.schedule.Spec.ClusterRef.Name, Since: record.Since, Gaps: len(record.Gaps), LacksSnapshot: s.archive.LacksBase(),
		ProofFailed: record.Proof.Outcome == backup.VerificationFailed, Period: s.archive.Period,
		PrefixShared: archiving != nil && archiving.Reason == reasons.PrefixShared,
	}
	m.Lag, m.Expected = s.archive.Lag(failingSince)
	r.Metrics.SetArchive(key, m)
}

// neededKeys returns the public keys of all encrypted backups: current snapshots, previous clusters' snapshots in the prefix, and the
// archive.
func (s *scheduleState) neededKeys() (keys []string) {
	if complete := s.plan.Completed(); len(complete) > 0 {
		keys = slices.Clone(s.snapshots[complete[len(complete)-1].Name].Status.PrefixKeys)
	}
	if len(keys) == 0 { // no snapshot is complete, or the newest has no status.prefixKeys
		keys = slices.Clone(s.reader.Keys)
	}
	for _, snapshot := range s.snapshots {
		if artifact := snapshot.Status.Artifact; artifact != nil && artifact.EncryptedFor != "" {
			keys = append(keys, artifact.EncryptedFor)
		}
	}
	for _, use := range readArchiveRecord(s.schedule.Status.Continuous).Keys {
		keys = append(keys, use.Key)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func readArchiveRecord(status *v1alpha2.ContinuousStatus) backup.ArchiveRecord {
	if status == nil {
		return backup.ArchiveRecord{}
	}
	r := backup.ArchiveRecord{
		Timeline: status.Timeline, Since: timeOf(status.RestorableSince), Gaps: readGaps(status.Gaps), Sealed: status.Sealed,
		PrunedFor: status.PrunedFor, Proof: readProof(status.Proof), Keys: readKeyUses(status.Keys),
	}
	if status.End != nil {
		r.End = readPoint(*status.End)
	}
	return r
}

func readKeyUses(all []v1alpha2.ArchiveKey) (uses []backup.KeyUse) {
	for _, k := range all {
		uses = append(uses, backup.KeyUse{Key: k.PublicKey, Timeline: k.Timeline, Until: timeOf(k.UsedUntil)})
	}
	return uses
}

func readPoint(p v1alpha2.ArchivePoint) backup.Point {
	return backup.Point{Revision: p.Revision, At: p.Time.Time}
}

func readGaps(all []v1alpha2.ArchiveGap) (gaps []backup.Gap) {
	for _, g := range all {
		gaps = append(gaps, backup.Gap{After: readPoint(g.After), ResumedAt: g.ResumedAt, ClosedAt: timeOf(g.ClosedAt)})
	}
	return gaps
}

func readProof(p *v1alpha2.ArchiveProof) backup.Proof {
	if p == nil {
		return backup.Proof{}
	}
	return backup.Proof{Outcome: backup.VerificationOutcome(p.Outcome), At: p.Time.Time, Message: p.Message}
}

func archiveStatus(r backup.ArchiveRecord) *v1alpha2.ContinuousStatus {
	point := func(p backup.Point) v1alpha2.ArchivePoint {
		return v1alpha2.ArchivePoint{Timeline: r.Timeline, Revision: p.Revision, Time: metav1.NewTime(p.At.Truncate(time.Second))}
	}
	status := &v1alpha2.ContinuousStatus{Timeline: r.Timeline, RestorableSince: metaTime(r.Since), Sealed: r.Sealed, PrunedFor: r.PrunedFor}
	for _, g := range r.Gaps {
		status.Gaps = append(status.Gaps, v1alpha2.ArchiveGap{After: point(g.After), ResumedAt: g.ResumedAt, ClosedAt: metaTime(g.ClosedAt)})
	}
	for _, k := range r.Keys {
		status.Keys = append(status.Keys, v1alpha2.ArchiveKey{PublicKey: k.Key, Timeline: k.Timeline, UsedUntil: metaTime(k.Until)})
	}
	if r.End.Revision != 0 {
		status.End = new(point(r.End))
	}
	if p := r.Proof; p.Outcome != "" {
		status.Proof = &v1alpha2.ArchiveProof{Outcome: v1alpha2.VerificationOutcome(p.Outcome), Time: metav1.NewTime(p.At), Message: p.Message}
	}
	return status
}
