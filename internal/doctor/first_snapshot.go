package doctor

import (
	"fmt"

	apiduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/cozystack/etcd-operator/internal/resource"
)

// noFirstSnapshot finds a cluster that has nothing to restore until its schedule first runs. As a warning, it would alert too often.
func noFirstSnapshot(s *Subject) string {
	canSave := s.PlannerInput.Want > 0 && !resource.IsStandby(s.Cluster) && !resource.IsJoining(s.Cluster)
	if !canSave || s.Cluster.Status.LastSnapshot != nil || backupFailing(s) != "" {
		return ""
	}
	for i := range s.Schedules {
		schedule := &s.Schedules[i]
		if schedule.Spec.Suspend {
			continue
		}
		text := "there is no snapshot to restore yet"
		if next := schedule.Status.NextScheduleTime; next != nil && next.After(s.Now) {
			text += fmt.Sprintf("; the schedule %s runs in %s", schedule.Name, apiduration.HumanDuration(next.Sub(s.Now)))
		}
		return text
	}
	return ""
}
