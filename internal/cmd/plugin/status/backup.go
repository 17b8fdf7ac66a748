package status

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// ReadSchedules adds the backup state from the cluster's snapshot schedules: archives, problems, and when the first snapshot is due.
func (s *Cluster) ReadSchedules(ctx context.Context, from client.Reader, now time.Time) {
	if s.ClusterID == "" {
		return
	}
	schedules, err := backup.SchedulesOf(ctx, from, s.Namespace, s.Name)
	if err != nil {
		return // many users may not list schedules
	}
	for i := range schedules {
		if archive := backup.ArchiveOf(&schedules[i]); archive != nil {
			s.Archives = append(s.Archives, *archive)
		}
		if ready := meta.FindStatusCondition(schedules[i].Status.Conditions, v1alpha2.ConditionReady); ready != nil && ready.Status == "False" {
			s.scheduleProblems = append(s.scheduleProblems, schedules[i].Name+": "+ready.Message)
		}
	}
	if s.LastSnapshot == nil {
		s.findFirstSnapshot(schedules, now)
	}
}

func (s Cluster) archivesText(p ui.Page) (text string) {
	for _, problem := range s.scheduleProblems {
		text += p.Field("Schedule", problem, ui.Yellow)
	}
	for _, archive := range s.Archives {
		sentence, paint := archive.Sentence()
		if len(s.Archives) > 1 {
			sentence = archive.Schedule + ": " + sentence
		}
		text += p.Field("Archive", sentence, paint)
	}
	return text
}

// findFirstSnapshot sets s.firstSnapshot: which schedule takes the first snapshot, and when. The status of the cluster may still report a
// missing backup just after a schedule was created.
func (s *Cluster) findFirstSnapshot(schedules []v1alpha2.EtcdSnapshotSchedule, now time.Time) {
	var first time.Time
	for i := range schedules {
		schedule := &schedules[i]
		due := backup.NextRun(schedule, now)
		if due.IsZero() {
			continue
		}
		if !first.IsZero() && !due.Before(first) {
			continue
		}
		first = due
		s.BackupMissing = false
		switch {
		case len(schedule.Status.Active) > 0:
			s.firstSnapshot = "schedule " + schedule.Name + " is taking the first one"
		case schedule.Status.ConsecutiveFailures > 0:
			s.firstSnapshot = "schedule " + schedule.Name + " has failed, and will retry"
		default:
			s.firstSnapshot = "schedule " + schedule.Name + " takes the first one as soon as the cluster has data"
		}
	}
}
