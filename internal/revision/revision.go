// Package revision calculates where the revisions of a restored cluster begin, for the operator and its agents.
package revision

import "time"

const (
	// revisionInterval assumes that a cluster averages less than 100,000 writes per second. A shorter one would soon give revisions more
	// than 14 digits, which clients in Lua round when they print them.
	revisionInterval = 10 * time.Microsecond
	// revisionEpoch is the start of 2025. Restored clusters depend on both constants: the floor must never become lower.
	revisionEpoch = 1_735_689_600
)

// Max is the highest revision that a backup may name. It leaves half of all revisions to the cluster.
const Max = 1 << 62

// Ceiling returns the highest revision that the names and records in a bucket can make a restore begin at. It stays below 2^53, where
// clients in JavaScript begin to round. It rises with the Floor, so no cluster that began at an earlier ceiling has reached it.
func Ceiling(now time.Time) int64 { return 1<<52 + Floor(now) }

// Floor returns the lowest revision at which a cluster begins that is restored now. The floor rises faster than etcd writes, so no
// cluster that began at an earlier floor has reached it. It stays below 2^50 with any clock, because a Duration ends at 292 years.
func Floor(now time.Time) int64 {
	return max(0, int64(now.Sub(time.Unix(revisionEpoch, 0))/revisionInterval))
}

// Lead returns how far the bumped revision of a snapshot was above the floor when it was taken. That happens in a cluster that was
// itself just restored. Restores add the lead to the floor, or else they would all begin at the bumped revision.
func Lead(bumped int64, taken time.Time) int64 {
	return max(0, bumped-Floor(taken))
}
