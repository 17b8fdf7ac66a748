package precedence

import (
	"cmp"
	"math"
	"time"
)

// overdueAfter is the wait after which work ranks with the most urgent. New work could otherwise starve it.
const overdueAfter = 30 * time.Minute

// lastRank is the rank of work that comes last, however long it has waited.
const lastRank = math.MaxInt

// OfCluster returns the priority of a replacement, rollout or move. The most endangered clusters have rank 0. unreadySince is zero for a
// cluster that is ready.
func OfCluster(rank int, unreadySince, now time.Time) Priority {
	since := cmp.Or(unreadySince, now)
	if now.Sub(since) >= overdueAfter && rank != lastRank {
		rank = min(rank, 0)
	}
	return Priority{rank, since}
}

// Snapshot is an attempt to save or verify a snapshot.
type Snapshot struct {
	Due          time.Time // when the snapshot was created, or the previous attempt to save it ended
	IsFirstSave  bool
	Degraded     bool      // its cluster is degraded
	LastSnapshot time.Time // of its cluster; zero if there is none
}

// OfSnapshot puts overdue work first, then degraded clusters, and then the cluster whose last snapshot is the oldest. Retries and
// verifications are ordered by when they became due instead, so that clusters with a broken store cannot occupy all slots.
func OfSnapshot(s Snapshot, now time.Time) Priority {
	switch {
	case now.Sub(s.Due) >= overdueAfter:
		return Priority{Rank: -2, Since: s.Due}
	case !s.IsFirstSave:
		return Priority{Since: s.Due}
	case s.Degraded:
		return Priority{Rank: -1, Since: s.Due}
	}
	return Priority{Since: s.LastSnapshot}
}

// Requeued returns the priority of work that was already queued with the priority last. A repeated request must not move it to the back.
func (c Priority) Requeued(last Priority) Priority {
	if c.Rank == last.Rank && last.Since.Before(c.Since) {
		return last
	}
	return c
}
