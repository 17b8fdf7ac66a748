package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A recovery restores one copy of the data: a member's volume, a snapshot, an archive or a running member. This file chooses the copy.
// Inspection Pods mount the volumes read-only, and report where each Raft log ends. The newest copy wins, unless it could lose more writes
// than the user has confirmed.

// ReadingState is how far the operator has read a copy of the data.
type ReadingState int

// The states of reading. Only volumes need a Pod to be read: the other kinds begin as Read or Unreadable.
const (
	NotRead    ReadingState = iota
	Reading                 // a Pod is reading it
	Read                    // it can be used
	Unreadable              // it cannot be used
)

// SenderState is the state of the Pod that streams a data source to the successor. See startSender.
type SenderState int

// The states of a sender.
const (
	NeedsNoSender SenderState = iota // the copy is not on a volume
	NoSender
	SenderStarting
	SenderReady
	SenderKnown // the successor knows the sender's address
)

// LossBound is what the status guarantees about a recovery: its data source, and the most that it can lose.
type LossBound struct {
	Name      string
	CurrentAt time.Time // no write before this time is lost
	Complete  bool      // no write is lost
}

// readingTimeout is how long a recovery waits for the inspection of a volume that it can skip.
const readingTimeout = time.Minute

func (s DataSource) isPending() bool { return s.State == NotRead || s.State == Reading }

func (s DataSource) isLate() bool { return s.ReadingFor >= readingTimeout }

// isSilent reports whether s is a member that has not reported its revision. It may be ahead of all other data sources.
func (s DataSource) isSilent() bool { return s.Kind == InMember && s.Revision == 0 }

// describe names s for messages. Which volume in use is the newest is unknown until the members have stopped.
func (s DataSource) describe() string {
	if s.InUse || s.Name == "" {
		return "the newest data"
	}
	return s.Name
}

// newest returns the newest of the sources that count and may be used.
func (r Recovery) newest(counts func(DataSource) bool) (newest DataSource, ok bool) {
	isCandidate := func(s DataSource) bool {
		original, hasOriginal := findCopy(r.Sources, s.Original) // it is at least as new, and its WAL shows how new
		return counts(s) && r.mayUse(s) && (!hasOriginal || !counts(original))
	}
	for _, s := range r.Sources {
		if isCandidate(s) && (!ok || s.isNewerThan(newest)) {
			newest = s
			ok = true
		}
	}
	for _, s := range r.Sources { // among equals, the one that is copied already
		if isCandidate(s) && s.Name == r.Successor.Source && s.endsLike(newest.Position) && s.Revision >= newest.Revision {
			return s, true
		}
	}
	return newest, ok
}

// IsOutOfReach reports whether a member with this failure can be neither stopped nor read. A recovery ignores such a spare, which serves no
// clients. For any other member, the user must confirm that the node is powered off.
func IsOutOfReach(failure string) bool {
	return failure == reasons.NodeLost || failure == reasons.NodeDown
}

func (r Recovery) isUnpausable(m Member) bool { return slices.Contains(r.Unpausable, m.Name) }

// withMembersToPause returns c with the members that a recovery pauses. A spare pauses only so that its volume can be copied.
func (c Cluster) withMembersToPause() Cluster {
	spares := c.onlySpares().membersThat(func(m Member) bool {
		return slices.ContainsFunc(c.Recovery.Sources, func(s DataSource) bool { return s.Member == m.Name && s.State != Unreadable })
	})
	c.Members = slices.DeleteFunc(slices.Concat(c.Members, spares), c.Recovery.isUnpausable)
	return c
}

// NewestData returns the newest of the copies that were read and can be used.
func (r Recovery) NewestData() (DataSource, bool) {
	return r.newest(func(s DataSource) bool { return s.State == Read })
}

// PlannedData returns the source that a recovery would use. A volume counts before it was inspected, unless its member is known to have no
// usable data. Otherwise users would be asked to confirm an older snapshot only because a disk attaches slowly.
func (c Cluster) PlannedData() (DataSource, bool) {
	return c.Recovery.newest(func(s DataSource) bool {
		m, _ := c.withSpares().findMember(s.Member)
		isPromising := !s.MightBeEmpty && !m.DataUnusable() && m.LossReason != reasons.NodeLost
		return s.State == Read || (s.isPending() && isPromising)
	})
}

// LossBoundOf returns what a recovery from s, the newest source, may lose. It loses nothing if the Raft logs of enough voters were read
// (see IsDataComplete), and s is a sound Raft log that is at least as long. It then has all their acknowledged writes, even if it is a
// learner's.
func (r Recovery) LossBoundOf(s DataSource) LossBound {
	logs := 0
	for _, other := range r.Sources {
		if other.Voter && other.State == Read && other.Index > 0 && other.ClusterID == s.ClusterID && !other.hasLongerLogThan(s.Position) {
			logs++
		}
	}
	return LossBound{s.Name, s.CurrentAt, s.Index > 0 && s.IsSound() && IsDataComplete(r.Voters, logs)}
}

// IsWithinLossBound reports whether a recovery from s, the newest source, loses no more than the user has confirmed.
func (r Recovery) IsWithinLossBound(agreed LossBound, s DataSource) bool {
	if complete := r.LossBoundOf(s).Complete; complete || agreed.Complete {
		return complete
	}
	// s is the newest source. So if the confirmed source was read too, s is at least as new.
	confirmed, _ := findCopy(r.Sources, agreed.Name)
	isNewer := confirmed.State == Read && !confirmed.isSilent() && r.mayUse(confirmed)
	isLater := !agreed.CurrentAt.IsZero() && !s.CurrentAt.Before(agreed.CurrentAt)
	return agreed.Name == "" || agreed.Name == s.Name || isNewer || isLater
}

// readRemains reads the volumes that are left after a permanent loss of quorum, so that users see what a recovery can save.
// It runs without a request, so it must not crash a member that is left.
func readRemains(c Cluster) (Decision, bool) {
	if !c.IsQuorumGone() || c.Recovery.isActive() {
		return noDecision()
	}
	c.Recovery.Sources = slices.DeleteFunc(slices.Clone(c.Recovery.Sources), func(s DataSource) bool { return s.LacksSELinuxLevel })
	d, ok := readVolumes(c)
	d.Reason = reasons.QuorumLost
	return d, ok
}

// readVolumes creates the inspection Pods, which read all volumes in parallel.
func readVolumes(c Cluster) (Decision, bool) {
	for _, s := range c.Recovery.Sources {
		if s.State == NotRead && !c.isOnNodeOff(s) && !c.wasRefused(ReadData{s.Name}) {
			return readSource(s)
		}
	}
	return noDecision()
}

func readSource(s DataSource) (Decision, bool) {
	return takeStep(ReadData{s.Name}, reasons.Recovering, "reading "+s.Name+" (read-only) for a recovery")
}

func (c Cluster) isOnNodeOff(s DataSource) bool {
	m, ok := c.withSpares().findMember(s.Member)
	return ok && !m.DataLost() && c.RemainsOf(m) == Gone
}

// chooseSource returns the source to recover from. If that is not known yet, it returns the next step or wait, and true.
func chooseSource(c Cluster) (DataSource, Decision, bool) {
	r := c.Recovery
	newest, found := r.NewestData()
	suffices := found && r.IsWithinLossBound(r.ConfirmedLoss, newest)
	d, ok := readVolumes(c)
	if !ok {
		d, ok = awaitReading(c, newest, suffices)
	}
	switch {
	case ok:
	case !found, c.lacksNamedVolume(newest):
		d, ok = c.failRecovery("the data cannot be used: " + r.sourceProblems())
	case !suffices:
		d, ok = c.failRecovery(fmt.Sprintf("the recovery could lose more writes than you confirmed: %s; to recover from %s, "+
			"use %s", r.sourceProblems(), newest.Name, c.command("recover", "--from", newest.Name)))
	}
	return newest, d, ok
}

// mustRead reports whether s matters. Wrong data does not, unless an orphaned member may write to it: that member has to be within reach.
func (r Recovery) mustRead(s DataSource) bool { return r.mayUse(s) || (r.IsInitial && s.InUse) }

// lacksNamedVolume reports whether a volume that the user has named is unreadable, and may have the last writes. For a serving cluster,
// skipping it needs force. A new cluster does not know how many voters there were, so it skips none.
func (c Cluster) lacksNamedVolume(newest DataSource) bool {
	r := c.Recovery
	isNeeded := func(s DataSource) bool { return s.State == Unreadable && r.mustRead(s) && (s.InUse || r.IsInitial) }
	mightLoseWrites := r.IsInitial || (r.HasDataSource && c.HasMemberList && !r.Force && !r.LossBoundOf(newest).Complete)
	return mightLoseWrites && slices.ContainsFunc(r.Sources, isNeeded)
}

// awaitReading waits for a volume that may have newer data than the others. If the inspected sources already meet what the user confirmed
// (suffices), it waits at most readingTimeout for a volume that maySkip accepts.
func awaitReading(c Cluster, newest DataSource, suffices bool) (Decision, bool) {
	for _, s := range c.Recovery.Sources {
		switch {
		case !s.isPending(), c.isOnNodeOff(s), suffices && c.isDispensable(s, newest):
			continue
		case s.State == NotRead:
			return readSource(s) // Kubernetes has refused this step; the caller reports why
		case s.isLate():
			advice, obstacle := c.skipAdvice(s, suffices)
			return obstacle.mark(c.awaitInRecovery("reading " + s.Name + s.Why + advice))
		}
		return c.awaitInRecovery("reading " + s.Name + s.Why)
	}
	return noDecision()
}

// isDispensable reports whether a recovery from newest need not wait any longer for the inspection of s.
func (c Cluster) isDispensable(s, newest DataSource) bool {
	isKnownAsOlder := s.Original != "" && (s.Original == newest.Name || !s.isNewerThan(newest))
	return isKnownAsOlder || (c.maySkip(s) && (s.isLate() || s.InUse))
}

// skipAdvice returns advice for a message about a volume that stays unread, or an empty string.
func (c Cluster) skipAdvice(s DataSource, suffices bool) (string, RecoveryObstacle) {
	switch {
	case c.Recovery.awaitsInitialData():
		return "; " + c.Origin.otherVolumesAdvice(), ""
	case suffices && (!c.IsResponding(s.Member) || c.isSpare(s.Member)):
		return "; to skip it, use " + c.command("recover", "--yes --force"), ""
	case !c.canAbortRecovery():
		return "; if it is lost, use " + c.command("restore", "--in-place") + " with a snapshot, or with --from previous --force", noUsableData
	}
	return "", ""
}

// maySkip reports whether a recovery can do without s: it must not be used, its member has lost its data or may have none, it belongs
// to an unreachable spare, or the user has set force.
func (c Cluster) maySkip(s DataSource) bool {
	m, _ := c.withSpares().findMember(s.Member)
	switch {
	case s.Name == c.Recovery.ConfirmedLoss.Name:
		return false
	case !c.Recovery.mustRead(s):
		return true
	case c.isSpare(s.Member):
		return !isResponding(m) || c.Recovery.Force
	}
	return !isResponding(m) && (m.DataLost() || s.MightBeEmpty || c.Recovery.Force)
}

func (r Recovery) sourceProblems() string {
	var problems []string
	needsChoice := false
	for _, s := range r.Sources {
		switch {
		case s.State == Unreadable:
			problems = append(problems, s.Name+": "+s.Why)
		case !r.mayUse(s):
			problems = append(problems, s.Name+": "+s.Explain())
			needsChoice = true
		case s.isSilent():
			problems = append(problems, s.Name+" does not respond")
		}
	}
	if needsChoice {
		problems = append(problems, "to use such data, name only its volumes with --from volume/PVC")
	}
	if len(problems) == 0 {
		return "the data source is gone, or on a node that is powered off"
	}
	return strings.Join(problems, "; ")
}
