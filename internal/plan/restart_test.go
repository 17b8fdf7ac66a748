package plan

import (
	"maps"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func init() {
	inPhase := func(p model.RestartPhase) func(*model.Member) { return func(m *model.Member) { m.Container.Phase = p } }
	maps.Copy(words, map[string]func(*model.Member){
		"restart-planned":   inPhase(model.RestartPlanned),
		"restart-requested": inPhase(model.RestartRequested),
		"restart-withdrawn": inPhase(model.RestartWithdrawn),
		"container-ended":   inPhase(model.ContainerEnded),
		"restart-expired":   func(m *model.Member) { m.Container.Since = model.RestartExpiry },
		"after-oom-kill":    func(m *model.Member) { m.Container.WasOOMKilled = true },
		"has-restarted":     func(m *model.Member) { m.Container.HasRestarted = true },
		"earlier-pod":       func(m *model.Member) { m.Container.Obstacle = "its Pod is from an earlier release" },
		"only-for-clients":  func(m *model.Member) { m.IsLastRestart = true },
	})
}
