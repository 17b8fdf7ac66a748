package plan

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// Volumes of members, volumes that are prepared, set aside or retained, snapshots and archives are all copies of the data. Each has a
// position in a history, and a mark that says whether it can be trusted. This file has the two invariants for them.

// SourceKind says where a copy of the data is, with the same values as in package v1alpha2.
type SourceKind string

// The kinds of sources.
const (
	OnVolume   SourceKind = "Volume"
	InSnapshot SourceKind = "Snapshot"
	InArchive  SourceKind = "Archive"
	InMember   SourceKind = "Member" // a member that runs, and cannot pause
)

// DataSource is a copy of the data.
type DataSource struct {
	Name string // of the PersistentVolumeClaim, the snapshot or the member
	Kind SourceKind
	Position
	copies.Mark

	Member       string // the current member that has it; empty if there is none
	Voter        bool   // that member votes
	MightBeEmpty bool   // nothing shows that etcd has ever opened it
	InUse        bool   // it is a volume, and a member may still write to it
	State        ReadingState
	ReadingFor   time.Duration
	Sender       SenderState
	Why          string // why it cannot be used, or what its Pod waits for

	// Original is set if a successor has restored this copy, and names its source. The position is then the recorded one of that source.
	Original       string
	OriginalMember string // the member that still has the original on its volume

	LacksSELinuxLevel bool // its member runs, and may crash when another Pod mounts the volume
	IsNodeFull        bool // there is no room for the Pod that inspects it or, after that, for the Pod that sends it
}

// Position says how far a copy reaches.
type Position struct {
	CurrentAt   time.Time // when it last had every acknowledged write; zero if that is unknown
	Revision    int64     // its newest revision, or a slightly higher estimate; 0 if that is unknown
	ClusterID   string
	Term, Index uint64 // of the last entry in its Raft log; 0 if it has none, or was not read
}

// staleness ranks the kinds of sources if their revisions do not. Member data comes first, because its users and leases are exact. An
// archive comes before a snapshot, because it may extend beyond its known revision.
var staleness = map[SourceKind]int{InArchive: 1, InSnapshot: 2}

// IsBackup reports whether s is a snapshot or an archive.
func (s DataSource) IsBackup() bool { return staleness[s.Kind] > 0 }

// isNewerThan compares two sources. Raft logs of the same cluster are compared as in an election: by the term and index of the last entry.
// Otherwise the revision decides, because a snapshot has no Raft log, and terms restart after a recovery. A snapshot can be newer than a
// member that was down for long.
func (s DataSource) isNewerThan(other DataSource) bool {
	switch {
	case s.hasLongerLogThan(other.Position), other.hasLongerLogThan(s.Position):
		return s.hasLongerLogThan(other.Position)
	case staleness[s.Kind] != staleness[other.Kind] && (min(s.Revision, other.Revision) == 0 || s.Revision == other.Revision):
		return staleness[s.Kind] < staleness[other.Kind]
	case s.Revision != other.Revision:
		return s.Revision > other.Revision
	}
	return s.CurrentAt.After(other.CurrentAt)
}

// isAsNewAs reports whether s has all that other has. The revisions of two clusters do not show that.
func (s DataSource) isAsNewAs(other DataSource) bool {
	return s.Name == other.Original || s.endsLike(other.Position) || (s.ClusterID == other.ClusterID && !other.isNewerThan(s))
}

func (p Position) hasLongerLogThan(other Position) bool {
	areLogs := p.Index > 0 && other.Index > 0 && p.ClusterID == other.ClusterID
	return areLogs && (p.Term > other.Term || (p.Term == other.Term && p.Index > other.Index))
}

// endsLike reports whether two Raft logs end with the same entry. Raft guarantees that all earlier entries are then the same too.
func (p Position) endsLike(other Position) bool {
	return p.Index > 0 && p.ClusterID == other.ClusterID && p.Term == other.Term && p.Index == other.Index
}

func findCopy(all []DataSource, name string) (DataSource, bool) {
	if i := slices.IndexFunc(all, func(s DataSource) bool { return s.Name == name }); i >= 0 {
		return all[i], true
	}
	return DataSource{}, false
}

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

func (inv dataInvariant) check(isBroken bool, name string) Refusal {
	if isBroken {
		return Refusal{inv.name, name + inv.broken}
	}
	return Refusal{}
}

// mayDelete decides whether a volume that no member uses may be deleted, or a directory on one.
func mayDelete(c Cluster, name string) Refusal {
	return newestCopyStays.check(!c.servesSoundData() && !c.isSuperseded(name), name)
}

// mayDeleteDataOf decides whether the Pod and the volume of m may go.
func mayDeleteDataOf(c Cluster, m Member) Refusal {
	othersServe := c.HasMemberList && m.Role == Unlisted
	isGivenUp := c.Recovery.Phase == RecoveryReplacing
	hasNoOwnData := !c.isFormed() && !m.Recorded && (c.Restore.Wanted || c.LegacyAdoption.Unstarted)
	return newestCopyStays.check(!othersServe && !isGivenUp && !hasNoOwnData && !m.RemovalConfirmed(), m.Name)
}

func (c Cluster) servesSoundData() bool {
	return c.HasMemberList && c.count(func(m Member) bool { return isHealthyVoter(m) && m.Data.IsSound() }) > 0
}

// isSuperseded reports whether a successor has left the named copy, and it is empty or no newer than one that is usable right now.
// An earlier inspection does not show that: the volume may have been lost since.
func (c Cluster) isSuperseded(name string) bool {
	r := c.Recovery
	left, ok := findCopy(r.Prepared, name)
	if !ok {
		_, hasData := r.NewestData() // a directory on a shared volume has no record, and takes the space that the next successor needs
		return hasData && slices.ContainsFunc(r.UnusedDirectories, func(u UnusedData) bool { return u.Abandoned && u.name() == name })
	}
	supersedes := func(o DataSource) bool {
		isOpen := o.Name == r.Successor.Volume && r.Successor.State == SuccessorVerified
		isUsable := o.Name != name && o.State == Read && (o.IsSound() || !left.IsSound())
		return (isOpen || o.IsBackup()) && isUsable && o.isAsNewAs(left)
	}
	isEmpty := left.MightBeEmpty && left.State == Unreadable
	return isEmpty || c.IsResponding(left.OriginalMember) || slices.ContainsFunc(slices.Concat(r.Sources, r.Prepared), supersedes)
}

// mayCopyLeader decides whether a learner may receive the leader's database. In a dispute it may: it then belongs to the leader's group.
func mayCopyLeader(c Cluster) Refusal {
	leader, _ := c.firstMember(isLeader)
	return notWrong.check(leader.Data.IsWrong(), "the leader "+leader.Name)
}

// mayCopy decides whether a new cluster may get its data from the named source.
func mayCopy(c Cluster, name string) Refusal {
	s, ok := findCopy(c.Recovery.Sources, name)
	return notWrong.check(!ok || !c.Recovery.mayUse(s), name)
}

// mayUse reports whether s is sound, or a user has chosen its data. A request that names different data leaves the choice to the operator.
func (r Recovery) mayUse(s DataSource) bool {
	hasOtherData := func(o DataSource) bool {
		return o.Name != s.Name && (o.IsSound() || o.Group != s.Group || s.Group == "")
	}
	isChosen := r.HasDataSource || r.Phase == RecoveryReplacing
	return s.IsSound() || (isChosen && !slices.ContainsFunc(r.Sources, hasOtherData))
}
