package safety

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file says when a recovery may stop members, and how many writes it may lose.

// PlannedData returns the source that a recovery would use. A volume counts before it was inspected, unless its member is known to have no
// usable data. Otherwise users would be asked to confirm an older snapshot only because a disk attaches slowly.
func PlannedData(c model.Cluster) (model.DataSource, bool) {
	return newestSource(c.Recovery, func(s model.DataSource) bool {
		m, _ := c.WithSpares().FindMember(s.Member)
		isPromising := !s.MightBeEmpty && !m.DataUnusable() && m.LossReason != reasons.NodeLost
		return s.State == model.Read || (s.IsPending() && isPromising)
	})
}

// LossBoundOf returns what a recovery from s, the newest source, may lose. It loses nothing if the Raft logs of enough voters were read
// (see IsDataComplete), and s is a sound Raft log that is at least as long. It then has all their acknowledged writes, even if it is a
// learner's.
func LossBoundOf(r model.Recovery, s model.DataSource) model.LossBound {
	logs := 0
	for _, other := range r.Sources {
		isLogOfVoter := other.Voter && other.State == model.Read && other.HasLog() && other.ClusterID == s.ClusterID
		if isLogOfVoter && !other.HasLongerLogThan(s.Position) {
			logs++
		}
	}
	return model.LossBound{Name: s.Name, CurrentAt: s.CurrentAt, Complete: s.HasLog() && s.IsSound() && IsDataComplete(r.Voters, logs)}
}

// IsWithinLossBound reports whether a recovery from s, the newest source, loses no more than the user has confirmed.
func IsWithinLossBound(r model.Recovery, agreed model.LossBound, s model.DataSource) bool {
	if complete := LossBoundOf(r, s).Complete; complete || agreed.Complete {
		return complete
	}
	// s is the newest source. So if the confirmed source was read too, s is at least as new.
	confirmed, _ := model.FindSource(r.Sources, agreed.Name)
	wasConfirmedRead := confirmed.State == model.Read && !confirmed.IsSilent() && MayUseSource(r, confirmed)
	isAsRecent := !agreed.CurrentAt.IsZero() && !s.CurrentAt.Before(agreed.CurrentAt)
	hasNoBound := agreed.Name == "" // no source is recorded yet
	return hasNoBound || agreed.Name == s.Name || wasConfirmedRead || isAsRecent
}

// IsDataComplete reports whether that many voters' Raft logs are sure to include every acknowledged write. A quorum has stored each such
// write, so the logs must overlap with every possible quorum. Examples: one of two voters, two of three, or two of four.
func IsDataComplete(voters, logs int) bool { return voters > 0 && logs >= voters-quorum.Size(voters)+1 }

// RecoveryObstacle returns why the recorded request must not be carried out now, or an empty string. While a majority of the voters still
// has its data (IsQuorumGone is false), the quorum can come back with the newest data. A recovery from a loss of quorum then needs force.
func RecoveryObstacle(c model.Cluster) string {
	switch r := c.Recovery; {
	case c.Want == 0:
		return "the cluster is paused: set replicas above 0 first"
	case r.Force || c.IsQuorumGone():
		return ""
	case r.AfterQuorumLoss:
		return "enough members still have their data, and the quorum returns once they start"
	case c.HasLostQuorum() && slices.ContainsFunc(r.Sources, func(s model.DataSource) bool { return s.InUse }):
		return "the request names member volumes, and not all of them can be read: repair the members first"
	}
	return ""
}

// StopObstacle says why a member cannot be stopped, and what to do about it. It returns an empty string if nothing is known.
func StopObstacle(c model.Cluster) string {
	return DescribeStopObstacle(c, "use "+c.Command("recover", "--yes"))
}

// DescribeStopObstacle is StopObstacle with other advice: howToAsk precedes the flag --node-off.
func DescribeStopObstacle(c model.Cluster, howToAsk string) string {
	for _, m := range c.Members {
		isOff := m.NodeOff || slices.Contains(c.Recovery.NodesOff, m.Topology.Node)
		if !m.Stopped() && !m.RemovalConfirmed() && model.IsOnUnreachableNode(m) && m.Topology.Node != "" && !isOff {
			return fmt.Sprintf("%[1]s may still run on the unreachable node %[2]s: delete the node, "+
				"taint it with node.kubernetes.io/out-of-service, or, if you know that it is powered off, %[3]s --node-off %[2]s",
				m.Name, m.Topology.Node, howToAsk)
		}
	}
	if pods := c.Recovery.StrayPods; len(pods) > 0 {
		return "Pod " + pods[0] + " has no EtcdMember, and may still serve clients"
	}
	return ""
}
