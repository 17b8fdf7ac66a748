package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// archiverTimeout limits each wait for the archiver of a continuous backup, because a backup must not block the cluster.
const archiverTimeout = 15 * time.Second

// Archiving is what the archivers of a cluster still have to do. It is empty without continuous backup.
type Archiving struct {
	Unsynced bool          // an archiver has yet to upload the latest changes before a pause or a compaction
	Down     bool          // an archiver is not running
	Sealed   bool          // an archive may have an end record, or the paused volumes are being inspected to write one
	Waited   time.Duration // time since the last step, or since the spec has changed
}

// awaitSync delays the pause of the first member until the archiver has synced. Without a quorum, it cannot read further changes.
func awaitSync(c Cluster) (Decision, bool) {
	hasBegun := c.count(func(m Member) bool { return m.ShouldPause }) > 0
	if a := c.Archiving; !a.Unsynced || !c.HasMemberList || hasBegun || a.Waited >= archiverTimeout {
		return noDecision()
	}
	return waitFor(reasons.Pausing, fmt.Sprintf("waiting up to %s for the archiver to upload the latest changes", archiverTimeout), etcdDelay)
}

// awaitUnsealing delays resuming until the archive's end record is revoked. A standby takes that record as proof that no writes follow.
func awaitUnsealing(c Cluster) (Decision, bool) {
	if a := c.Archiving; !a.Sealed || c.count(isNotPaused) > 0 || a.Waited >= archiverTimeout {
		return noDecision()
	}
	return waitFor(reasons.Resuming,
		fmt.Sprintf("waiting up to %s for the archiver to reopen the archive, which is marked as ended", archiverTimeout), etcdDelay)
}

// compactionDelay returns the time between planning a compaction and carrying it out.
func (c Cluster) compactionDelay() time.Duration {
	if c.Archiving.Unsynced {
		return keptHistory + archiverTimeout
	}
	return keptHistory
}
