package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A recovery restores one copy of the data: a member's volume, a snapshot, an archive or a running member. This file chooses the copy.
// Inspection Pods mount the volumes read-only, and report where each Raft log ends. The newest copy wins, unless it could lose more writes
// than the user has confirmed.

// readingTimeout is how long a recovery waits for the inspection of a volume that it can skip.
const readingTimeout = time.Minute

func isLate(s model.DataSource) bool { return s.ReadingFor >= readingTimeout }

// describeSource names s for messages. Which volume in use is the newest is unknown until the members have stopped.
func describeSource(s model.DataSource) string {
	if s.InUse || s.Name == "" {
		return "the newest data"
	}
	return s.Name
}

// withMembersToPause returns c with the members that a recovery pauses. A spare pauses only so that its volume can be copied.
func withMembersToPause(c model.Cluster) model.Cluster {
	spares := c.OnlySpares().MembersThat(func(m model.Member) bool {
		return slices.ContainsFunc(c.Recovery.Sources, func(s model.DataSource) bool { return s.Member == m.Name && s.State != model.Unreadable })
	})
	c.Members = slices.DeleteFunc(slices.Concat(c.Members, spares), c.Recovery.IsUnpausable)
	return c
}

// ReadRemains reads the volumes that are left after a permanent loss of quorum, so that users see what a recovery can save.
// It runs without a request, so it must not crash a member that is left.
func ReadRemains(c model.Cluster) (model.Decision, bool) {
	if !c.IsQuorumGone() || c.Recovery.IsActive() {
		return model.NoDecision()
	}
	c.Recovery.Sources = slices.DeleteFunc(slices.Clone(c.Recovery.Sources), func(s model.DataSource) bool { return s.LacksSELinuxLevel })
	d, ok := readVolumes(c)
	d.Reason = reasons.QuorumLost
	return d, ok
}

// readVolumes creates the inspection Pods, which read all volumes in parallel.
func readVolumes(c model.Cluster) (model.Decision, bool) {
	for _, s := range c.Recovery.Sources {
		if s.State == model.NotRead && !isOnNodeOff(c, s) && !c.WasRefused(model.ReadData{Source: s.Name}) {
			return readSource(s)
		}
	}
	return model.NoDecision()
}

func readSource(s model.DataSource) (model.Decision, bool) {
	return model.TakeStep(model.ReadData{Source: s.Name}, reasons.Recovering, "reading "+s.Name+" (read-only) for a recovery")
}

func isOnNodeOff(c model.Cluster, s model.DataSource) bool {
	m, ok := c.WithSpares().FindMember(s.Member)
	return ok && !m.DataLost() && c.RemainsOf(m) == model.Gone
}

// chooseSource returns the source to recover from. If that is not known yet, it returns the next step or wait, and true.
func chooseSource(c model.Cluster) (model.DataSource, model.Decision, bool) {
	r := c.Recovery
	newest, found := safety.NewestData(r)
	suffices := found && safety.IsWithinLossBound(r, r.ConfirmedLoss, newest)
	d, ok := readVolumes(c)
	if !ok {
		d, ok = awaitReading(c, newest, suffices)
	}
	switch {
	case ok:
	case !found, lacksNamedVolume(c, newest):
		d, ok = failRecovery(c, "the data cannot be used: "+sourceProblems(r))
	case !suffices:
		d, ok = failRecovery(c, fmt.Sprintf("the recovery could lose more writes than you confirmed: %s; to recover from %s, "+
			"use %s", sourceProblems(r), newest.Name, c.Command("recover", "--from", newest.Name)))
	}
	return newest, d, ok
}

// lacksNamedVolume reports whether a volume that the user has named is unreadable, and may have the last writes. For a serving cluster,
// skipping it needs force. A new cluster does not know how many voters there were, so it skips none.
func lacksNamedVolume(c model.Cluster, newest model.DataSource) bool {
	r := c.Recovery
	isNeeded := func(s model.DataSource) bool {
		return s.State == model.Unreadable && safety.MustReadSource(r, s) && (s.InUse || r.IsInitial)
	}
	mightLoseWrites := r.IsInitial || (r.HasDataSource && c.HasMemberList && !r.Force && !safety.LossBoundOf(r, newest).Complete)
	return mightLoseWrites && slices.ContainsFunc(r.Sources, isNeeded)
}

// awaitReading waits for a volume that may have newer data than the others. If the inspected sources already meet what the user confirmed
// (suffices), it waits at most readingTimeout for a volume that maySkip accepts.
func awaitReading(c model.Cluster, newest model.DataSource, suffices bool) (model.Decision, bool) {
	for _, s := range c.Recovery.Sources {
		switch {
		case !s.IsPending(), isOnNodeOff(c, s), suffices && isDispensable(c, s, newest):
			continue
		case s.State == model.NotRead:
			return readSource(s) // Kubernetes has refused this step; the caller reports why
		case isLate(s):
			advice, obstacle := skipAdvice(c, s, suffices)
			return obstacle.Mark(awaitInRecovery(c, "reading "+s.Name+s.Why+advice))
		}
		return awaitInRecovery(c, "reading "+s.Name+s.Why)
	}
	return model.NoDecision()
}

// isDispensable reports whether a recovery from newest need not wait any longer for the inspection of s.
func isDispensable(c model.Cluster, s, newest model.DataSource) bool {
	isKnownAsOlder := s.Original != "" && (s.Original == newest.Name || !s.IsNewerThan(newest))
	return isKnownAsOlder || (maySkip(c, s) && (isLate(s) || s.InUse))
}

// skipAdvice returns advice for a message about a volume that stays unread, or an empty string.
func skipAdvice(c model.Cluster, s model.DataSource, suffices bool) (string, model.RecoveryObstacle) {
	switch {
	case c.Recovery.AwaitsInitialData():
		return "; " + otherVolumesAdvice(c, s.Name), ""
	case suffices && (!c.IsResponding(s.Member) || c.IsSpare(s.Member)):
		return "; to skip it, use " + c.Command("recover", "--yes --force"), ""
	case !canAbortRecovery(c):
		return "; if it is lost, use " + c.Command("restore", "--in-place") +
			" with a snapshot, or with --from previous --force", model.NoUsableData
	}
	return "", ""
}

// maySkip reports whether a recovery can do without s: it must not be used, its member has lost its data or may have none, it belongs
// to an unreachable spare, or the user has set force.
func maySkip(c model.Cluster, s model.DataSource) bool {
	m, _ := c.WithSpares().FindMember(s.Member)
	switch {
	case s.Name == c.Recovery.ConfirmedLoss.Name:
		return false
	case !safety.MustReadSource(c.Recovery, s):
		return true
	case c.IsSpare(s.Member):
		return !model.IsResponding(m) || c.Recovery.Force
	}
	return !model.IsResponding(m) && (m.DataLost() || s.MightBeEmpty || c.Recovery.Force)
}

func sourceProblems(r model.Recovery) string {
	var problems []string
	needsChoice := false
	for _, s := range r.Sources {
		switch {
		case s.State == model.Unreadable:
			problems = append(problems, s.Name+": "+s.Why)
		case !safety.MayUseSource(r, s):
			problems = append(problems, s.Name+": "+s.Explain())
			needsChoice = true
		case s.IsSilent():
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
