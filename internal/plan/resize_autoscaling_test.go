package plan

import (
	"strconv"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// parseAutoscaling parses arguments about an autoscaler. The first is "recommends". Amounts are in millicores and MiB.
func parseAutoscaling(c *model.Cluster, arg datadriven.CmdArg) bool {
	var amounts model.Amounts
	if len(arg.Vals) == 2 {
		amounts[model.CPU], _ = strconv.ParseInt(arg.Vals[0], 10, 64)
		amounts[model.Memory], _ = strconv.ParseInt(arg.Vals[1], 10, 64)
		amounts[model.Memory] <<= 20
	}
	a := c.Autoscaling
	set, known := map[string]func(){
		"recommends": func() {
			c.Rollout.HasRecord, c.Autoscaling = true, &model.Autoscaling{
				Name: "v", Method: model.InPlaceOrRestart, Target: amounts, ScalesLimits: true,
				Requests: model.Amounts{100, 1000 << 20}, SinceChange: time.Hour,
			}
		},
		"min-allowed":   func() { a.Min = amounts },
		"max-allowed":   func() { a.Max = amounts },
		"upper-bound":   func() { a.UpperBound = amounts },
		"limits":        func() { a.Limits = amounts },
		"requests-only": func() { a.ScalesLimits = false },
		"only-upwards": func() {
			a.Requirements = []model.ChangeRequirement{{Resources: []int{model.CPU, model.Memory}, Higher: true}}
		},
		"scaled-ago":     func() { a.SinceChange, _ = time.ParseDuration(arg.Vals[0]) },
		"withdrawals":    func() { a.Failures, _ = strconv.Atoi(arg.Vals[0]) },
		"limit-range":    func() { a.MostAdmitted = amounts },
		"least-admitted": func() { a.LeastAdmitted = amounts },
		"after-failure":  func() { a.AfterFailure = true },
		"next-pod":       func() { a.Method = model.WithNextPod },
		"new-policy":     func() { a.NewPolicy = true },
		"untried":        func() { a.Untried, c.Rollout.IsUntested = true, true },
	}[arg.Key]
	if known {
		set()
	}
	return known
}

// resizing returns the flag of a member whose resize has begun.
func resizing(phase model.ResizePhase, why string) func(*model.Member) {
	return func(m *model.Member) { m.ResizeInProgress, m.Resize = true, model.Resize{Phase: phase, Why: why} }
}
