package observe

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// buildContainer returns whether the container of m can restart, and how far its restart is.
func (s *State) buildContainer(m *Member, now time.Time) (c model.Container) {
	if status := memberpod.EtcdStatus(m.Pod); status != nil {
		c.Obstacle = memberpod.ContainerRestartObstacle(m.Pod)
		c.HasRestarted = status.RestartCount > 0
		last := status.LastTerminationState.Terminated
		c.WasOOMKilled = last != nil && last.Reason == "OOMKilled"
	}
	if record := s.Cluster.Status.ContainerRestart; record != nil && record.Member == m.Object.Name {
		c.Phase = s.restartPhase(m)
		c.Since = now.Sub(record.Time.Time).Abs()
	}
	return c
}

// restartPhase returns the progress of status.containerRestart. It uses no timestamps of the node, whose clock may be skewed.
func (s *State) restartPhase(m *Member) model.RestartPhase {
	record := s.Cluster.Status.ContainerRestart
	if !isRunning(m.Pod) || string(m.Pod.UID) != record.PodUID || memberpod.EtcdStatus(m.Pod).RestartCount != record.RestartCount {
		return model.ContainerEnded
	}
	switch deadline, isWithdrawn := memberpod.ContainerRestartRequest(m.Pod); {
	case !deadline.Equal(s.RestartDeadline()):
		return model.RestartPlanned
	case isWithdrawn:
		return model.RestartWithdrawn
	}
	return model.RestartRequested
}

// RestartDeadline returns until when the launcher may begin the restart in status.containerRestart.
func (s *State) RestartDeadline() time.Time {
	return s.Cluster.Status.ContainerRestart.Time.Add(model.RestartWindow).Truncate(time.Second)
}
