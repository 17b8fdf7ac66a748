package compaction

import (
	"cmp"
	"slices"
	"time"
)

// etcd's leader periodically queries all members for the hash of the last compaction. Members keep that hash only in memory. A restarted
// member therefore hashes its whole database for every query, which stalls its commits. This file detects such members.

// RemediationRevisions is how many more revisions the operator compacts to stop the repeated hashing: see docs/design/compaction.md.
const RemediationRevisions = 2

// recentStart is how long after a member's start a new Tracker assumes that the leader's check is still pending. After that time, only
// an observed full hash counts.
const recentStart = 5 * time.Minute

// hashCheck follows one leader's hash check of one compaction. The leader repeats the check until all members return the hash in the
// same round. No metric shows when that happened, so it is inferred.
type hashCheck struct {
	leader        string
	revision      int64
	completeSince time.Time // all members have had the hash since then
	hasPassed     bool
	metrics       map[string]Metrics // the last ones of each member
	rehashes      string             // a member that has hashed its whole database for this check

	lackedAt int64 // the revision of the last compaction whose hash a member has lacked
}

// isRemediation reports whether the operator has compacted to this revision for a member that lacked a hash.
func (c *hashCheck) isRemediation(revision int64) bool {
	return c.lackedAt > 0 && revision > c.lackedAt && revision <= c.lackedAt+RemediationRevisions
}

// follow processes a round, which must have the leader's metrics. It returns a member that will be queried for a hash that it lacks.
func (c *hashCheck) follow(r Round) (lacking string) {
	leader := r.leader()
	if revision := leader.Metrics.CompactRevision; leader.Name != c.leader || revision != c.revision {
		isLongAgo := c.leader == "" && !slices.ContainsFunc(r.Members, func(m Member) bool { return m.UpFor < recentStart })
		*c = hashCheck{leader: leader.Name, revision: revision, hasPassed: isLongAgo || c.isRemediation(revision), lackedAt: c.lackedAt}
	}
	if leader.Metrics.CompactionsBegun == 0 { // the leader has no hash to compare
		c.rehashes = ""
		return ""
	}
	c.notePassing(r)
	c.noteFullHashes(r)
	if i := slices.IndexFunc(r.Members, c.lacksHash); i >= 0 && !c.hasPassed {
		lacking = r.Members[i].Name
	}
	lacking = cmp.Or(c.rehashes, lacking)
	if lacking != "" {
		c.lackedAt = c.revision
	}
	return lacking
}

func (c *hashCheck) lacksHash(m Member) bool {
	return m.Metrics != nil && c.hasCompacted(*m.Metrics) && m.Metrics.CompactionsBegun == 0
}

func (c *hashCheck) hasCompacted(m Metrics) bool {
	return m.CompactRevision == c.revision && m.CompactionsBegun == m.CompactionsEnded
}

func (c *hashCheck) notePassing(r Round) {
	failsCheck := func(m Member) bool { return m.Metrics == nil || !c.hasCompacted(*m.Metrics) || c.lacksHash(m) }
	switch {
	case slices.ContainsFunc(r.Members, failsCheck):
		c.completeSince = time.Time{}
	case c.completeSince.IsZero():
		c.completeSince = r.Time
	case r.Time.Sub(c.completeSince) >= r.CheckTime:
		c.hasPassed = true
	}
}

// noteFullHashes finds the cases that lacksHash misses, such as a compaction that a restart has interrupted.
func (c *hashCheck) noteFullHashes(r Round) {
	latest := map[string]Metrics{}
	for _, m := range r.Members {
		before := c.metrics[m.Name]
		now := *cmp.Or(m.Metrics, &before)
		latest[m.Name] = now
		hasOtherCause := r.HasFullHashing || m.Leads || !c.hasCompacted(before) || now.HashCallsBegun != before.HashCallsEnded
		if now.FullHashes > before.FullHashes && !hasOtherCause {
			c.rehashes = m.Name
		}
	}
	if _, isListed := latest[c.rehashes]; !isListed {
		c.rehashes = ""
	}
	c.metrics = latest
}
