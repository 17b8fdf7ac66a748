package recovery

import (
	"cmp"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// After a permanent loss of quorum, no member commits an entry. So a successor can restore the data while the user still decides. For
// example, b and c have lost their volumes, and the WAL of a ends at index 700:
//
//	no request   d copies the data of a, which keeps running. d restores it, and reports that its copy ended at 700.
//	Checking     Nothing is left to do.
//	Stopping     a pauses, and its WAL is read again. If it still ends at 700, d is used. Otherwise e replaces d, and copies the data again.
//
// Such a successor is speculative: only that comparison makes it safe. If the request comes first, d takes the same steps in Checking.

// PreparationAfter returns the preparation that the status should record, whichever rule has made the decision d.
func PreparationAfter(c model.Cluster, d model.Decision) model.Preparation {
	p, next := decidePreparation(c)
	if _, begins := next.Step.(model.NameSuccessor); begins && next.Step != d.Step {
		return model.Preparation{State: model.PreparationWaiting, Message: "repairs go first, also those of other clusters (limits.replacements)"}
	}
	return p
}

// PrepareInAdvance takes the steps of a preparation. It never waits, so the status keeps reporting the loss of quorum.
func PrepareInAdvance(c model.Cluster) (model.Decision, bool) {
	_, d := decidePreparation(c)
	d.Reason = reasons.QuorumLost
	d.Message = "preparing for a recovery: " + d.Message
	isRecorded := c.Recovery.Preparation.State != "" // an older CRD would drop the successor from the status
	return d, d.IsStep() && isRecorded
}

func decidePreparation(c model.Cluster) (model.Preparation, model.Decision) {
	r := c.Recovery
	source, _ := safety.PlannedData(c)
	hindered, needsRoom := c.FirstMember(func(m model.Member) bool { return needsRoomOfSuccessor(c, m) })
	switch {
	case !c.IsQuorumGone() || r.IsActive() || c.Want == 0 || c.Join != nil:
		return model.Preparation{}, model.Decision{}
	case r.Preparation.State == model.PreparationFailed:
		return r.Preparation, model.Decision{}
	case c.Disabled && r.Successor.State != model.SuccessorVerified:
		return model.Preparation{State: model.PreparationWaiting, Message: "reconciliation is disabled", KeepsSuccessor: true}, model.Decision{}
	case source.Name != "" && source.Name == r.Successor.Volume: // it is set aside, and then copied like any other volume
		return model.Preparation{
			State: model.PreparationWaiting, Message: source.Name + " has the newest data, because its original is lost",
		}, model.Decision{}
	case needsRoom:
		return model.Preparation{State: model.PreparationWaiting, Message: hindered.Name + " needs a node or quota first"}, model.Decision{}
	}
	if why := preparationObstacle(c, source); why != "" {
		return model.Preparation{State: model.PreparationWaiting, Message: why, KeepsSuccessor: true}, model.Decision{}
	}
	return advancePreparation(c, source)
}

func needsRoomOfSuccessor(c model.Cluster, m model.Member) bool {
	return c.RemainsOf(m) != model.Gone && !model.IsOnUnreachableNode(m) && m.Recorded && (m.LacksCapacity || m.Disk.Refused)
}

// preparationObstacle returns why source is not restored now, or an empty string.
func preparationObstacle(c model.Cluster, source model.DataSource) string {
	mightBeNewer := func(s model.DataSource) bool {
		isAwaited := s.State == model.Reading && s.ReadingFor < readingTimeout && !maySkip(c, s)
		return isAwaited || (s.IsPending() && s.Name == c.Recovery.Successor.Source)
	}
	switch {
	case source.Name == "":
		return "no copy of the data can be used"
	case source.Kind == model.InArchive, source.Kind == model.InMember: // no WAL could show later that the copy is still current
		return source.Name + " may still change, so it is restored only after the request"
	case source.LacksSELinuxLevel:
		return source.Member + " has no SELinux level, so its volume is read only after the request"
	case source.IsPending():
		return cmp.Or(c.RefusalOf(model.ReadData{Source: source.Name}), "reading "+source.Name+source.Why)
	case slices.ContainsFunc(c.Recovery.Sources, mightBeNewer):
		return "reading the remaining volumes"
	}
	return ""
}

func advancePreparation(c model.Cluster, source model.DataSource) (model.Preparation, model.Decision) {
	n := c.Recovery.Successor
	switch {
	case n.State == model.SuccessorFailed, n.State == model.SuccessorLost:
		return model.Preparation{State: model.PreparationFailed, Message: n.Problem}, model.Decision{}
	case n.State == model.NoSuccessor, isOutdatedFor(n, source) && n.Age >= placementTimeout:
		d, _ := nameSuccessor(true)
		return model.Preparation{State: model.PreparationRunning, Message: d.Message, KeepsSuccessor: true}, d
	case isOutdatedFor(n, source): // a source that keeps changing must not cost a volume each time
		return model.Preparation{
			State: model.PreparationWaiting, Message: "the data or the settings for " + n.Name + " have changed", KeepsSuccessor: true,
		}, model.Decision{}
	case n.State == model.SuccessorVerified:
		return model.Preparation{
			State: model.PreparationComplete, Message: "the new member " + n.Name + " has restored " + source.Name, KeepsSuccessor: true,
		}, model.Decision{}
	}
	d, ok := createSuccessor(c, source)
	if !ok {
		d, _ = awaitSuccessorData(c, source)
	}
	message := cmp.Or(c.RefusalOf(d.Step), d.Message)
	if isSpeculationStuck(c, source) {
		return model.Preparation{State: model.PreparationFailed, Message: "timed out: " + message}, model.Decision{}
	}
	return model.Preparation{State: model.PreparationRunning, Message: message, KeepsSuccessor: true}, d
}

func isSpeculationStuck(c model.Cluster, source model.DataSource) bool {
	n := c.Recovery.Successor
	lacksSender := n.State < model.SuccessorRestoring && (source.Sender == model.NoSender || source.Sender == model.SenderStarting)
	return isSuccessorStuck(c, source) || (lacksSender && n.Age >= model.StartTimeout)
}

// whySpeculationFailed returns why a requested recovery needs an ordinary successor instead of its speculative one, or an empty string.
func whySpeculationFailed(c model.Cluster) string {
	switch n := c.Recovery.Successor; {
	case !n.Speculative:
		return ""
	case n.State == model.SuccessorFailed:
		return n.Problem
	case c.HasMemberList:
		return "the quorum is back"
	case n.State != model.SuccessorVerified && c.Recovery.Phase == model.RecoveryStopping:
		return "the members have stopped before " + n.Name + " was ready"
	}
	return ""
}

// lacksRoomForSpeculation reports whether a recovery with a speculative successor waits for room on the node of s. An ordinary successor
// needs one Pod less there, because the inspection Pod is also its sender.
func lacksRoomForSpeculation(c model.Cluster, s model.DataSource) bool {
	n := c.Recovery.Successor
	isAwaited := (s.State == model.Reading && !maySkip(c, s)) || (s.State == model.Read && n.State < model.SuccessorRestoring)
	return n.Speculative && s.IsNodeFull && isAwaited
}

// hasStaleCopy reports whether the copy of a speculative successor may differ from the volume source. While that is in use, it was
// inspected at another time, so only a later end of its WAL counts.
func hasStaleCopy(n model.Successor, source model.DataSource) bool {
	if !n.Speculative || n.State != model.SuccessorVerified || source.Kind != model.OnVolume || source.Original != "" {
		return false
	}
	if source.InUse {
		return !n.Copy.HasLog() || (!source.EndsLike(n.Copy.Position) && source.IsNewerThan(n.Copy))
	}
	return !source.EndsLike(n.Copy.Position)
}

// NeedsScan reports whether an inspection of s must read the whole database to find damage. It need not if etcd has opened a copy of s.
func NeedsScan(n model.Successor, s model.DataSource) bool {
	return n.State != model.SuccessorVerified || n.Source != s.Name
}
