package space

import (
	"cmp"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const (
	// leaseBytes is the space of one lease: a record of 40 bytes, in pages that bbolt fills by half.
	leaseBytes = 80
	// keyOverhead is what etcd stores with each key and value, in bytes.
	keyOverhead = 64
)

// Database is what is known about the contents of a member's database. All advice about space comes from it, but no step depends on it.
type Database struct {
	Size, InUse, Quota int64 // bytes
	compaction.Counts

	// Scanned means that all keys were read, which only the plugin does. KeyBytes is then the size of the keys and values.
	Scanned  bool
	KeyBytes int64
	// OnlyCreations means that each revision since the last compaction has created a key that is still unchanged.
	OnlyCreations bool

	namespace, cluster string
	retention          compaction.Retention
	noSpace            bool // the operator compacts and defragments by itself
}

// DatabaseOf returns the database of a member. The space in use is the least that a voter reports: see DataSize.
func DatabaseOf(c model.Cluster, name string) Database {
	m, _ := c.FindMember(name)
	d := Database{
		Size: m.DBSize, InUse: cmp.Or(m.DBInUse, m.DBSize), Quota: m.Quota, Counts: c.History.Counts,
		namespace: cmp.Or(c.Origin.Namespace, "NAMESPACE"),
		cluster:   cmp.Or(c.Origin.Name, "CLUSTER"),
		retention: c.History.Retention,
		noSpace:   len(c.Alarms) > 0 && !model.IsCorrupt(c),
	}
	for _, voter := range c.MembersThat(model.IsVoter) {
		d.InUse = min(d.InUse, cmp.Or(voter.DBInUse, d.InUse))
	}
	return d
}

// LargestDatabase returns the database with the largest file.
func LargestDatabase(c model.Cluster) Database {
	var largest model.Member
	for _, m := range c.Members {
		if m.DBSize > largest.DBSize {
			largest = m
		}
	}
	return DatabaseOf(c, largest.Name)
}

// WithKeys returns d after all its keys were read. They may have grown since the sizes were reported.
func (d Database) WithKeys(keys, bytes int64) Database {
	d.Scanned = true
	d.Keys = keys
	d.KeyBytes = bytes
	d.InUse = max(d.InUse, bytes)
	d.Size = max(d.Size, bytes)
	return d
}

// DatabaseParts add up to the size of a database, in bytes. etcd reports only Free. Leases and History are estimates.
type DatabaseParts struct {
	Keys, Leases, History, Free int64
	// Other is overhead if the keys were read. Otherwise it also has the keys, and the history and leases that metrics do not reveal.
	Other int64
}

// Parts breaks down the size of d.
func (d Database) Parts() DatabaseParts {
	p := DatabaseParts{Keys: d.KeyBytes, Free: max(d.Size-d.InUse, 0)}
	p.Leases = min(d.Leases*leaseBytes, d.InUse-p.Keys)
	rest := d.InUse - p.Keys - p.Leases
	switch {
	case d.IsCompacted(), d.OnlyCreations:
	case d.Scanned: // an upper bound: the unused part of a page is unknown
		p.History = max(rest-d.Keys*keyOverhead, 0)
	case d.Revisions > d.Keys: // each key is current in one revision at most; this assumes that all revisions have the same size
		p.History = int64(float64(rest) * float64(d.Revisions-d.Keys) / float64(d.Revisions))
	}
	p.Other = rest - p.History
	return p
}

// IsCompacted reports whether d is known to have no history.
func (d Database) IsCompacted() bool { return d.Known && d.Revisions == 0 }

// hasLeakedLeases reports whether leases without keys take a quarter of the file, and more than the history. A key has one lease at most.
func (d Database) hasLeakedLeases() bool {
	p := d.Parts()
	return min((d.Leases-d.Keys)*leaseBytes, p.Leases) > max(d.Size/4, p.History)
}

func (d Database) isMostlyHistory() bool { return d.Parts().History > max(d.Size/4, d.InUse/2) }

// NeedsAdvice reports whether d takes half of its quota, or could shrink noticeably.
func (d Database) NeedsAdvice() bool {
	const noticeable = 16 << 20
	p := d.Parts()
	return d.noSpace || d.Size > d.Quota/2 || p.Leases+p.History+p.Free > max(noticeable, d.Size/2)
}

// Advice says what takes the space, and how to get more. It has no figures, so that a status does not change with each write.
func (d Database) Advice() string {
	const leases = "leases without keys take much of the space: stop the client that leaks them, and "
	const raise = "raise options.quotaBackendBytes, or "
	thenDefragment := ", then " + d.command("defrag")
	switch {
	case d.hasLeakedLeases() && d.noSpace: // etcd revokes only some hundred leases a second
		return leases + d.shrink() + "; to allow writes sooner, also raise options.quotaBackendBytes"
	case d.hasLeakedLeases():
		return leases + d.shrink() + thenDefragment
	case d.isMostlyHistory():
		return "the history seems to take most of the space in use: " + d.dropHistory()
	case d.Parts().Free > d.Size/5:
		return "much of the file is free: run " + d.command("defrag")
	case d.Scanned && d.noSpace:
		return raise + "delete keys that you do not need"
	case d.Scanned:
		return raise + "delete keys that you do not need, and run " + d.command("compact") + thenDefragment
	case d.noSpace && d.Revisions > 0:
		return "the operator compacts the history first; if that is not enough, " + raise + d.shrink()
	}
	return raise + d.shrink()
}

// DefragAdvice says what has to come first if a defragmentation would free little.
func (d Database) DefragAdvice() string {
	switch {
	case d.hasLeakedLeases(), d.isMostlyHistory():
		return d.Advice()
	case d.IsCompacted():
		return "to see what takes the space, run " + d.command("usage")
	}
	return "deleted keys count as free space only after a compaction: run " + d.command("compact") + " first"
}

// shrink says how to reduce the data. Metrics can miss leases, so it does not claim that keys take the space.
func (d Database) shrink() string {
	if d.hasLeakedLeases() {
		return "run " + d.command("revoke-leases")
	}
	return "find keys or leases to remove with " + d.command("usage")
}

func (d Database) dropHistory() string {
	if d.noSpace {
		return "the operator compacts it; " + d.limitHistory()
	}
	advice := "run " + d.command("compact") + ", then " + d.command("defrag") + "; " + d.limitHistory()
	if !d.Scanned { // a few large keys beside a small, busy one have the same metrics
		advice += "; if that frees little, " + d.shrink()
	}
	return advice
}

func (d Database) limitHistory() string {
	if !d.retention.IsZero() {
		return "to keep it small, shorten options.autoCompactionRetention from " + d.retention.String()
	}
	return "to keep it small, set options.autoCompactionRetention above 0"
}

func (d Database) command(name string) string {
	return fmt.Sprintf(`"kubectl etcd -n %s %s %s"`, d.namespace, name, d.cluster)
}
