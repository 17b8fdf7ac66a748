package doctor

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
)

// noFirstSnapshot finds a cluster with data whose schedule has not completed its first snapshot. As a warning, it would alert too often.
func noFirstSnapshot(s *Subject) string {
	canSave := s.PlannerInput.Want > 0 && !intent.IsStandby(s.Cluster) && !intent.IsJoining(s.Cluster)
	isEmpty := s.Cluster.Status.HighestRevision == backup.EmptyRevision
	ready := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionReady)
	awaitsData := ready != nil && bootstrap.AwaitsInitialDataChoice(ready.Reason)
	if !canSave || isEmpty || awaitsData || s.Cluster.Status.LastSnapshot != nil || backupFailing(s) != "" {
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
