package doctor

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiveGrace covers the start of an archiver and its first snapshot.
const archiveGrace = 2 * time.Minute

// archiveCheck describes what is wrong with the archive of a schedule, or returns "".
type archiveCheck func(schedule *v1alpha2.EtcdSnapshotSchedule, archiving *metav1.Condition) string

func checkArchives(s *Subject, check archiveCheck) string {
	_, finding := findArchive(s, check)
	return finding
}

// findArchive returns the first finding about a continuous backup that the operator has reported on, with its schedule.
func findArchive(s *Subject, check archiveCheck) (*v1alpha2.EtcdSnapshotSchedule, string) {
	for i := range s.Schedules {
		schedule := &s.Schedules[i]
		archiving := meta.FindStatusCondition(schedule.Status.Conditions, v1alpha2.ConditionArchiving)
		if schedule.Spec.Continuous == nil || schedule.Spec.Suspend || archiving == nil || intent.IsStandby(s.Cluster) {
			continue
		}
		if finding := check(schedule, archiving); finding != "" {
			return schedule, "the archive of the schedule " + schedule.Name + " " + finding
		}
	}
	return nil, ""
}

func archiveFailing(s *Subject) string {
	return checkArchives(s, func(_ *v1alpha2.EtcdSnapshotSchedule, archiving *metav1.Condition) string {
		if archiving.Status == metav1.ConditionFalse && s.Now.Sub(archiving.LastTransitionTime.Time) > archiveGrace {
			return "cannot be relied on: " + archiving.Message
		}
		if archiving.Reason == reasons.PrefixShared || archiving.Reason == reasons.ClockAhead {
			return "needs attention: " + archiving.Message
		}
		return ""
	})
}

func archiveGaps(s *Subject) string {
	return checkArchives(s, func(schedule *v1alpha2.EtcdSnapshotSchedule, _ *metav1.Condition) string {
		if status := schedule.Status.Continuous; status != nil && len(status.Gaps) > 0 {
			return fmt.Sprintf("has gaps (%d); the last one follows revision %d", len(status.Gaps), status.Gaps[len(status.Gaps)-1].After.Revision)
		}
		return ""
	})
}

func archiveGrows(s *Subject) string { return checkArchives(s, whyArchiveGrows) }

func whyArchiveGrows(schedule *v1alpha2.EtcdSnapshotSchedule, archiving *metav1.Condition) string {
	switch {
	case schedule.Spec.Retention == nil:
		return "keeps every change forever"
	case archiving.Reason == reasons.PruningFailed:
		return "is not pruned: " + archiving.Message
	}
	return ""
}

// sourceNotArchived finds a manifest that would recreate the cluster empty, or with old data, after a disaster.
func sourceNotArchived(s *Subject) string {
	restore := intent.BootstrapOf(s.Cluster)
	if restore == nil || !restore.OrEmpty || restore.Source == nil {
		return ""
	}
	for _, schedule := range s.Schedules {
		switch at := schedule.Spec.Destination; {
		case schedule.Spec.Continuous == nil || !task.SameLocation(task.Source(*restore.Source), at):
		case at.EncryptionSecretRef != nil && !equality.Semantic.DeepEqual(at.EncryptionSecretRef, restore.Source.EncryptionSecretRef):
			return "after a disaster the cluster needs the keys in Secret " + at.EncryptionSecretRef.Name +
				", but spec.bootstrap.restore.source does not name that Secret"
		default:
			return ""
		}
	}
	return "after a disaster the cluster starts from " + task.URI(*restore.Source) + ", but no continuous schedule writes there"
}
