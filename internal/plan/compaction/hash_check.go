package compaction

import (
	"cmp"
	"slices"
	"time"
)

// RemediationRevisions is by how many revisions the operator compacts for a member that lacks a hash.
const RemediationRevisions = 2

// recentStart is how long after the start of a member a new tracker expects the leader to ask. Later, it waits for a full hash as proof.
const recentStart = 5 * time.Minute

// hashCheck follows one leader's check of one compaction. The leader asks until all members have had the hash at once.
// No metric shows when that was.
type hashCheck struct {
	leader        string
	revision      int64
	completeSince time.Time // all members have had the hash since then
	hasPassed     bool
	metrics       map[string]Metrics // the last ones of each member
	rehashes      string

	lackedAt int64 // the last compaction whose hash a member has lacked
}

// isRemediation reports whether the operator has compacted to this revision for a member that lacked a hash.
func (c *hashCheck) isRemediation(revision int64) bool {
	return c.lackedAt > 0 && revision > c.lackedAt && revision <= c.lackedAt+RemediationRevisions
}

// follow takes a round with the metrics of the leader. It returns a member that will be asked for a hash that it lacks.
func (c *hashCheck) follow(r Round) (lacking string) {
	leader := r.leader()
	if revision := leader.Metrics.CompactRevision; leader.Name != c.leader || revision != c.revision {
		isLongAgo := c.leader == "" && !slices.ContainsFunc(r.Members, func(m Member) bool { return m.UpFor < recentStart })
		*c = hashCheck{leader: leader.Name, revision: revision, hasPassed: isLongAgo || c.isRemediation(revision), lackedAt: c.lackedAt}
	}
	if leader.Metrics.CompactionsBegun == 0 { // it has no hash to ask for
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
