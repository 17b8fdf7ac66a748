package status

import (
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// requestStates has the words and the colour for each state of a recovery request.
var requestStates = map[observe.RequestState]ui.Cell{
	observe.RequestWaiting: {Text: "pending", Paint: ui.Yellow}, observe.RequestRunning: {Text: "running", Paint: ui.Yellow},
	observe.RequestFailed: {Text: "failed", Paint: ui.Red}, observe.RequestNoEffect: {Text: "has no effect", Paint: ui.Red},
}

// RecoveryText renders the request for a recovery or a restore in place, if there is one.
func RecoveryText(s *observe.RequestSummary, cluster string, p ui.Page) string {
	if s == nil {
		return ""
	}
	state := requestStates[s.State]
	out := p.Field("Recovery", state.Text+": "+s.Message, state.Paint)
	if s.ExpiresAt != nil {
		out += p.Field("", "the request is valid until "+ui.Time(s.ExpiresAt.Time), ui.Plain)
	}
	if s.CanCancel {
		out += p.CommandField("", "cancel it with: kubectl etcd recover "+cluster+" --cancel", ui.Plain)
	}
	return out
}
