package plan

import "maps"

func init() {
	inPhase := func(p RestartPhase) func(*Member) { return func(m *Member) { m.Container.Phase = p } }
	maps.Copy(words, map[string]func(*Member){
		"restart-planned":   inPhase(RestartPlanned),
		"restart-requested": inPhase(RestartRequested),
		"restart-withdrawn": inPhase(RestartWithdrawn),
		"container-ended":   inPhase(ContainerEnded),
		"restart-expired":   func(m *Member) { m.Container.Since = restartExpiry },
		"after-oom-kill":    func(m *Member) { m.Container.WasOOMKilled = true },
		"has-restarted":     func(m *Member) { m.Container.HasRestarted = true },
		"earlier-pod":       func(m *Member) { m.Container.Obstacle = "its Pod is from an earlier release" },
		"only-for-clients":  func(m *Member) { m.IsLastRestart = true },
	})
}
