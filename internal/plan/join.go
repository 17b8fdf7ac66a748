package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// JoinStage says how far the operator's members go into a running cluster. The values are those of spec.join.stage.
type JoinStage string

// The stages of a join.
const (
	JoinLearn JoinStage = "Learn"
	JoinVote  JoinStage = "Vote"
	JoinOwn   JoinStage = "Own"
	JoinLeave JoinStage = "Leave"
)

// minJoinVoters is how many members join at least. With fewer, no outside member could stop without a risk to the quorum.
const minJoinVoters = 3

// Want returns how many of the replicas the stage asks for. The stage Leave has a rule of its own, because 0 means paused.
func (s JoinStage) Want(replicas int) int {
	if s == JoinLearn {
		return 1
	}
	return max(replicas, minJoinVoters)
}

// Join describes the running cluster that the operator's members join. This file has its invariants; the rules are in join_rules.go.
type Join struct {
	Stage JoinStage
	// Outside are the members that others run. They have Name, ID, Role, Health, ListedPeerURL, Quota and Problem. Down means that neither
	// the operator nor the leader hears from one.
	Outside  []Member
	Versions []string // that they run

	Version     string // that a new member gets
	Quota       int64  // that a new member gets
	SecurePeers bool   // a new member listens for its peers with TLS

	Contact  Condition // why no outside member returned the member list; it holds if a person has to act
	CutOff   bool      // without a member list: a learner has data, and is not known to hear from another member
	Barred   string    // why new members must not connect to a peer URL in the member list
	Mismatch string    // how certificates or authentication differ from the spec; checked only before the first change

	Compared bool   // status records that the voters of both sides had the same data
	Diverged string // result of the last comparison, if the data of an outside member differs
}

func (c Cluster) isInStage(s JoinStage) bool { return c.Join != nil && c.Join.Stage == s }

// ServesOldClients reports whether etcd serves at its old addresses. The cluster's own Service comes late in a join.
func (c Cluster) ServesOldClients() bool {
	isBeforeStops := c.Join != nil && c.Join.Stage != JoinOwn
	return isBeforeStops && c.HealthyVoters() >= quorum.Size(c.Voters()) && len(c.Alarms) == 0
}

// outside returns a cluster of only the outside members.
func (c Cluster) outside() Cluster { return Cluster{Members: c.Join.Outside} }

func (c Cluster) countOutside(is func(Member) bool) int {
	if c.Join == nil {
		return 0
	}
	return c.outside().count(is)
}

func isLeader(m Member) bool     { return m.Leader() }
func isNotHealthy(m Member) bool { return !m.Healthy() }

// isProvenVoter reports whether m serves, stays, and would return with its data after a restart.
func isProvenVoter(m Member) bool {
	serves := isHealthyVoter(m) && m.Presence == PodPresent && m.Ready
	stays := isStaying(m) && !isLost(m) && !isRestarting(m)
	wouldReturn := m.Recorded && m.RecordedVoter && m.VolumeMarked
	return serves && stays && wouldReturn
}

// ofJoin returns an invariant that holds in every cluster that joins none.
func ofJoin(name, doc string, broken func(Cluster, Member) string) Invariant {
	return Invariant{name, "During a join: " + doc, func(c Cluster, m Member) string {
		if c.Join == nil {
			return ""
		}
		return broken(c, m)
	}}
}

const invariantAddresses = "AddressesAllowed"

// fitInvariants have to hold before a new member meets outside members.
var fitInvariants = []Invariant{
	ofJoin("QuotaFits", "the member's quota has room for the database, and is not below that of the outside members. Even a learner "+
		"raises NOSPACE for the whole cluster.", quotaFits),
	ofJoin("SameMinor", "the member has the minor version of the outside members. They could not return after a newer one.", sameMinor),
	ofJoin("SamePeerScheme", "the member uses TLS for its peers exactly if the outside members do. With a connection in only one direction, "+
		"it would seem healthy until it needs a snapshot.", samePeerScheme),
	ofJoin("NoAlarm", "etcd has raised no alarm.", noAlarm),
	ofJoin(invariantAddresses, "each outside member is a Pod in the namespace of the cluster, or an administrator allows its address.",
		func(c Cluster, _ Member) string { return c.Join.Barred }),
}

// ownInvariants are common to the stop and the removal of an outside member.
var ownInvariants = []Invariant{
	{"MemberListKnown", "etcd's member list was read linearizably in this pass.", memberListKnown},
	{"StageAllows", "The stage is Own.", stageIsOneOf(JoinOwn)},
	{"OursHaveTheData", "Both sides were found to have the same data, and a majority of the operator's members serves.", oursHaveTheData},
}

// stopInvariants have to hold before people may stop an outside member.
var stopInvariants = append(slices.Clone(ownInvariants), []Invariant{
	{"OursAreWhole", "All wanted members are healthy and recorded voters, and the client Service exists.", oursAreWhole},
	{"OursLead", "One of them leads, so that the stop causes no election.", oursLead},
	{"OneAtATime", "All other members of etcd are healthy.", othersAreHealthy},
	{"NoAlarm", "etcd has raised no alarm.", noAlarm},
}...)

// retirementInvariants have to hold before an outside member is removed.
var retirementInvariants = append(slices.Clone(ownInvariants), []Invariant{
	{"QuorumToAgree", "A majority of the voters is healthy, so that etcd can agree to the change.", quorumToAgree},
	{"HasStopped", "Neither the operator nor the leader hears from it. The start script of a member that is removed while it runs may " +
		"erase its data, and add it again.", hasStopped},
}...)

// MayStop decides whether people may stop the outside member m now.
func MayStop(c Cluster, m Member) Refusal { return checkInvariants(stopInvariants, c, m) }

func mayRetire(c Cluster, m Member) Refusal { return checkInvariants(retirementInvariants, c, m) }

func checkFit(c Cluster) Refusal { return checkInvariants(fitInvariants, c, Member{}) }

// quotaFits compares with the lowest quota outside, which stops writes first. etcd 3.5 reports none.
func quotaFits(c Cluster, _ Member) string {
	var theirs int64
	for _, m := range c.Join.Outside {
		if m.Quota > 0 && (theirs == 0 || m.Quota < theirs) {
			theirs = m.Quota
		}
	}
	if c.Join.Quota >= theirs && FitsQuota(c.DBSize, c.Join.Quota) {
		return ""
	}
	const gib = 1 << 30 // so that the message does not change with each write
	least := (leastQuotaFor(c.DBSize) + gib - 1) / gib * gib
	return fmt.Sprintf("a member with a quota of %d MiB could stop all writes: set options.quotaBackendBytes to %d, and storage.size to "+
		"twice as much", c.Join.Quota>>20, max(theirs, least))
}

func sameMinor(c Cluster, _ Member) string {
	ours, _ := etcdversion.Parse(c.Join.Version)
	for _, version := range c.Join.Versions {
		if theirs, _ := etcdversion.Parse(version); theirs.WithoutPatch() != ours.WithoutPatch() {
			return fmt.Sprintf("an outside member runs etcd %s, and spec.version is %s: use the same minor version, and upgrade after the join",
				version, c.Join.Version)
		}
	}
	return ""
}

func samePeerScheme(c Cluster, _ Member) string {
	other := "https://"
	advice := "set tls.peer with their CA or, if they use --peer-auto-tls, create the EtcdCluster with join.peerAutoTLS"
	if c.Join.SecurePeers {
		other = "http://"
		advice = "create the EtcdCluster without tls.peer and join.peerAutoTLS, and turn TLS on after the join"
	}
	if m, ok := c.outside().firstMember(func(m Member) bool { return strings.Contains(m.ListedPeerURL, other) }); ok {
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

// oursHaveTheData does not ask for all wanted members: an older etcd adds no replacement while a stopped member is listed.
func oursHaveTheData(c Cluster, _ Member) string {
	switch n := c.count(isProvenVoter); {
	case !c.Join.Compared:
		return "the data of both sides has not been compared"
	case n < quorum.Size(c.Want):
		return fmt.Sprintf("%d of the operator's %d members serve", n, c.Want)
	}
	return ""
}

func oursAreWhole(c Cluster, _ Member) string {
	switch n := c.count(isProvenVoter); {
	case n != c.Want || c.countPresent() != c.Want:
		return fmt.Sprintf("%d of the operator's %d members serve, and %d are wanted", n, c.countPresent(), c.Want)
	case c.Lacks(ClientService) || len(c.NameConflicts) > 0:
		return "a Service of the cluster is missing"
	}
	return ""
}

func oursLead(c Cluster, _ Member) string {
	if c.count(isLeader) == 0 {
		return "none of the operator's members leads"
	}
	return ""
}

func othersAreHealthy(c Cluster, m Member) string {
	if len(c.UnknownMembers) > 0 {
		return "etcd lists an unknown member"
	}
	return c.outside().blame("is not healthy", func(o Member) bool { return o.ID != m.ID && isVoter(o) && !o.Healthy() })
}

func hasStopped(_ Cluster, m Member) string {
	if m.Down {
		return ""
	}
	return "it may still run"
}

func outsideCanServe(c Cluster, m Member) string {
	n := c.countOutside(isVoter)
	healthy := c.countOutside(isHealthyVoter)
	if c.Join.Stage != JoinLeave || !isHealthyVoter(m) || healthy >= quorum.Size(n) {
		return ""
	}
	return fmt.Sprintf("%d of %d outside voters are healthy; alone they need %d", healthy, n, quorum.Size(n))
}

// SidesAgree reports whether the data of both sides counts as compared.
func SidesAgree(c Cluster) bool {
	if !c.Listed {
		return c.Join.Compared
	}
	if c.Join.Compared && c.count(isVoter) > 0 {
		return true
	}
	return oursAreWhole(c, Member{}) == "" && c.DataAgrees
}

// HasReachedStage reports whether all work of the stage is done. The stage Own ends with the step FinishJoin instead.
func HasReachedStage(c Cluster) bool {
	switch c.Join.Stage {
	case JoinLearn:
		return c.Listed && checkFit(c).Allowed() && c.count(isFollowing) > 0
	case JoinVote:
		return c.Listed && c.Join.Compared && oursAreWhole(c, Member{}) == "" && othersAreHealthy(c, Member{}) == ""
	case JoinLeave:
		return c.countPresent()+len(c.Orphans)+len(c.UnknownMembers) == 0
	default:
		return false
	}
}

// isFollowing reports whether m keeps up with the leader. A person may have promoted it.
func isFollowing(m Member) bool {
	keepsUp := m.Healthy() && (m.CaughtUp || isVoter(m))
	runsOn := isStaying(m) && !needsRestart(m) && !isRestarting(m)
	return m.Recorded && keepsUp && runsOn
}
