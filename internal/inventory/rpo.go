package inventory

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

const (
	// snapshotAllowance is the time for a snapshot to be queued and saved. A schedule with a shorter interval gets that interval.
	snapshotAllowance = 15 * time.Minute
	// archiveAllowance is how much longer than its period an archive may take.
	archiveAllowance = time.Minute
	// unscheduledPromise applies to a cluster that never had a schedule.
	unscheduledPromise = 7 * 24 * time.Hour
)

// RPO is the age of the newest point to which a cluster can be restored. The checks, the metrics and the plugin share it.
type RPO struct {
	IsKnown  bool // there is such a point
	Age      time.Duration
	Promised time.Duration // 0 while the cluster takes no writes: it is paused, or a standby
}

// IsExceeded reports whether a restore would lose more than the schedules have promised.
func (r RPO) IsExceeded() bool { return r.Promised > 0 && r.Age > r.Promised }

// RPOOf reads the RPO from status.backup.
func RPOOf(c *v1alpha2.EtcdCluster, now time.Time) (r RPO) {
	b := ptr.Deref(c.Status.Backup, v1alpha2.BackupStatus{})
	r.IsKnown = b.RestorableUntil != nil || b.ArchivePeriodSeconds > 0
	r.Age = time.Duration(b.ArchivePeriodSeconds) * time.Second
	if b.RestorableUntil != nil {
		r.Age = max(now.Sub(b.RestorableUntil.Time), 0)
	}
	if ptr.Deref(c.Spec.Replicas, 1) > 0 && !intent.IsStandby(c) {
		r.Promised = cmp.Or(time.Duration(b.PromisedSeconds)*time.Second, unscheduledPromise)
	}
	return r
}

// IsBackupOf reports whether a snapshot is complete, sound, available, not being deleted, and not of a previous cluster with this name.
func IsBackupOf(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) bool {
	return s.Spec.ClusterRef.Name == c.Name && s.Status.Phase == v1alpha2.SnapshotComplete && s.DeletionTimestamp.IsZero() &&
		intent.IsAncestor(c, s) && RecordedMark(s).IsSound() && Unavailable(s).Reason == ""
}

// PointOf returns the time up to which a snapshot has all writes: when its save began. It is zero for a snapshot that is no backup
// of the cluster, or that has failed its verification.
func PointOf(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) time.Time {
	if !IsBackupOf(c, s) || meta.IsStatusConditionFalse(s.Status.Conditions, v1alpha2.ConditionVerified) {
		return time.Time{}
	}
	took := ptr.Deref(s.Status.Artifact.Duration, metav1.Duration{})
	return s.Status.CompletedAt.Add(-took.Duration).Truncate(time.Second)
}

// BackupOf returns the next status.backup. It does not depend on the time, so it stays the same while nothing happens.
func BackupOf(
	c *v1alpha2.EtcdCluster, snapshots []v1alpha2.EtcdSnapshot, schedules []v1alpha2.EtcdSnapshotSchedule,
) *v1alpha2.BackupStatus {
	var newest time.Time
	for i := range snapshots {
		newest = later(newest, PointOf(c, &snapshots[i]))
	}
	var period, promised time.Duration
	for i := range schedules {
		end, follows := archiveEnd(c, &schedules[i])
		newest = later(newest, end)
		if follows {
			period = shorter(period, intent.ArchivePeriod(&schedules[i]))
		}
	}
	for i := range schedules {
		promised = shorter(promised, promiseOf(&schedules[i], newest))
	}
	before := ptr.Deref(c.Status.Backup, v1alpha2.BackupStatus{})
	b := v1alpha2.BackupStatus{
		ArchivePeriodSeconds: int64(period.Seconds()), PromisedSeconds: cmp.Or(int64(promised.Seconds()), before.PromisedSeconds),
	}
	if period == 0 && !newest.IsZero() {
		b.RestorableUntil = &metav1.Time{Time: newest}
	}
	if b == (v1alpha2.BackupStatus{}) {
		return nil
	}
	return &b
}

// archiveEnd returns the newest point of a schedule's archive, or that it follows the cluster.
func archiveEnd(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshotSchedule) (end time.Time, follows bool) {
	archive := s.Status.Continuous
	switch {
	case archive == nil || archive.RestorableSince == nil || archive.Timeline != c.Status.ClusterID:
		return end, false
	case archive.Proof != nil && archive.Proof.Outcome == v1alpha2.VerificationFailed:
		return end, false
	case archive.End != nil:
		return archive.End.Time.Time, false
	}
	isOn := s.Spec.Continuous != nil && !s.Spec.Suspend
	return end, isOn && meta.IsStatusConditionTrue(s.Status.Conditions, v1alpha2.ConditionArchiving)
}

// promiseOf returns how old a point may get before the schedule has to have a newer one. It is 0 if the schedule never runs.
func promiseOf(s *v1alpha2.EtcdSnapshotSchedule, point time.Time) time.Duration {
	if s.Spec.Continuous != nil {
		return intent.ArchivePeriod(s) + archiveAllowance
	}
	next, err := timetable.Parse(s.Spec.Schedule, s.Spec.TimeZone, s.CreationTimestamp.Time)
	if err != nil {
		return 0
	}
	point = later(point, s.CreationTimestamp.Time)
	due := next(point)
	if due.IsZero() {
		return 0
	}
	interval := max(due.Sub(point), next(due).Sub(due)) // also after a snapshot by hand, just before a run
	return interval + min(interval, snapshotAllowance)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// shorter takes 0 for none.
func shorter(a, b time.Duration) time.Duration { return cmp.Or(min(a, b), a, b) }
