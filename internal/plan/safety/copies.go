package safety

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Volumes of members, volumes that are prepared, set aside or retained, snapshots and archives are all copies of the data. Each has a
// position in a history, and a mark that says whether it can be trusted. This file has the two invariants for them.

// dataInvariant is a condition that has to hold before data is deleted or copied.
type dataInvariant struct{ name, doc, broken string }

var (
	newestCopyStays = dataInvariant{"NewestCopyStays",
		"Data is deleted only if a quorum serves it or its successors, another usable copy is at least as new, or a user has given it up.",
		" may be the newest copy of the data"}
	notWrong = dataInvariant{"NotWrong",
		"No new member, promoted spare, recovery or restore gets data that is known to be wrong. A recovery or a restore uses wrong or " +
			"disputed data only if a user names it, and nothing else.",
		" may have wrong data"}
)

func (inv dataInvariant) check(isBroken bool, name string) model.Refusal {
	if isBroken {
		return model.Refusal{Invariant: inv.name, Why: name + inv.broken}
	}
	return model.Refusal{}
}

// MayDeleteData decides whether a volume that no member uses may be deleted, or a directory on one.
func MayDeleteData(c model.Cluster, name string) model.Refusal {
	return newestCopyStays.check(!servesSoundData(c) && !isSuperseded(c, name), name)
}

// mayDeleteDataOf decides whether the Pod and the volume of m may go.
func mayDeleteDataOf(c model.Cluster, m model.Member) model.Refusal {
	othersServe := c.HasMemberList && m.Role == model.Unlisted
	isGivenUp := c.Recovery.Phase == model.RecoveryReplacing
	hasNoOwnData := !c.IsFormed() && !m.Recorded && (c.Restore.Wanted || c.LegacyAdoption.Unstarted)
	return newestCopyStays.check(!othersServe && !isGivenUp && !hasNoOwnData && !m.RemovalConfirmed(), m.Name)
}

func servesSoundData(c model.Cluster) bool {
	return c.HasMemberList && c.Count(func(m model.Member) bool { return model.IsHealthyVoter(m) && m.Data.IsSound() }) > 0
}

// isSuperseded reports whether a successor has left the named copy, and it is empty or no newer than one that is usable right now.
// An earlier inspection does not show that: the volume may have been lost since.
func isSuperseded(c model.Cluster, name string) bool {
	r := c.Recovery
	left, ok := model.FindSource(r.Prepared, name)
	if !ok {
		_, hasData := NewestData(r) // a directory on a shared volume has no record, and takes the space that the next successor needs
		return hasData && slices.ContainsFunc(r.UnusedDirectories, func(u model.UnusedData) bool { return u.Abandoned && u.Name() == name })
	}
	supersedes := func(o model.DataSource) bool {
		isOpen := o.Name == r.Successor.Volume && r.Successor.State == model.SuccessorVerified
		isUsable := o.Name != name && o.State == model.Read && (o.IsSound() || !left.IsSound())
		return (isOpen || o.IsBackup()) && isUsable && o.IsAsNewAs(left)
	}
	isEmpty := left.MightBeEmpty && left.State == model.Unreadable
	return isEmpty || c.IsResponding(left.OriginalMember) || slices.ContainsFunc(slices.Concat(r.Sources, r.Prepared), supersedes)
}

// mayCopyLeader decides whether a learner may receive the leader's database. In a dispute it may: it then belongs to the leader's group.
func mayCopyLeader(c model.Cluster) model.Refusal {
	leader, _ := c.FirstMember(model.IsLeader)
	return notWrong.check(leader.Data.IsWrong(), "the leader "+leader.Name)
}

// mayCopy decides whether a new cluster may get its data from the named source.
func mayCopy(c model.Cluster, name string) model.Refusal {
	s, ok := model.FindSource(c.Recovery.Sources, name)
	return notWrong.check(!ok || !MayUseSource(c.Recovery, s), name)
}

// MayUseSource reports whether s is sound, or a user has chosen its data. A request that names different data leaves the choice to the
// operator.
func MayUseSource(r model.Recovery, s model.DataSource) bool {
	hasOtherData := func(o model.DataSource) bool {
		return o.Name != s.Name && (o.IsSound() || o.Group != s.Group || s.Group == "")
	}
	isChosen := r.HasDataSource || r.Phase == model.RecoveryReplacing
	return s.IsSound() || (isChosen && !slices.ContainsFunc(r.Sources, hasOtherData))
}

// MustReadSource reports whether s matters. Wrong data does not, unless an orphaned member may write to it: that member has to be within
// reach.
func MustReadSource(r model.Recovery, s model.DataSource) bool {
	return MayUseSource(r, s) || (r.IsInitial && s.InUse)
}

// newestSource returns the newest of the sources that count and may be used.
func newestSource(r model.Recovery, counts func(model.DataSource) bool) (newest model.DataSource, ok bool) {
	isCandidate := func(s model.DataSource) bool {
		original, hasOriginal := model.FindSource(r.Sources, s.Original) // it is at least as new, and its WAL shows how new
		return counts(s) && MayUseSource(r, s) && (!hasOriginal || !counts(original))
	}
	for _, s := range r.Sources {
		if isCandidate(s) && (!ok || s.IsNewerThan(newest)) {
			newest = s
			ok = true
		}
	}
	for _, s := range r.Sources { // among equals, the one that is copied already
		if isCandidate(s) && s.Name == r.Successor.Source && s.EndsLike(newest.Position) && s.Revision >= newest.Revision {
			return s, true
		}
	}
	return newest, ok
}

// NewestData returns the newest of the copies that were read and can be used.
func NewestData(r model.Recovery) (model.DataSource, bool) {
	return newestSource(r, func(s model.DataSource) bool { return s.State == model.Read })
}
