package recovery

import (
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// MayRecoverWithLastGood reports whether a successor may get the recorded settings. Their version may be too old for the data, and a user
// may restore a snapshot to go back to an older one.
func MayRecoverWithLastGood(c model.Cluster) bool {
	return c.Rollout.HasRecord && !c.Versions.OutgrewLastCommon() && !model.IsNewerMinor(c.Versions.LastCommon, c.Versions.Wanted)
}

// orOtherSettings wraps a rule for the successor. If the recorded settings fail, the successor gets those in the spec, which the user may
// have corrected. If it only lacks a node or a volume, it alternates between the two.
func orOtherSettings(
	decide func(model.Cluster, model.DataSource) (model.Decision, bool),
) func(model.Cluster, model.DataSource) (model.Decision, bool) {
	return func(c model.Cluster, source model.DataSource) (model.Decision, bool) {
		d, ok := decide(c, source)
		n := c.Recovery.Successor
		_, renews := d.Step.(model.NameSuccessor)
		_, fails := d.Step.(model.RecordRecovery)
		endsOutage := fails && c.Recovery.HadQuorum && c.Recovery.HasStopped() // the members do not stay paused for another try
		if renews || endsOutage || !n.HasAlternative {
			return d, ok
		}
		switch stuck := isSuccessorStuck(c, source); {
		case n.UsesLastGoodSettings && (ok || stuck):
			return model.TakeStep(model.SwitchSettings{}, reasons.Recovering,
				n.Name+" fails to start with the last known good configuration"+problemNote(n)+": trying the current spec")
		case !ok && stuck && MayRecoverWithLastGood(c):
			return model.TakeStep(model.SwitchSettings{ToProven: true}, reasons.Recovering,
				n.Name+" fails to start with the current spec"+problemNote(n)+": trying the last known good configuration")
		}
		return d, ok
	}
}

func problemNote(n model.Successor) string {
	if n.Problem == "" {
		return ""
	}
	return " (" + n.Problem + ")"
}

func isSuccessorStuck(c model.Cluster, source model.DataSource) bool {
	n := c.Recovery.Successor
	if n.Lacks != model.LacksNothing || c.WasRefused(model.CreateSuccessorVolume{}) ||
		c.WasRefused(model.CreateSuccessorPod{Source: source.Name}) {
		return n.Age >= placementTimeout
	}
	return n.State == model.SuccessorStarting && n.Age >= model.StartTimeout
}
