package model

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// SourceKind says where a copy of the data is, with the same values as in package v1alpha2.
type SourceKind string

// The kinds of sources.
const (
	OnVolume   SourceKind = "Volume"
	InSnapshot SourceKind = "Snapshot"
	InArchive  SourceKind = "Archive"
	InMember   SourceKind = "Member" // a member that runs, and cannot pause
)

// DataSource is a copy of the data: a volume, a snapshot, an archive or a running member.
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

// IsNewerThan compares two sources. Raft logs of the same cluster are compared as in an election: by the term and index of the last entry.
// Otherwise the revision decides, because a snapshot has no Raft log, and terms restart after a recovery. A snapshot can be newer than a
// member that was down for long.
func (s DataSource) IsNewerThan(other DataSource) bool {
	switch {
	case s.HasLongerLogThan(other.Position), other.HasLongerLogThan(s.Position):
		return s.HasLongerLogThan(other.Position)
	case staleness[s.Kind] != staleness[other.Kind] && (min(s.Revision, other.Revision) == 0 || s.Revision == other.Revision):
		return staleness[s.Kind] < staleness[other.Kind]
	case s.Revision != other.Revision:
		return s.Revision > other.Revision
	}
	return s.CurrentAt.After(other.CurrentAt)
}

// IsAsNewAs reports whether s has all that other has. The revisions of two clusters do not show that.
func (s DataSource) IsAsNewAs(other DataSource) bool {
	return s.Name == other.Original || s.EndsLike(other.Position) || (s.ClusterID == other.ClusterID && !other.IsNewerThan(s))
}

// HasLog reports whether the end of a Raft log was read. A backup has none.
func (p Position) HasLog() bool { return p.Index > 0 }

// HasLongerLogThan reports whether both are Raft logs of the same cluster, and p would win an election against other.
func (p Position) HasLongerLogThan(other Position) bool {
	areLogs := p.HasLog() && other.HasLog() && p.ClusterID == other.ClusterID
	return areLogs && (p.Term > other.Term || (p.Term == other.Term && p.Index > other.Index))
}

// EndsLike reports whether two Raft logs end with the same entry. Raft guarantees that all earlier entries are then the same too.
func (p Position) EndsLike(other Position) bool {
	return p.HasLog() && p.ClusterID == other.ClusterID && p.Term == other.Term && p.Index == other.Index
}

// FindSource returns the data source with this name.
func FindSource(all []DataSource, name string) (DataSource, bool) {
	if i := slices.IndexFunc(all, func(s DataSource) bool { return s.Name == name }); i >= 0 {
		return all[i], true
	}
	return DataSource{}, false
}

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

// IsPending reports whether s is still to be read.
func (s DataSource) IsPending() bool { return s.State == NotRead || s.State == Reading }

// IsSilent reports whether s is a member that has not reported its revision. It may be ahead of all other data sources.
func (s DataSource) IsSilent() bool { return s.Kind == InMember && s.Revision == 0 }
