package plan

import (
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// startupCheckWords are the values of the argument startup-check in the scenarios of testdata/next. A startup check starts etcd with new
// settings in a separate Pod, before any member gets them.
var startupCheckWords = map[string]func(*model.StartupCheck){
	"due":    func(r *model.StartupCheck) { r.Required = true },
	"passed": func(r *model.StartupCheck) { r.Result = model.StartupPassed },
	"refused": func(r *model.StartupCheck) {
		r.Result, r.Message = model.StartupRefused, "etcd does not start: invalid value"
	},
	"prevented": func(r *model.StartupCheck) { r.Result, r.Message = model.StartupPrevented, "ErrImagePull: not found" },
	"retry-due": func(r *model.StartupCheck) { r.Ago = lifecycle.PreventedRetry },
	"not-allowed": func(r *model.StartupCheck) {
		r.Ignored = model.Condition{Holds: true, Reason: "CustomizationNotAllowed", Message: "no member gets the new extraArgs"}
	},
	"timer-conflict": func(r *model.StartupCheck) {
		r.Required, r.Obstacle = false, model.Condition{
			Holds: true, Reason: "TimersTooFarApart", Message: "a has heartbeats every 100ms, the spec asks for 1s",
		}
	},
	"quota-too-small": func(r *model.StartupCheck) { r.Required, r.Obstacle = false, space.QuotaBelowDatabase(4<<30, 5<<30) },
	"pod":             func(r *model.StartupCheck) { r.Pod.Exists, r.Pod.Current = true, true },
	"outdated-pod":    func(r *model.StartupCheck) { r.Pod.Exists = true },
	"deleting-pod":    func(r *model.StartupCheck) { r.Pod.Exists, r.Pod.Deleting = true, true },
	"stuck-pod": func(r *model.StartupCheck) {
		r.Pod.Exists, r.Pod.Deleting, r.Pod.EndOverdueFor = true, true, lifecycle.PodEndTimeout
	},
	"stopped-by-node": func(r *model.StartupCheck) { r.Pod.EndedByNode = true },
	"served":          func(r *model.StartupCheck) { r.Pod.Result = model.StartupPassed },
	"failed": func(r *model.StartupCheck) {
		r.Pod.Result, r.Pod.Message = model.StartupRefused, "etcd does not start: invalid value"
	},
	"image-unavailable": func(r *model.StartupCheck) { r.Pod.Obstacle = "ErrImagePull: not found" },
	"anti-affinity":     func(r *model.StartupCheck) { r.Pod.Repelled = true },
	"unschedulable": func(r *model.StartupCheck) {
		r.Pod.SchedulerMessage = "0/3 nodes are available: 3 Insufficient memory."
	},
	"waiting-20s": func(r *model.StartupCheck) { r.Pod.Age = lifecycle.PullTimeout },
	"waiting-30s": func(r *model.StartupCheck) { r.Pod.Age = lifecycle.StartupCheckHold },
}

func parseStartupCheck(t *testing.T, d *datadriven.TestData, c *model.Cluster, a datadriven.CmdArg) bool {
	t.Helper()
	if a.Key != "startup-check" {
		return false
	}
	c.StartupCheck.Version = "3.7.3"
	for _, word := range a.Vals {
		set, ok := startupCheckWords[word]
		if !ok {
			d.Fatalf(t, "unknown word %q", word)
		}
		set(&c.StartupCheck)
	}
	return true
}
