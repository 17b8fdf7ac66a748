// Package compaction follows the compactions of a cluster through the metrics of its members. It finds who compacts, what a compaction
// would free, and which members lack the hash of the last one. docs/design/compaction.md has the reasons.
package compaction

import (
	"slices"
	"time"
)

// KeptHistory is how much history stays when the operator compacts. Watches that were interrupted for a moment can then resume.
const KeptHistory = 30 * time.Second

const (
	routineInterval = time.Minute     // between two readings of the metrics
	plannedInterval = 5 * time.Second // while an early compaction is planned
	// clientCompactionWindow is how long after a client's compaction another one is expected. It covers an hourly job.
	clientCompactionWindow = 2 * time.Hour
	// putsPerOldValue is a threshold: a compaction is not worthwhile if at most one in this many puts overwrites a value.
	putsPerOldValue = 20
)

// Metrics mirrors etcd.MVCC, which explains the fields.
type Metrics struct {
	Revision, Keys  int64
	CompactRevision int64
	CompactedAt     time.Time
	SendsSnapshot   bool
	Watchers        int64

	Leases                             int64
	Puts                               int64
	CompactionsBegun, CompactionsEnded int64
	FullHashes                         int64
	HashCallsBegun, HashCallsEnded     int64
}

// Member is a voter or a learner.
type Member struct {
	Name            string
	Leads, Responds bool
	UpFor           time.Duration
	Metrics         *Metrics // nil if they were not read
}

// Round is one observation of a cluster.
type Round struct {
	Time            time.Time
	Members         []Member
	Revision        int64
	InUse           int64 // bytes in the fullest database
	PlannedRevision int64 // revision of the compaction that the operator has planned or done; 0 if there is none

	CheckTime      time.Duration // between two of etcd's compact hash checks
	HasFullHashing bool          // the spec enables etcd's periodic corruption check, which hashes all data
}

func (r Round) leader() Member {
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return m.Leads }); i >= 0 {
		return r.Members[i]
	}
	return Member{}
}

// Findings are the Tracker's results. They are empty while nothing is known.
type Findings struct {
	CompactRevision, Keys int64
	Counts                Counts // only for advice

	AgedRevision int64 // a revision that is at least as old as KeptHistory
	Growth       int64 // of the space in use since AgedRevision, in bytes per second

	NewKeysUpTo    int64 // up to this revision, the history has hardly any old values or deleted keys
	ClientCompacts bool  // a client, such as kube-apiserver, has compacted recently
	SendsSnapshot  bool  // a member is sending a Raft snapshot

	MemberWithoutHash string // a member without the hash of the last compaction, which the leader will probably query
	RehashingMember   string // a member that has hashed its whole database for such a query
}

// Tracker accumulates Findings over successive rounds. The zero value is ready to use.
type Tracker struct {
	Findings

	read          Round     // the last round in which metrics were due
	leader        Metrics   // the leader's last metrics
	older, newer  point     // two samples, at least KeptHistory apart
	newKeys       revisions // a range in which nearly all puts added a key
	clientCompact time.Time // when a client last compacted
	check         hashCheck
}

type point struct {
	time            time.Time
	revision, inUse int64
}

type revisions struct{ after, upTo int64 }

// NeedsMetrics reports whether the caller must fill in the members' metrics before Next.
func (t Tracker) NeedsMetrics(r Round) bool {
	since := r.Time.Sub(t.read.Time)
	isSame := func(before, m Member) bool {
		return m.Name == before.Name && m.Leads == before.Leads && m.Responds == before.Responds && m.UpFor >= before.UpFor
	}
	switch {
	case t.MemberWithoutHash != "", r.PlannedRevision != t.read.PlannedRevision, !slices.EqualFunc(t.read.Members, r.Members, isSame):
		return true
	case r.PlannedRevision > 0:
		return since >= plannedInterval
	}
	return since >= routineInterval
}

// Next returns the tracker after a round.
func (t Tracker) Next(r Round) Tracker {
	t.noteGrowth(r)
	if !t.NeedsMetrics(r) {
		return t
	}
	t.MemberWithoutHash = ""
	t.RehashingMember = ""
	if now := r.leader().Metrics; now != nil {
		t.noteCompaction(r, *now)
		t.noteNewKeys(*now)
		t.MemberWithoutHash = t.check.follow(r)
		t.RehashingMember = t.check.rehashes
		t.CompactRevision = now.CompactRevision
		t.Keys = now.Keys
		t.leader = *now
	}
	t.noteCounts(r)
	t.SendsSnapshot = slices.ContainsFunc(r.Members, func(m Member) bool { return m.Metrics != nil && m.Metrics.SendsSnapshot })
	t.ClientCompacts = r.Time.Sub(t.clientCompact) < clientCompactionWindow
	t.read = r
	return t
}

func (t *Tracker) noteGrowth(r Round) {
	if r.Time.Sub(t.newer.time) >= KeptHistory {
		t.older = t.newer
		t.newer = point{r.Time, r.Revision, r.InUse}
	}
	t.AgedRevision = t.older.revision
	if t.AgedRevision > 0 {
		t.Growth = (r.InUse - t.older.inUse) / max(int64(r.Time.Sub(t.older.time).Seconds()), 1)
	}
}

// noteCompaction attributes each compaction to a client, unless the operator is known to have planned it.
func (t *Tracker) noteCompaction(r Round, now Metrics) {
	revision := now.CompactRevision
	isOwn := revision == r.PlannedRevision || revision == t.read.PlannedRevision || t.check.isRemediation(revision)
	switch {
	case isOwn || revision <= t.CompactRevision:
	case t.leader.Revision == 0 && now.CompactedAt.Before(r.Time): // it is older than the first round
		t.clientCompact = now.CompactedAt
	default:
		t.clientCompact = r.Time
	}
}

// noteNewKeys compares puts and keys: each put that has not added a key has left an old value. After a restart or a leader change, the
// counters are not comparable, so the revisions in between count as worth a compaction.
func (t *Tracker) noteNewKeys(now Metrics) {
	before := t.leader
	oldest := max(now.CompactRevision, 1)
	puts := now.Puts - before.Puts
	oldValues := puts - (now.Keys - before.Keys)
	uncounted := now.Revision - max(before.Revision, 1) - puts
	onlyAdds := max(oldValues, -oldValues, uncounted)*putsPerOldValue <= puts
	beginsHistory := t.newKeys.after <= oldest && oldest < t.newKeys.upTo
	switch {
	case onlyAdds && t.newKeys.upTo == before.Revision:
		t.newKeys.upTo = now.Revision
	case !beginsHistory:
		t.newKeys = revisions{now.Revision, now.Revision}
	}
	t.NewKeysUpTo = 0
	if t.newKeys.after <= oldest {
		t.NewKeysUpTo = t.newKeys.upTo
	}
}
