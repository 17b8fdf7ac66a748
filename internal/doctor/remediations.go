package doctor

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The functions of this file return another remediation where that in Checks would not work, and otherwise "".

func spreadRemediation(s *Subject) string {
	if !s.PlannerInput.ManualReplacement && !s.PlannerInput.Rollout.OnDelete {
		return ""
	}
	return "Add nodes elsewhere, or correct `affinity`. Then annotate an EtcdMember of that node or zone with `" +
		v1alpha2.AnnotationReplace + "=true`: with `Manual` or `OnDelete`, the operator moves no member."
}

// noBackupRemediation covers suspended schedules, which "schedule set" does not resume.
func noBackupRemediation(s *Subject) string {
	if len(s.Schedules) == 0 {
		return ""
	}
	return scheduleRemediation(cmp.Or(s.findSchedule(isActive), &s.Schedules[0]))
}

func isActive(s v1alpha2.EtcdSnapshotSchedule) bool { return !s.Spec.Suspend }

func (s *Subject) findSchedule(is func(v1alpha2.EtcdSnapshotSchedule) bool) *v1alpha2.EtcdSnapshotSchedule {
	if i := slices.IndexFunc(s.Schedules, is); i >= 0 {
		return &s.Schedules[i]
	}
	return nil
}

func scheduleRemediation(schedule *v1alpha2.EtcdSnapshotSchedule) string {
	if schedule.Spec.Suspend {
		return "Remove `suspend` from the EtcdSnapshotSchedule " + schedule.Name + "."
	}
	return "Repair the schedule: `kubectl describe -n NAMESPACE etcdsnapshotschedule " + schedule.Name + "`"
}

// backupOldRemediation names what has stopped the backups. A single snapshot would end the finding only for a while.
func backupOldRemediation(s *Subject) string {
	stopped := s.findSchedule(func(o v1alpha2.EtcdSnapshotSchedule) bool {
		return o.Spec.Suspend || meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha2.ConditionArchiving) ||
			meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha2.ConditionReady)
	})
	switch b := s.Cluster.Status.Backup; {
	case stopped != nil:
		return scheduleRemediation(stopped)
	case s.SchedulesKnown && len(s.Schedules) == 0 && b != nil && b.PromisedSeconds > 0:
		return "The schedule was deleted. Create it again, or a new one: `kubectl etcd schedule set CLUSTER --every 6h --keep-for 72h`"
	}
	return snapshotRemediation(s)
}

// snapshotRemediation chooses among several schedules, which "snapshot create" refuses to do. It prefers one that works.
func snapshotRemediation(s *Subject) string {
	if len(s.Schedules) < 2 {
		return ""
	}
	working := slices.IndexFunc(s.Schedules, func(schedule v1alpha2.EtcdSnapshotSchedule) bool {
		return !schedule.Spec.Suspend && meta.IsStatusConditionTrue(schedule.Status.Conditions, v1alpha2.ConditionReady)
	})
	return "Check the schedules. Take a snapshot: `kubectl etcd snapshot create CLUSTER --like " + s.Schedules[max(working, 0)].Name + "`"
}

// archiveGrowsRemediation never replaces a retention: a shorter one would delete backups.
func archiveGrowsRemediation(s *Subject) string {
	switch schedule, _ := findArchive(s, whyArchiveGrows); {
	case schedule == nil:
	case schedule.Spec.Retention != nil:
		return "Fix the cause. The credentials must allow deletes."
	case len(s.Schedules) > 1:
		return "Set a retention: `kubectl etcd schedule set CLUSTER --name " + schedule.Name + " --keep-for 168h`. " +
			"The credentials must allow deletes."
	}
	return ""
}
