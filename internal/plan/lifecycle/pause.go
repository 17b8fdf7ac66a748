package lifecycle

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ArchiverTimeout limits each wait for the archiver of a continuous backup, because a backup must not block the cluster.
const ArchiverTimeout = 15 * time.Second

// awaitSync delays the pause of the first member until the archiver has synced. Without a quorum, it cannot read further changes.
func awaitSync(c model.Cluster) (model.Decision, bool) {
	hasBegun := c.Count(func(m model.Member) bool { return m.ShouldPause }) > 0
	if a := c.Archiving; !a.Unsynced || !c.HasMemberList || hasBegun || a.Waited >= ArchiverTimeout {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.Pausing,
		fmt.Sprintf("waiting up to %s for the archiver to upload the latest changes", ArchiverTimeout), model.EtcdDelay)
}

// awaitUnsealing delays resuming until the archive's end record is revoked. A standby takes that record as proof that no writes follow.
func awaitUnsealing(c model.Cluster) (model.Decision, bool) {
	if a := c.Archiving; !a.Sealed || c.Count(model.IsNotPaused) > 0 || a.Waited >= ArchiverTimeout {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.Resuming,
		fmt.Sprintf("waiting up to %s for the archiver to reopen the archive, which is marked as ended", ArchiverTimeout), model.EtcdDelay)
}

// StopMembers pauses the next member, or waits for the Pods of paused ones. It has no decision once no member runs any more.
func StopMembers(c model.Cluster) (model.Decision, bool) {
	if d, ok := awaitSync(c); ok {
		return d, ok
	}
	if m, ok := c.FirstMember(func(m model.Member) bool { return model.IsNotPaused(m) && !m.Leader() }); ok {
		return model.TakeStep(model.PauseMember{Name: m.Name}, reasons.Pausing, fmt.Sprintf("pausing %s", m.Name))
	}
	active := c.MembersThat(model.IsNotPaused)
	running := c.MembersThat(func(m model.Member) bool { return m.ShouldPause && !m.Stopping() })
	stopping := c.MembersThat(func(m model.Member) bool { return m.ShouldPause && !m.Stopped() })
	switch {
	case len(active) > 0 && len(running) > 0:
		return model.WaitFor(reasons.Pausing,
			fmt.Sprintf("waiting until the Pods of paused members are terminating: %s", model.MemberNames(running)),
			model.EtcdDelay)
	case len(active) > 0:
		return model.TakeStep(model.PauseMember{Name: active[0].Name}, reasons.Pausing,
			fmt.Sprintf("pausing %s last, because it is the leader", active[0].Name))
	case len(stopping) > 0:
		return model.WaitFor(reasons.Pausing,
			fmt.Sprintf("waiting until the Pods of paused members have stopped: %s", model.MemberNames(stopping)),
			progress.RetryDelay)
	}
	return model.NoDecision()
}

// ResumeMembers lets paused members start again, without waiting for each other.
func ResumeMembers(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return m.ShouldPause && !m.RemovalConfirmed() })
	if !ok {
		return model.NoDecision()
	}
	if d, ok := awaitUnsealing(c); ok {
		return d, ok
	}
	return model.TakeStep(model.ResumeMember{Name: m.Name}, reasons.Resuming, fmt.Sprintf("resuming %s", m.Name))
}
