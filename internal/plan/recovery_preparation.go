package plan

import (
	"cmp"
	"slices"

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

// PreparationState is the progress of a preparation, with the same values as in package v1alpha2.
type PreparationState string

// The states of a preparation.
const (
	PreparationWaiting  PreparationState = "Waiting"
	PreparationRunning  PreparationState = "Running"
	PreparationComplete PreparationState = "Complete"
	PreparationFailed   PreparationState = "Failed" // final, because each attempt provisions a volume
)

// Preparation is the work on a recovery that nobody has requested yet. The zero value means that there is none.
type Preparation struct {
	State          PreparationState
	Message        string
	KeepsSuccessor bool // otherwise the status forgets the successor, whose Pod and volume are then leftovers
}

// PreparationAfter returns the preparation that the status should record, whichever rule has made the decision d.
func PreparationAfter(c Cluster, d Decision) Preparation {
	p, next := decidePreparation(c)
	if _, begins := next.Step.(NameSuccessor); begins && next.Step != d.Step {
		return Preparation{State: PreparationWaiting, Message: "repairs go first, also those of other clusters (limits.replacements)"}
	}
	return p
}

// prepareInAdvance takes the steps of a preparation. It never waits, so the status keeps reporting the loss of quorum.
func prepareInAdvance(c Cluster) (Decision, bool) {
	_, d := decidePreparation(c)
	d.Reason = reasons.QuorumLost
	d.Message = "preparing for a recovery: " + d.Message
	isRecorded := c.Recovery.Preparation.State != "" // an older CRD would drop the successor from the status
	return d, d.isStep() && isRecorded
}

func decidePreparation(c Cluster) (Preparation, Decision) {
	r := c.Recovery
	source, _ := c.PlannedData()
	hindered, needsRoom := c.firstMember(c.needsRoomOfSuccessor)
	switch {
	case !c.IsQuorumGone() || r.isActive() || c.Want == 0 || c.Join != nil:
		return Preparation{}, Decision{}
	case r.Preparation.State == PreparationFailed:
		return r.Preparation, Decision{}
	case c.Disabled && r.Successor.State != SuccessorVerified:
		return Preparation{PreparationWaiting, "reconciliation is disabled", true}, Decision{}
	case source.Name != "" && source.Name == r.Successor.Volume: // it is set aside, and then copied like any other volume
		return Preparation{State: PreparationWaiting, Message: source.Name + " has the newest data, because its original is lost"}, Decision{}
	case needsRoom:
		return Preparation{State: PreparationWaiting, Message: hindered.Name + " needs a node or quota first"}, Decision{}
	}
	if why := preparationObstacle(c, source); why != "" {
		return Preparation{PreparationWaiting, why, true}, Decision{}
	}
	return advancePreparation(c, source)
}

func (c Cluster) needsRoomOfSuccessor(m Member) bool {
	return c.RemainsOf(m) != Gone && !isOnUnreachableNode(m) && m.Recorded && (m.LacksCapacity || m.Disk.Refused)
}

// preparationObstacle returns why source is not restored now, or an empty string.
func preparationObstacle(c Cluster, source DataSource) string {
	mightBeNewer := func(s DataSource) bool {
		isAwaited := s.State == Reading && s.ReadingFor < readingTimeout && !c.maySkip(s)
		return isAwaited || (s.isPending() && s.Name == c.Recovery.Successor.Source)
	}
	switch {
	case source.Name == "":
		return "no copy of the data can be used"
	case source.Kind == InArchive, source.Kind == InMember: // no WAL could show later that the copy is still current
		return source.Name + " may still change, so it is restored only after the request"
	case source.LacksSELinuxLevel:
		return source.Member + " has no SELinux level, so its volume is read only after the request"
	case source.isPending():
		return cmp.Or(c.refusalOf(ReadData{source.Name}), "reading "+source.Name+source.Why)
	case slices.ContainsFunc(c.Recovery.Sources, mightBeNewer):
		return "reading the remaining volumes"
	}
	return ""
}

func advancePreparation(c Cluster, source DataSource) (Preparation, Decision) {
	n := c.Recovery.Successor
	switch {
	case n.State == SuccessorFailed, n.State == SuccessorLost:
		return Preparation{State: PreparationFailed, Message: n.Problem}, Decision{}
	case n.State == NoSuccessor, n.isOutdatedFor(source) && n.Age >= placementTimeout:
		d, _ := nameSuccessor(true)
		return Preparation{PreparationRunning, d.Message, true}, d
	case n.isOutdatedFor(source): // a source that keeps changing must not cost a volume each time
		return Preparation{PreparationWaiting, "the data or the settings for " + n.Name + " have changed", true}, Decision{}
	case n.State == SuccessorVerified:
		return Preparation{PreparationComplete, "the new member " + n.Name + " has restored " + source.Name, true}, Decision{}
	}
	d, ok := createSuccessor(c, source)
	if !ok {
		d, _ = awaitSuccessorData(c, source)
	}
	message := cmp.Or(c.refusalOf(d.Step), d.Message)
	if isSpeculationStuck(c, source) {
		return Preparation{State: PreparationFailed, Message: "timed out: " + message}, Decision{}
	}
	return Preparation{PreparationRunning, message, true}, d
}

func isSpeculationStuck(c Cluster, source DataSource) bool {
	n := c.Recovery.Successor
	lacksSender := n.State < SuccessorRestoring && (source.Sender == NoSender || source.Sender == SenderStarting)
	return isSuccessorStuck(c, source) || (lacksSender && n.Age >= startTimeout)
}

// whySpeculationFailed returns why a requested recovery needs an ordinary successor instead of its speculative one, or an empty string.
func whySpeculationFailed(c Cluster) string {
	switch n := c.Recovery.Successor; {
	case !n.Speculative:
		return ""
	case n.State == SuccessorFailed:
		return n.Problem
	case c.HasMemberList:
		return "the quorum is back"
	case n.State != SuccessorVerified && c.Recovery.Phase == RecoveryStopping:
		return "the members have stopped before " + n.Name + " was ready"
	}
	return ""
}

// lacksRoomForSpeculation reports whether a recovery with a speculative successor waits for room on the node of s. An ordinary successor
// needs one Pod less there, because the inspection Pod is also its sender.
func (c Cluster) lacksRoomForSpeculation(s DataSource) bool {
	n := c.Recovery.Successor
	isAwaited := (s.State == Reading && !c.maySkip(s)) || (s.State == Read && n.State < SuccessorRestoring)
	return n.Speculative && s.IsNodeFull && isAwaited
}

// hasStaleCopy reports whether the copy of a speculative successor may differ from the volume source. While that is in use, it was
// inspected at another time, so only a later end of its WAL counts.
func (n Successor) hasStaleCopy(source DataSource) bool {
	if !n.Speculative || n.State != SuccessorVerified || source.Kind != OnVolume || source.Original != "" {
		return false
	}
	if source.InUse {
		return n.Copy.Index == 0 || (!source.endsLike(n.Copy.Position) && source.isNewerThan(n.Copy))
	}
	return !source.endsLike(n.Copy.Position)
}

// NeedsScan reports whether an inspection of s must read the whole database to find damage. It need not if etcd has opened a copy of s.
func (n Successor) NeedsScan(s DataSource) bool {
	return n.State != SuccessorVerified || n.Source != s.Name
}
