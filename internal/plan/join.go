package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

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

// Want returns the desired number of members in this stage. It is not 0 for Leave, which would mean paused: withdrawMembers handles Leave.
func (s JoinStage) Want(replicas int) int {
	if s == JoinLearn {
		return 1
	}
	return max(replicas, minJoinVoters)
}

// Join describes the external cluster that the managed members join. This file has its invariants; the rules are in join_rules.go.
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

func (c Cluster) isInStage(s JoinStage) bool { return c.Join != nil && c.Join.Stage == s }

// ServesOldClients reports whether etcd still serves at the external endpoints. The cluster's own Service is created late in a join.
func (c Cluster) ServesOldClients() bool {
	isBeforeStops := c.Join != nil && c.Join.Stage != JoinOwn
	return isBeforeStops && c.HealthyVoters() >= quorum.Size(c.Voters()) && len(c.Alarms) == 0
}

// external returns a cluster of only the external members.
func (c Cluster) external() Cluster { return Cluster{Members: c.Join.External} }

func (c Cluster) countExternal(is func(Member) bool) int {
	if c.Join == nil {
		return 0
	}
	return c.external().count(is)
}

func isLeader(m Member) bool     { return m.Leader() }
func isNotHealthy(m Member) bool { return !m.Healthy() }

// isDurableVoter reports whether m serves, stays, and would return with its data after a restart.
func isDurableVoter(m Member) bool {
	serves := isHealthyVoter(m) && m.Presence == PodPresent && m.Ready
	stays := isStaying(m) && !isLost(m) && !isRestartImminent(m)
	wouldReturn := m.Recorded && m.RecordedVoter && m.VolumeMarked
	return serves && stays && wouldReturn
}

// joinInvariant returns an invariant that applies only during a join.
func joinInvariant(name, doc string, broken func(Cluster, Member) string) Invariant {
	return Invariant{name, "During a join: " + doc, func(c Cluster, m Member) string {
		if c.Join == nil {
			return ""
		}
		return broken(c, m)
	}}
}

const invariantAddresses = "AddressesAllowed"

// compatibilityInvariants must hold before a new member is added to an external cluster.
var compatibilityInvariants = []Invariant{
	joinInvariant("QuotaFits", "the member's quota is large enough for the database, and not below that of the external members. "+
		"Even a learner raises NOSPACE for the whole cluster.", quotaFits),
	joinInvariant("SameMinor", "the member has the minor version of the external members. They could not rejoin after an upgrade.", sameMinor),
	joinInvariant("SamePeerScheme",
		"the member uses peer TLS if and only if the external members do. With a connection in only one direction, "+
			"it would seem healthy until it needs a snapshot.", samePeerScheme),
	joinInvariant("NoAlarm", "etcd has raised no alarm.", noAlarm),
	joinInvariant(invariantAddresses, "each external member is a Pod in the namespace of the cluster, or an administrator allows its address.",
		func(c Cluster, _ Member) string { return c.Join.ForbiddenReason }),
}

// stageOwnInvariants apply in the stage Own, both to stopping and to removing an external member. In the names of invariants,
// "Ours" means the managed members.
var stageOwnInvariants = []Invariant{
	{"MemberListKnown", "etcd's member list was read linearizably in this reconcile.", memberListKnown},
	{"StageAllows", "The stage is Own.", stageIsOneOf(JoinOwn)},
	{"OursHaveTheData", "Managed and external members were found to have the same data, and a majority of the managed members is serving.",
		oursHaveTheData},
}

// stopInvariants have to hold before users may stop an external member.
var stopInvariants = append(slices.Clone(stageOwnInvariants), []Invariant{
	{"OursAreWhole", "All desired members are healthy and recorded voters, and the client Service exists.", oursAreWhole},
	{"OursLead", "A managed member is the leader, so that the stop causes no election.", oursLead},
	{"OneAtATime", "All other members of etcd are healthy.", othersAreHealthy},
	{"NoAlarm", "etcd has raised no alarm.", noAlarm},
}...)

// retirementInvariants have to hold before an external member is removed.
var retirementInvariants = append(slices.Clone(stageOwnInvariants), []Invariant{
	{"QuorumToAgree", "A majority of the voters is healthy, so that etcd can commit the change.", quorumToAgree},
	{"HasStopped", "Neither the operator nor the leader can reach it. If a running member is removed, " +
		"its start script may erase its data and add it again.", checkStopped},
}...)

// MayStop decides whether users may stop the external member m now.
func MayStop(c Cluster, m Member) Refusal { return checkInvariants(stopInvariants, c, m) }

// ReportsMayStop reports whether the status tells users after d that they may stop the external member with this peer URL.
func ReportsMayStop(c Cluster, d Decision, peerURL string) bool {
	return !d.Advances() && !c.Disabled && slices.ContainsFunc(c.Join.External, func(m Member) bool {
		return m.ListedPeerURL == peerURL && MayStop(c, m).Allowed()
	})
}

func mayRetire(c Cluster, m Member) Refusal { return checkInvariants(retirementInvariants, c, m) }

func checkCompatibility(c Cluster) Refusal {
	return checkInvariants(compatibilityInvariants, c, Member{})
}

// quotaFits compares with the lowest quota of the external members, which blocks writes first. etcd 3.5 does not report its quota.
func quotaFits(c Cluster, _ Member) string {
	var theirs int64
	for _, m := range c.Join.External {
		if m.Quota > 0 && (theirs == 0 || m.Quota < theirs) {
			theirs = m.Quota
		}
	}
	if c.Join.Quota >= theirs && FitsQuota(c.DBSize, c.Join.Quota) {
		return ""
	}
	const gib = 1 << 30 // so that the message does not change with each write
	least := (leastQuotaFor(c.DBSize) + gib - 1) / gib * gib
	return fmt.Sprintf("a member with a quota of %d MiB could raise NOSPACE and block all writes: set options.quotaBackendBytes to %d, "+
		"and storage.size to twice as much", c.Join.Quota>>20, max(theirs, least))
}

func sameMinor(c Cluster, _ Member) string {
	ours, _ := etcdversion.Parse(c.Join.Version)
	for _, version := range c.Join.Versions {
		if theirs, _ := etcdversion.Parse(version); theirs.WithoutPatch() != ours.WithoutPatch() {
			return fmt.Sprintf("an external member runs etcd %s, and spec.version is %s: use the same minor version, and upgrade after the join",
				version, c.Join.Version)
		}
	}
	return ""
}

func samePeerScheme(c Cluster, _ Member) string {
	other := "https://"
	advice := "set tls.peer with the external members' CA or, if they use --peer-auto-tls, create the EtcdCluster with join.peerAutoTLS"
	if c.Join.SecurePeers {
		other = "http://"
		advice = "create the EtcdCluster without tls.peer and join.peerAutoTLS, and turn TLS on after the join"
	}
	if m, ok := c.external().firstMember(func(m Member) bool { return strings.Contains(m.ListedPeerURL, other) }); ok {
		return fmt.Sprintf("%s has the peer URL %s: %s", m.Name, m.ListedPeerURL, advice)
	}
	return ""
}

func noAlarm(c Cluster, _ Member) string {
	if len(c.Alarms) == 0 {
		return ""
	}
	return "etcd has raised an alarm: remove its cause, and run etcdctl alarm disarm"
}

func stageIsOneOf(allowed ...JoinStage) func(Cluster, Member) string {
	return func(c Cluster, _ Member) string {
		if slices.Contains(allowed, c.Join.Stage) {
			return ""
		}
		return fmt.Sprintf("spec.join.stage is %s", c.Join.Stage)
	}
}

// oursHaveTheData requires only a majority of the desired members: an older etcd adds no replacement while a stopped member is listed.
func oursHaveTheData(c Cluster, _ Member) string {
	switch n := c.count(isDurableVoter); {
	case !c.Join.Compared:
		return "the data of the managed and the external members has not been compared yet"
	case n < quorum.Size(c.Want):
		return fmt.Sprintf("only %d of %d managed members are serving", n, c.Want)
	}
	return ""
}

func oursAreWhole(c Cluster, _ Member) string {
	switch n := c.count(isDurableVoter); {
	case n != c.Want || c.countPresent() != c.Want:
		return fmt.Sprintf("%d of %d managed members are serving; %d are required", n, c.countPresent(), c.Want)
	case c.Lacks(ClientService) || len(c.NameConflicts) > 0:
		return "a Service of the cluster is missing"
	}
	return ""
}

func oursLead(c Cluster, _ Member) string {
	if c.count(isLeader) == 0 {
		return "no managed member is the leader"
	}
	return ""
}

func othersAreHealthy(c Cluster, m Member) string {
	if len(c.UnknownMembers) > 0 {
		return "etcd lists an unknown member"
	}
	return c.external().describeFirst("is not healthy", func(o Member) bool { return o.ID != m.ID && isVoter(o) && !o.Healthy() })
}

func checkStopped(_ Cluster, m Member) string {
	if m.Down {
		return ""
	}
	return "it may still be running"
}

func outsideCanServe(c Cluster, m Member) string {
	n := c.countExternal(isVoter)
	healthy := c.countExternal(isHealthyVoter)
	if c.Join.Stage != JoinLeave || !isHealthyVoter(m) || healthy >= quorum.Size(n) {
		return ""
	}
	return fmt.Sprintf("%d of %d external voters are healthy; a quorum without the managed members needs %d", healthy, n, quorum.Size(n))
}

// SidesAgree reports whether the managed and the external members were found to have the same data.
func SidesAgree(c Cluster) bool {
	if !c.HasMemberList {
		return c.Join.Compared
	}
	if c.Join.Compared && c.count(isVoter) > 0 {
		return true
	}
	return oursAreWhole(c, Member{}) == "" && c.DataAgrees
}

// ReportsStageReached reports whether the status shows the stage as reached after d. A stalled join can only reach the stage Leave.
func ReportsStageReached(c Cluster, d Decision) bool {
	return hasReachedStage(c) && (d.Status != progress.Stalled || c.Join.Stage == JoinLeave)
}

// hasReachedStage reports whether all work of the stage is done. The stage Own ends with the step FinishJoin instead.
func hasReachedStage(c Cluster) bool {
	switch c.Join.Stage {
	case JoinLearn:
		return c.HasMemberList && checkCompatibility(c).Allowed() && c.count(isFollowing) > 0
	case JoinVote:
		return c.HasMemberList && c.Join.Compared && oursAreWhole(c, Member{}) == "" && othersAreHealthy(c, Member{}) == ""
	case JoinLeave:
		return c.countPresent()+len(c.Orphans)+len(c.UnknownMembers) == 0
	default:
		return false
	}
}

// isFollowing reports whether m keeps up with the leader. A user may have promoted it.
func isFollowing(m Member) bool {
	keepsUp := m.Healthy() && (m.CaughtUp || isVoter(m))
	runsOn := isStaying(m) && !needsRestart(m) && !isRestartImminent(m)
	return m.Recorded && keepsUp && runsOn
}
