package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// archiverPatience limits each wait for the archiver of a continuous backup, because a backup must not hold the cluster up.
const archiverPatience = 15 * time.Second

// Archiving is what the archivers of a cluster still have to do. It is empty without continuous backup.
type Archiving struct {
	Unsynced bool          // one has yet to store the present data, before members stop or the history is dropped
	Down     bool          // one does not run
	Sealed   bool          // an archive may say that the paused cluster has ended, or the volumes are being read to prove that
	Waited   time.Duration // time since the last step, or since the spec has changed
}

// awaitSync holds the first member back from stopping. Without a quorum, the archiver can learn nothing more.
func awaitSync(c Cluster) (Decision, bool) {
	hasBegun := c.count(func(m Member) bool { return m.ShouldPause }) > 0
	if a := c.Archiving; !a.Unsynced || !c.Listed || hasBegun || a.Waited >= archiverPatience {
		return noDecision()
	}
	return waitFor(reasons.Pausing, fmt.Sprintf("waiting up to %s until the archiver has stored the newest changes", archiverPatience), etcdDelay)
}

// awaitUnsealing holds the first member back from resuming, because a standby trusts an end record.
func awaitUnsealing(c Cluster) (Decision, bool) {
	if a := c.Archiving; !a.Sealed || c.count(isNotPaused) > 0 || a.Waited >= archiverPatience {
		return noDecision()
	}
	return waitFor(reasons.Resuming, fmt.Sprintf("waiting up to %s until the archiver has withdrawn its end record", archiverPatience), etcdDelay)
}

// compactionDelay returns the time between planning a compaction and carrying it out.
func (c Cluster) compactionDelay() time.Duration {
	if c.Archiving.Unsynced {
		return keptHistory + archiverPatience
	}
	return keptHistory
}
