// Package consistency judges the hashes of the voters' data, and decides when they are compared next.
package consistency

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
)

// Agreement is the result of a comparison of the voters' data.
type Agreement string

// The results of a comparison, with the same values as in package v1alpha2.
const (
	Agreed   Agreement = "Agreed"
	Diverged Agreement = "Diverged"
	Unclear  Agreement = "Unclear"
)

// Hash is a voter's response to a request for the hash of its data.
type Hash struct {
	ID       uint64
	Missing  string // why there is no response; empty if there is one
	Hash     uint32
	Revision int64 // last revision in the hash; 0 if the voter does not have the requested one
	Compact  int64 // first revision in the hash
}

// Result is the outcome of a comparison, with its details.
type Result struct {
	Agreement Agreement
	Revision  int64
	Compared  []uint64   // IDs of the members whose hashes were comparable, sorted
	Diverged  []uint64   // IDs of the members whose data differs from that of the majority, sorted
	Groups    [][]uint64 // IDs of the members with equal data, if the data differs and no group has a majority
	Message   string
	Hashes    []Hash // the hashes that were compared
	// Incomparable means that some hashes cover other revisions than the rest. This happens while etcd is written to or compacted.
	Incomparable bool
}

// Compare compares the hashes of all listed voters. Only hashes over the same revisions are comparable.
// A member that copied another member's database is no independent evidence. So a majority counts only if it still outvotes the other
// voters when members with a common origin share one vote.
func Compare(hashes []Hash, origins Origins) Result {
	responses := slices.DeleteFunc(slices.Clone(hashes), func(h Hash) bool { return h.Missing != "" })
	hashed := slices.DeleteFunc(slices.Clone(responses), func(h Hash) bool { return h.Revision == 0 })
	group := largestGroup(hashed, func(h Hash) [2]int64 { return [2]int64{h.Revision, h.Compact} })
	same := largestGroup(group, func(h Hash) uint32 { return h.Hash })
	c := Result{Agreement: Unclear, Compared: hashIDs(group), Incomparable: len(group) < len(responses), Hashes: responses}
	if len(group) > 0 {
		c.Revision = group[0].Revision
	}
	n := len(hashes)
	need := quorum.Size(len(hashes))
	others := slices.DeleteFunc(hashIDs(hashes), func(id uint64) bool { return slices.Contains(hashIDs(same), id) })
	switch {
	case n == 0 || len(same) < need:
		c.Message = fmt.Sprintf("%d of %d voters hold the same data at revision %d; a majority needs %d", len(same), n, c.Revision, need)
	case origins.votes(hashIDs(same)) <= origins.votes(others):
		c.Message = fmt.Sprintf("%d of %d voters hold the same data at revision %d, but are no independent majority: "+
			"some copied their data from each other", len(same), n, c.Revision)
	case len(same) == len(group):
		c.Agreement = Agreed
		c.Message = fmt.Sprintf("%d of %d voters hold the same data at revision %d", len(same), n, c.Revision)
	default:
		c.Agreement = Diverged
		c.Diverged = hashIDs(slices.DeleteFunc(slices.Clone(group), func(h Hash) bool { return h.Hash == same[0].Hash }))
		c.Message = fmt.Sprintf("%d of %d voters hold the same data at revision %d; these members hold different data: %x",
			len(same), n, c.Revision, c.Diverged)
	}
	if c.Agreement == Unclear && len(same) < len(group) {
		c.Groups = groupIDs(group)
		c.Message += fmt.Sprintf("; these groups of members hold different data: %x", c.Groups)
	}
	if len(responses) > len(group) {
		c.Message += fmt.Sprintf("; hashes not compared, because they cover a different range of revisions: %d",
			len(responses)-len(group))
	}
	for _, h := range hashes {
		if h.Missing != "" {
			c.Message += fmt.Sprintf("; member %x could not be compared: %s", h.ID, h.Missing)
		}
	}
	return c
}

// Differs reports whether voters were found to hold different data.
func (c Result) Differs() bool { return c.Agreement == Diverged || len(c.Groups) > 0 }

// groupIDs returns the members with equal hashes, the largest group first.
func groupIDs(hashes []Hash) (groups [][]uint64) {
	for left := slices.Clone(hashes); len(left) > 0; {
		same := largestGroup(left, func(h Hash) uint32 { return h.Hash })
		groups = append(groups, hashIDs(same))
		left = slices.DeleteFunc(left, func(h Hash) bool { return h.Hash == same[0].Hash })
	}
	return groups
}

// largestGroup returns the largest group of hashes with an equal key. If two groups are equally large, the first one wins.
func largestGroup[K comparable](hashes []Hash, key func(Hash) K) (most []Hash) {
	for _, h := range hashes {
		group := slices.DeleteFunc(slices.Clone(hashes), func(other Hash) bool { return key(other) != key(h) })
		if len(group) > len(most) {
			most = group
		}
	}
	return most
}

func hashIDs(hashes []Hash) []uint64 {
	var all []uint64
	for _, h := range hashes {
		all = append(all, h.ID)
	}
	slices.Sort(all)
	return all
}

// Majority returns the members that hold the same data as an independent majority.
func (c Result) Majority() []uint64 {
	if c.Agreement != Agreed && c.Agreement != Diverged {
		return nil
	}
	return without(c.Compared, c.Diverged)
}

func without(ids, others []uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(ids), func(id uint64) bool { return slices.Contains(others, id) })
}

// WithEarlier adds the members that a majority has outvoted before, unless they agree with a majority now. Such members turn the result
// Agreed into Diverged, and are no party to a dispute. Unclear stays Unclear.
func (c Result) WithEarlier(diverged []uint64) Result {
	missed := slices.Compact(slices.Sorted(slices.Values(without(diverged, slices.Concat(c.Majority(), c.Diverged)))))
	if len(missed) == 0 {
		return c
	}
	if c.Agreement == Agreed {
		c.Agreement = Diverged
	}
	var groups [][]uint64
	for _, group := range c.Groups {
		if others := without(group, missed); len(others) > 0 {
			groups = append(groups, others)
		}
	}
	c.Groups = nil
	if len(groups) > 1 {
		c.Groups = groups
	}
	c.Diverged = slices.Sorted(slices.Values(slices.Concat(c.Diverged, missed)))
	c.Message += fmt.Sprintf("; these members differed from a majority in an earlier comparison: %x", missed)
	return c
}

// Repeated combines c with a second comparison. A diverged member gets replaced, so a divergence in c counts only if the second comparison
// finds the same members. It does not count if a member's hash of the same revisions has changed in between: that member was only busy with
// a compaction.
func (c Result) Repeated(second Result) Result {
	isSame := slices.Equal(c.Diverged, second.Diverged) && slices.EqualFunc(c.Groups, second.Groups, slices.Equal)
	if !c.Differs() || (isSame && !c.isUnsettled(second)) {
		return second
	}
	second.Agreement = Unclear
	second.Diverged = nil
	second.Groups = nil
	second.Message = "two comparisons had different results: " + c.Message + "; then: " + second.Message
	return second
}

// isUnsettled reports whether a member that differs returned two different hashes of the same revisions.
func (c Result) isUnsettled(second Result) bool {
	return slices.ContainsFunc(c.Hashes, func(a Hash) bool {
		isSuspect := slices.Contains(c.Diverged, a.ID) || len(c.Groups) > 0
		return isSuspect && slices.ContainsFunc(second.Hashes, func(b Hash) bool {
			return b.ID == a.ID && b.Revision == a.Revision && b.Compact == a.Compact && b.Hash != a.Hash
		})
	})
}

const (
	// CompareRetry is the shortest time from the end of a comparison to the next one while something waits for one.
	CompareRetry = 10 * time.Second
	// pauseFactor sets the pause before a comparison that is awaited but not urgent, as a multiple of the duration of the last one.
	// Comparisons burden the members, and this limits them to a tenth of the time.
	pauseFactor = 9
	// clockResolution is the resolution of the times in status. Within it, the order of a comparison and another event is unknown.
	clockResolution = time.Second
)

// Comparisons is the state that decides when the data of a cluster is compared next.
type Comparisons struct {
	Off    bool          // no comparisons: the cluster is paused, has not formed, or the operator is disabled
	Period time.Duration // interval of regular comparisons; 0 means none
	Phase  time.Duration // offset within the period, so that clusters are compared at different times
	Now    time.Time
	Last   time.Time // when the last comparison began, or the cluster was created if there was none
	// Took is how long the last comparison took; zero if this is unknown.
	Took time.Duration
	// SuspectSince is the time since which etcd or a member has reported inconsistent data; zero if neither does.
	SuspectSince time.Time
	// CoversVoters means that the last comparison included every voter that a new one could include.
	CoversVoters bool
	// Awaited means that a comparison is needed soon: a change of the minor version or the deletion of an empty volume waits for one, or a
	// member with diverged data has left.
	Awaited bool
	// Requested means that a planned replacement waits for a comparison, or that a diverged member has a replacement.
	// That needs only one comparison, so there is no long pause.
	Requested bool
}

// Due returns the time until the next comparison, or false if none is due unless something changes.
func (c Comparisons) Due() (time.Duration, bool) {
	switch {
	case c.Off:
		return 0, false
	case c.Last.After(c.Now): // recorded by a clock that was ahead
		return 0, true
	}
	var next time.Time
	if c.Period > 0 {
		next = c.Last.Add(-c.Phase).Truncate(c.Period).Add(c.Period + c.Phase)
		// Round up to a full second. Status drops fractions, so the comparison would seem to have begun before it was due, and run again.
		next = next.Add(clockResolution - 1).Truncate(clockResolution)
	}
	if !c.SuspectSince.IsZero() && (!c.CoversVoters || !c.Last.After(c.SuspectSince)) {
		urgent := c.SuspectSince.Add(clockResolution)
		if retry := c.Last.Add(c.Took + CompareRetry); retry.After(urgent) {
			urgent = retry
		}
		next = earlierTime(next, urgent)
	}
	if c.Awaited {
		next = earlierTime(next, c.Last.Add(c.Took+max(CompareRetry, pauseFactor*c.Took)))
	}
	if c.Requested {
		next = earlierTime(next, c.Last.Add(c.Took+clockResolution))
	}
	if next.IsZero() {
		return 0, false
	}
	return max(next.Sub(c.Now), 0), true
}

// earlierTime returns the earlier of two times. The first one may be zero, which means none.
func earlierTime(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}
