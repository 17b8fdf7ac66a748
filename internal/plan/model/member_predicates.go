package model

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// IsVoter reports whether etcd lists m as a voter.
func IsVoter(m Member) bool { return m.Role == Voter }

// IsLearner reports whether etcd lists m as a learner.
func IsLearner(m Member) bool { return m.Role == Learner }

// IsResponding reports whether the etcd process of m responded, if only to reject the operator.
func IsResponding(m Member) bool { return m.Responded() || m.AccessDenied() }

// IsStaying reports whether m is not marked as leaving.
func IsStaying(m Member) bool { return !m.Leaving() }

// IsNewMember reports whether m is on its way to become a voter. That is any new member, not only one of spec.join.
func IsNewMember(m Member) bool { return m.Role != Voter && !m.Leaving() }

// IsHealthyVoter reports whether m is a healthy voter that keeps serving. A Pod that is being deleted may still respond for a moment.
func IsHealthyVoter(m Member) bool { return m.Role == Voter && m.Healthy() && !m.Stopping() }

// IsServing reports whether m is a voter that seems to serve clients. If m rejects the operator's credentials, its health cannot be
// checked, so a ready Pod counts instead.
func IsServing(m Member) bool {
	servesOthers := m.Role == Voter && m.AccessDenied() && m.Ready
	return m.Presence == PodPresent && (IsHealthyVoter(m) || servesOthers)
}

// IsReplacementPending reports whether the replacement of m is recorded, but m is not leaving yet. The replacement of a voter is no longer
// pending if the voter recovers. That of any other member goes ahead.
func IsReplacementPending(m Member) bool {
	return m.ReplacementRecorded && !m.Leaving() && (IsLost(m) || m.Role != Voter)
}

// IsLost reports whether m has to be replaced: it has failed, a user has asked for that, or it moves to another node.
func IsLost(m Member) bool { return m.Lost || m.ReplacementRequested || m.MoveReason != "" }

// IsLeader reports whether m is healthy and leads.
func IsLeader(m Member) bool { return m.Leader() }

// IsWithheld reports whether the EtcdMember of m excludes it from the client Service.
func IsWithheld(m Member) bool { return m.WithheldReason != "" && IsStaying(m) }

// IsUseful reports whether m is healthy and has its data, so that it can serve the cluster until it is replaced.
func IsUseful(m Member) bool { return m.Healthy() && !m.DataLost() }

// IsMoving reports whether m only has to be replaced because of its node.
func IsMoving(m Member) bool { return m.MoveReason != "" && !m.Lost && !m.ReplacementRequested }

// IsListedAsLeaving reports whether m has to leave, and etcd still lists it.
func IsListedAsLeaving(m Member) bool { return m.Leaving() && m.Role != Unlisted }

// HasDiverged reports whether a comparison found that the data of the voter m differs from that of the majority.
func HasDiverged(m Member) bool { return IsVoter(m) && m.LossReason == reasons.DataDiverged }

// IsDefragmenting reports whether m may still be being defragmented. If its container has restarted since, it is not.
func IsDefragmenting(m Member) bool {
	return m.Defragmentation.Running && m.UpFor >= m.Defragmentation.Since
}

// IsOutOfMemory reports whether m is down after an OOM kill.
func IsOutOfMemory(m Member) bool {
	return m.LossReason == reasons.OutOfMemory && !m.RemovalConfirmed()
}

// IsOnUnreachableNode reports whether the node of m is down or gone.
func IsOnUnreachableNode(m Member) bool { return IsOutOfReach(m.LossReason) }

// IsOutOfReach reports whether a member with this failure can be neither stopped nor read. A recovery ignores such a spare, which serves no
// clients. For any other member, the user must confirm that the node is powered off.
func IsOutOfReach(failure string) bool {
	return failure == reasons.NodeLost || failure == reasons.NodeDown
}

// IsStuckTerminating reports whether etcd has removed m, and its Pod or volume has outlasted TerminationTimeout.
func IsStuckTerminating(m Member) bool {
	return m.RemovalConfirmed() && m.EndOverdueFor >= TerminationTimeout
}

// TerminationTimeout is how long other steps wait for the Pod of a removed member to stop, and then for its volume. Its node may never be
// able to stop the Pod, and another Pod may use the volume.
const TerminationTimeout = 2 * time.Minute

// IsNotPaused reports whether m is a member that should run.
func IsNotPaused(m Member) bool { return !m.ShouldPause && !m.RemovalConfirmed() }

// HoldsDeletedVolume reports whether the volume of m was deleted and only exists until its Pod stops (finalizer pvc-protection).
func HoldsDeletedVolume(m Member) bool {
	return IsNotPaused(m) && m.LossReason == reasons.VolumeTerminating
}

// HasListedPeerURL reports whether m is a voter with a known peer URL in etcd's member list.
func HasListedPeerURL(m Member) bool { return m.Role == Voter && m.ListedPeerURL != "" && !m.Leaving() }

// IsFast reports whether m is fit to lead. Every write waits for the leader's disk and network.
func IsFast(m Member) bool { return m.Slow == "" && m.Stuck == "" && m.WithheldReason == "" }

// TakesClients reports whether the client Service routes to m.
func TakesClients(m Member) bool { return IsVoter(m) && IsStaying(m) && m.Ready && !IsWithheld(m) }

// CountsAsUnhealthy reports whether the status records since when m is unhealthy. It does not for learners and paused members, and not for
// members that deny access, because they may well be healthy.
func CountsAsUnhealthy(m Member) bool {
	return m.Role == Voter && !m.Healthy() && !m.AccessDenied() && !m.ShouldPause
}
