package plan

import (
	"strconv"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

// parseAutoscaling parses arguments about an autoscaler. The first is "recommends". Amounts are in millicores and MiB.
func (c *Cluster) parseAutoscaling(arg datadriven.CmdArg) bool {
	var amounts Amounts
	if len(arg.Vals) == 2 {
		amounts[CPU], _ = strconv.ParseInt(arg.Vals[0], 10, 64)
		amounts[Memory], _ = strconv.ParseInt(arg.Vals[1], 10, 64)
		amounts[Memory] <<= 20
	}
	a := c.Autoscaling
	set, known := map[string]func(){
		"recommends": func() {
			c.Rollout.HasRecord, c.Autoscaling = true, &Autoscaling{
				Name: "v", Method: InPlaceOrRestart, Target: amounts, ScalesLimits: true,
				Requests: Amounts{100, 1000 << 20}, SinceChange: time.Hour,
			}
		},
		"min-allowed":    func() { a.Min = amounts },
		"max-allowed":    func() { a.Max = amounts },
		"upper-bound":    func() { a.UpperBound = amounts },
		"limits":         func() { a.Limits = amounts },
		"requests-only":  func() { a.ScalesLimits = false },
		"only-upwards":   func() { a.Requirements = []ChangeRequirement{{[]int{CPU, Memory}, true}} },
		"scaled-ago":     func() { a.SinceChange, _ = time.ParseDuration(arg.Vals[0]) },
		"withdrawals":    func() { a.Failures, _ = strconv.Atoi(arg.Vals[0]) },
		"limit-range":    func() { a.MostAdmitted = amounts },
		"least-admitted": func() { a.LeastAdmitted = amounts },
		"after-failure":  func() { a.AfterFailure = true },
		"next-pod":       func() { a.Method = WithNextPod },
		"new-policy":     func() { a.NewPolicy = true },
		"untried":        func() { a.Untried, c.Rollout.IsUntested = true, true },
	}[arg.Key]
	if known {
		set()
	}
	return known
}

// resizing returns the flag of a member whose resize has begun.
func resizing(phase ResizePhase, why string) func(*Member) {
	return func(m *Member) { m.ResizeInProgress, m.Resize = true, Resize{phase, why} }
}

func TestResizeThatNobodyHadToAskForIsDoneAtOnce(t *testing.T) {
	for asked, want := range map[bool]ResizePhase{false: ResizeApplied, true: ResizeAsked} {
		if got := ChooseResize(ResizeFacts{Method: InPlaceOnly, Begun: true, Applied: true, Asked: asked}); got.Phase != want {
			t.Errorf("asked: %t; got the phase %d, want %d", asked, got.Phase, want)
		}
	}
}
