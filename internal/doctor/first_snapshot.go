package doctor

import (
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
)

// noFirstSnapshot finds a cluster with data whose schedule has not completed its first snapshot. As a warning, it would alert too often.
func noFirstSnapshot(s *Subject) string {
	canSave := s.PlannerInput.Want > 0 && !intent.IsStandby(s.Cluster) && !intent.IsJoining(s.Cluster)
	isEmpty := s.Cluster.Status.HighestRevision == backup.EmptyRevision
	if !canSave || isEmpty || s.Cluster.Status.LastSnapshot != nil || backupFailing(s) != "" {
		return ""
	}
	for i := range s.Schedules {
		schedule := &s.Schedules[i]
		if schedule.Spec.Suspend {
			continue
		}
		text := "there is no snapshot to restore yet"
		if active := schedule.Status.Active; len(active) > 0 {
			text += "; EtcdSnapshot " + active[0] + " is not complete"
		}
		return text
	}
	return ""
}
