package status

import (
	"fmt"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// rolloutText renders a rollout, with the checks that have not passed. It omits the failure if the operator's message, which is on the
// same page, already contains it.
func rolloutText(r *Rollout, above Operator, p ui.Page) string {
	if r == nil {
		return ""
	}
	sentence := r.sentence()
	if f := r.Failed; f != nil && !strings.Contains(above.Message, f.Message) {
		sentence += " (" + failureText(f) + ")"
	}
	text := p.Field("Rollout", sentence, paintOfRollout(r.Phase))
	if r.Phase == RolloutChecking || r.Phase == RolloutStopped {
		for _, c := range r.Checks {
			if !c.OK {
				text += p.Field("", "not passed: "+checkText(c), ui.Yellow)
			}
		}
	}
	return text
}

// sentence describes the changes, and how many members have them.
func (r *Rollout) sentence() string {
	changes := r.contentText()
	switch r.Phase {
	case RolloutFailed:
		retry := "when the spec changes, or after kubectl etcd restart " + r.cluster
		if at := r.Failed.RetryTime; at != nil {
			retry = "at " + at.UTC().Format(time.TimeOnly) + " UTC, and when the spec changes"
		}
		return fmt.Sprintf("%s: failed on %s; it is retried %s", changes, r.Failed.Member, retry)
	case RolloutStopped:
		if r.Updated == 0 {
			return changes + ": not started, no member was changed"
		}
		return fmt.Sprintf("%s: stalled, %d of %d members are updated", changes, r.Updated, r.Members)
	case RolloutAwaiting:
		return fmt.Sprintf("%s: %d of %d members are updated; delete the Pods of the others to update them", changes, r.Updated, r.Members)
	case RolloutChecking:
		return changes + ": no member was changed yet"
	default:
		return fmt.Sprintf("%s: %d of %d members are updated", changes, r.Updated, r.Members)
	}
}

// failureText describes the failure of the member that did not start.
func failureText(f *v1alpha2.FailedRollout) string {
	if f.Message == "" {
		return f.Reason
	}
	return f.Reason + ": " + f.Message
}

// contentText lists the changes that members get.
func (r *Rollout) contentText() string {
	var parts []string
	for _, field := range r.Changes {
		switch field {
		case "version":
		case "restartedAt":
			parts = append(parts, "requested restart")
		default:
			parts = append(parts, field)
		}
	}
	if r.FromVersion != "" && r.FromVersion != r.ToVersion {
		parts = append([]string{"version " + r.FromVersion + " -> " + r.ToVersion}, parts...)
	}
	if len(parts) == 0 {
		return "settings"
	}
	return strings.Join(parts, ", ")
}

func checkText(c v1alpha2.RolloutCheck) string {
	if c.Message == "" {
		return c.Name
	}
	return c.Name + ": " + c.Message
}

func paintOfRollout(phase RolloutPhase) ui.Paint {
	switch phase {
	case RolloutFailed, RolloutStopped:
		return ui.Red
	default:
		return ui.Yellow
	}
}

func paintOfUpdate(state UpdateState) ui.Paint {
	switch state {
	case UpdateDone:
		return ui.Green
	case UpdateNow, UpdateOnPodDelete:
		return ui.Yellow
	case UpdateFailed:
		return ui.Red
	default:
		return ui.Plain
	}
}
