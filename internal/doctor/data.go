package doctor

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	day = 24 * time.Hour
	// firstSnapshotGrace is how long a schedule may take for its first snapshot.
	firstSnapshotGrace = time.Hour
	// minFragmented is the size from which free space in a database is worth a defragmentation, in bytes.
	minFragmented = 100 << 20
)

// inMemory finds a cluster without volumes. Like each function in Checks, it returns a description of what it has found, or "".
func inMemory(s *Subject) string {
	if s.Cluster.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return "the members keep their data in memory"
	}
	return ""
}

func noBackup(s *Subject) string {
	if !s.SchedulesKnown || intent.IsStandby(s.Cluster) || inventory.RPOOf(s.Cluster, s.Now).IsKnown {
		return ""
	}
	finding := "there is neither a snapshot nor an active schedule"
	for i := range s.Schedules {
		switch schedule := &s.Schedules[i]; {
		case schedule.Spec.Suspend:
		case schedule.Status.ConsecutiveFailures > 0, s.isStuck(schedule):
			finding = "the schedule " + schedule.Name + " has no snapshot that can be restored"
		default:
			return ""
		}
	}
	return finding
}

// isStuck reports whether a schedule has had the time for a snapshot, and reports a problem.
func (s *Subject) isStuck(schedule *v1alpha2.EtcdSnapshotSchedule) bool {
	since := schedule.Status.ExpectedSince
	return since != nil && s.Now.Sub(since.Time) > firstSnapshotGrace &&
		meta.IsStatusConditionFalse(schedule.Status.Conditions, v1alpha2.ConditionReady)
}

func backupOld(s *Subject) string {
	rpo := inventory.RPOOf(s.Cluster, s.Now)
	if !rpo.IsExceeded() {
		return ""
	}
	return fmt.Sprintf("a restore would lose the writes of %s, and at most %s are expected",
		duration.HumanDuration(rpo.Age), duration.HumanDuration(rpo.Promised))
}

// backupNotVerified skips a cluster whose schedule has verified a snapshot within two periods: a schedule does not verify every snapshot.
func backupNotVerified(s *Subject) string {
	for i := range s.Schedules {
		period := task.VerificationPeriod(&s.Schedules[i])
		at := s.Schedules[i].Status.LastVerifiedTime
		if period > 0 && at != nil && s.Now.Sub(at.Time)/2 < period {
			return ""
		}
	}
	if last := s.Cluster.Status.LastSnapshot; last != nil && !last.Verified {
		return fmt.Sprintf("the last snapshot, %s, has not been verified by a test restore", last.Name)
	}
	return ""
}

func backupFailing(s *Subject) string {
	for i := range s.Schedules {
		schedule := &s.Schedules[i]
		if n := schedule.Status.ConsecutiveFailures; n > 0 && !schedule.Spec.Suspend {
			return fmt.Sprintf("snapshots of the schedule %s fail (%d in a row); the last failure: %s", schedule.Name, n,
				schedule.Status.LastFailure)
		}
		ready := meta.FindStatusCondition(schedule.Status.Conditions, v1alpha2.ConditionReady)
		if ready != nil && ready.Status == metav1.ConditionFalse && !schedule.Spec.Suspend {
			return fmt.Sprintf("the schedule %s is not ready: %s", schedule.Name, ready.Message)
		}
		if missing := s.MissingPVCs[schedule.Name]; missing != "" && schedule.Status.LastSuccessfulTime != nil { // it has not noticed yet
			return fmt.Sprintf("the snapshots of the schedule %s may be lost: %s", schedule.Name, missing)
		}
	}
	return ""
}

func quotaNearVolume(s *Subject) string {
	return space.QuotaNearVolumeSize(s.PlannerInput.Space).Message
}

func volumeGrowthBlocked(s *Subject) string { return space.VolumeGrowthBlocked(s.PlannerInput).Message }

func smallVolume(s *Subject) string { return space.SmallVolume(s.PlannerInput.Space).Message }

func databaseNearQuota(s *Subject) string {
	for _, m := range s.PlannerInput.Members {
		if m.Quota > 0 && m.DBSize > m.Quota/100*80 && len(s.PlannerInput.Alarms) == 0 {
			return fmt.Sprintf("the database of %s uses %d of %d MiB", m.Name, m.DBSize>>20, m.Quota>>20)
		}
	}
	return ""
}

func fragmented(s *Subject) string {
	for _, m := range s.PlannerInput.Members {
		if m.DBSize >= minFragmented && m.DBInUse > 0 && m.DBInUse < m.DBSize/2 {
			return fmt.Sprintf("%d of %d MiB in the database of %s are free", (m.DBSize-m.DBInUse)>>20, m.DBSize>>20, m.Name)
		}
	}
	return ""
}

func noMemoryRequest(s *Subject) string {
	set := intent.ResourcesOf(s.Cluster)
	if !set.Requests.Memory().IsZero() || !set.Limits.Memory().IsZero() {
		return ""
	}
	set = intent.WithDefaultRequests(set)
	if request := set.Requests.Memory(); !request.IsZero() {
		return fmt.Sprintf("the members request only the default of %s of memory", request)
	}
	return "the members request no memory"
}

// databaseAboveMemory finds a database that the page cache cannot hold, or only while the node has memory to spare.
func databaseAboveMemory(s *Subject) string {
	set := intent.WithDefaultRequests(intent.ResourcesOf(s.Cluster))
	for _, m := range s.PlannerInput.Members {
		switch limit, request := set.Limits.Memory(), set.Requests.Memory(); {
		case !limit.IsZero() && m.DBSize > limit.Value():
			return fmt.Sprintf("the database of %s has %d MiB, more than the memory limit of %s", m.Name, m.DBSize>>20, limit)
		case !request.IsZero() && m.DBSize > request.Value():
			return fmt.Sprintf("the database of %s has %d MiB, more than the memory request of %s", m.Name, m.DBSize>>20, request)
		}
	}
	return ""
}
