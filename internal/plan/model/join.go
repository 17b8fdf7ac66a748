package model

import "github.com/cozystack/etcd-operator/internal/quorum"

// JoinStage is the stage of a live migration from an external cluster. The values are those of spec.join.stage.
type JoinStage string

// The stages of a join.
const (
	JoinLearn JoinStage = "Learn" // one managed learner replicates the data; the quorum is unchanged
	JoinVote  JoinStage = "Vote"  // all managed members vote, next to the external ones
	JoinOwn   JoinStage = "Own"   // the external members are stopped and removed
	JoinLeave JoinStage = "Leave" // the join is undone: the managed members are removed
)

// minJoinVoters is the minimum number of managed voters. With fewer, stopping an external member would put the quorum at risk.
const minJoinVoters = 3

// Want returns the desired number of members in this stage. It is not 0 for Leave, which would mean paused: WithdrawMembers handles Leave.
func (s JoinStage) Want(replicas int) int {
	if s == JoinLearn {
		return 1
	}
	return max(replicas, minJoinVoters)
}

// Join describes the external cluster that the managed members join.
type Join struct {
	Stage JoinStage
	// External are the members that the operator does not manage. Only Name, ID, Role, Health, ListedPeerURL, Quota, Problem and Down are set.
	// Down means that neither the operator nor the leader can reach the member.
	External []Member
	Versions []string // etcd versions of the external members

	Version     string // etcd version of a new member
	Quota       int64  // backend quota of a new member
	SecurePeers bool   // a new member listens for its peers with TLS

	Contact         Condition // why no external member returned the member list; Holds means that manual action is needed
	CutOff          bool      // set without a member list: a learner has data, but no known peer connection
	ForbiddenReason string    // why new members must not connect to a peer URL in the member list
	Mismatch        string    // how certificates or authentication differ from the spec; checked only before the first change

	Compared   bool   // status records that the voters of both sides had the same data
	Divergence string // result of the last comparison, if the data of an external member differs
}

// IsInStage reports whether the members are joining an external cluster, and are in stage s.
func (c Cluster) IsInStage(s JoinStage) bool { return c.Join != nil && c.Join.Stage == s }

// ServesOldClients reports whether etcd still serves at the external endpoints. The cluster's own Service is created late in a join.
func (c Cluster) ServesOldClients() bool {
	isBeforeStops := c.Join != nil && c.Join.Stage != JoinOwn
	return isBeforeStops && c.HealthyVoters() >= quorum.Size(c.Voters()) && len(c.Alarms) == 0
}

// External returns a cluster of only the external members.
func (c Cluster) External() Cluster { return Cluster{Members: c.Join.External} }

// CountExternal counts the external members that match. Without a join, there are none.
func (c Cluster) CountExternal(is func(Member) bool) int {
	if c.Join == nil {
		return 0
	}
	return c.External().Count(is)
}
