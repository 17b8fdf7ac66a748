// Package revision calculates the starting revision of a restored cluster, for the operator and its agents.
//
// Clients must never see the revision go back. So a restore raises it to a floor that grows with the time, faster than etcd can write.
// A cluster that starts at the floor stays below it. Only data that is above the floor already needs a higher start.
package revision

import "time"

const (
	// revisionInterval assumes that a cluster averages less than 100,000 writes per second. A shorter interval would soon give revisions more
	// than 14 digits, which clients in Lua round when they print them.
	revisionInterval = 10 * time.Microsecond
	// revisionEpoch is the start of 2025. Restored clusters depend on both constants: the floor must never become lower.
	revisionEpoch = 1_735_689_600
)

// Max is the highest revision that is accepted from a backup. It leaves half of the int64 range for future writes.
const Max = 1 << 62

// Ceiling caps the starting revision that untrusted object names and records in a bucket can cause. It stays below 2^53, where
// JavaScript clients begin to round. It rises with Floor, so no cluster that started at an earlier ceiling has reached it.
func Ceiling(now time.Time) int64 { return 1<<52 + Floor(now) }

// Floor returns the minimum starting revision of a cluster that is restored now. No cluster that started at an earlier floor has
// reached it. It stays below 2^50 with any clock, because a Duration is at most 292 years.
func Floor(now time.Time) int64 {
	return max(0, int64(now.Sub(time.Unix(revisionEpoch, 0))/revisionInterval))
}

// IsAhead reports whether a cluster that had a revision at a time was not below the floor. The floor then says nothing about the
// revisions that its clients have seen.
func IsAhead(revision int64, at time.Time) bool { return revision >= Floor(at) }

// Lead returns how far the bumped revision of a cluster that is ahead was above the floor at a time. Restores add it to the floor, or
// else all restores of this data would start at the same revision.
func Lead(bumped int64, taken time.Time) int64 {
	return max(0, bumped-Floor(taken))
}
