package safety

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// This file has the invariants of a join, in which members that the operator manages share a cluster with external ones.

// joinInvariant returns an invariant that applies only during a join.
func joinInvariant(name, doc string, broken func(model.Cluster, model.Member) string) Invariant {
	return Invariant{name, "During a join: " + doc, func(c model.Cluster, m model.Member) string {
		if c.Join == nil {
			return ""
		}
		return broken(c, m)
	}}
}

// InvariantAddresses names the invariant that an administrator can meet by allowing an address.
const InvariantAddresses = "AddressesAllowed"

// compatibilityInvariants must hold before a new member is added to an external cluster.
var compatibilityInvariants = []Invariant{
	joinInvariant("QuotaFits", "the member's quota is large enough for the database, and not below that of the external members. "+
		"Even a learner raises NOSPACE for the whole cluster.", quotaFits),
	joinInvariant("SameMinor", "the member has the minor version of the external members. They could not rejoin after an upgrade.", sameMinor),
	joinInvariant("SamePeerScheme",
		"the member uses peer TLS if and only if the external members do. With a connection in only one direction, "+
			"it would seem healthy until it needs a snapshot.", samePeerScheme),
	joinInvariant("NoAlarm", "etcd has raised no alarm.", AlarmObstacle),
	joinInvariant(InvariantAddresses, "each external member is a Pod in the namespace of the cluster, or an administrator allows its address.",
		func(c model.Cluster, _ model.Member) string { return c.Join.ForbiddenReason }),
}

// stageOwnInvariants apply in the stage Own, both to stopping and to removing an external member. In the names of invariants,
// "Ours" means the managed members.
var stageOwnInvariants = []Invariant{
	{"MemberListKnown", "etcd's member list was read linearizably in this reconcile.", memberListKnown},
	{"StageAllows", "The stage is Own.", stageIsOneOf(model.JoinOwn)},
	{"OursHaveTheData", "Managed and external members were found to have the same data, and a majority of the managed members is serving.",
		oursHaveTheData},
}

// stopInvariants have to hold before users may stop an external member.
var stopInvariants = append(slices.Clone(stageOwnInvariants), []Invariant{
	{"OursAreWhole", "All desired members are healthy and recorded voters, and the client Service exists.", ManagedMembersObstacle},
	{"OursLead", "A managed member is the leader, so that the stop causes no election.", oursLead},
	{"OneAtATime", "All other members of etcd are healthy.", ExternalMembersObstacle},
	{"NoAlarm", "etcd has raised no alarm.", AlarmObstacle},
}...)

// externalRemovalInvariants have to hold before an external member is removed.
var externalRemovalInvariants = append(slices.Clone(stageOwnInvariants), []Invariant{
	{"QuorumToAgree", "A majority of the voters is healthy, so that etcd can commit the change.", quorumToAgree},
	{"HasStopped", "Neither the operator nor the leader can reach it. If a running member is removed, " +
		"its start script may erase its data and add it again.", checkStopped},
}...)

// CheckCompatibility decides whether a member with the current spec may be added to the external cluster.
func CheckCompatibility(c model.Cluster) model.Refusal {
	return checkInvariants(compatibilityInvariants, c, model.Member{})
}

// MayStopExternal decides whether users may stop the external member m now.
func MayStopExternal(c model.Cluster, m model.Member) model.Refusal {
	return checkInvariants(stopInvariants, c, m)
}

// MayRemoveExternal decides whether the external member m may be removed from etcd now.
func MayRemoveExternal(c model.Cluster, m model.Member) model.Refusal {
	return checkInvariants(externalRemovalInvariants, c, m)
}

// MayTakeLeadership decides whether a managed member may take leadership from the external ones.
func MayTakeLeadership(c model.Cluster) model.Refusal {
	return checkInvariants(stageOwnInvariants, c, model.Member{})
}

// quotaFits compares with the lowest quota of the external members, which blocks writes first. etcd 3.5 does not report its quota.
func quotaFits(c model.Cluster, _ model.Member) string {
	var theirs int64
	for _, m := range c.Join.External {
		if m.Quota > 0 && (theirs == 0 || m.Quota < theirs) {
			theirs = m.Quota
		}
	}
	if c.Join.Quota >= theirs && model.FitsQuota(c.DBSize, c.Join.Quota) {
		return ""
	}
	const gib = 1 << 30 // so that the message does not change with each write
	least := (model.LeastQuotaFor(c.DBSize) + gib - 1) / gib * gib
	return fmt.Sprintf("a member with a quota of %d MiB could raise NOSPACE and block all writes: set options.quotaBackendBytes to %d, "+
		"and storage.size to twice as much", c.Join.Quota>>20, max(theirs, least))
}

func sameMinor(c model.Cluster, _ model.Member) string {
	ours, _ := etcdversion.Parse(c.Join.Version)
	for _, version := range c.Join.Versions {
		if theirs, _ := etcdversion.Parse(version); theirs.WithoutPatch() != ours.WithoutPatch() {
			return fmt.Sprintf("an external member runs etcd %s, and spec.version is %s: use the same minor version, and upgrade after the join",
				version, c.Join.Version)
		}
	}
	return ""
}

func samePeerScheme(c model.Cluster, _ model.Member) string {
	other := "https://"
	advice := "set tls.peer with the external members' CA or, if they use --peer-auto-tls, create the EtcdCluster with join.peerAutoTLS"
	if c.Join.SecurePeers {
		other = "http://"
		advice = "create the EtcdCluster without tls.peer and join.peerAutoTLS, and turn TLS on after the join"
	}
	if m, ok := c.External().FirstMember(func(m model.Member) bool { return strings.Contains(m.ListedPeerURL, other) }); ok {
		return fmt.Sprintf("%s has the peer URL %s: %s", m.Name, m.ListedPeerURL, advice)
	}
	return ""
}

// AlarmObstacle says what to do about an alarm during a join, or returns "" if there is none.
func AlarmObstacle(c model.Cluster, _ model.Member) string {
	if len(c.Alarms) == 0 {
		return ""
	}
	return "etcd has raised an alarm: remove its cause, and run etcdctl alarm disarm"
}

func stageIsOneOf(allowed ...model.JoinStage) func(model.Cluster, model.Member) string {
	return func(c model.Cluster, _ model.Member) string {
		if slices.Contains(allowed, c.Join.Stage) {
			return ""
		}
		return fmt.Sprintf("spec.join.stage is %s", c.Join.Stage)
	}
}

// IsDurableVoter reports whether m serves, stays, and would return with its data after a restart.
func IsDurableVoter(m model.Member) bool {
	serves := model.IsHealthyVoter(m) && m.Presence == model.PodPresent && m.Ready
	stays := model.IsStaying(m) && !model.IsLost(m) && !model.IsRestartImminent(m)
	wouldReturn := m.Recorded && m.RecordedVoter && m.VolumeMarked
	return serves && stays && wouldReturn
}

// oursHaveTheData requires only a majority of the desired members: an older etcd adds no replacement while a stopped member is listed.
func oursHaveTheData(c model.Cluster, _ model.Member) string {
	switch n := c.Count(IsDurableVoter); {
	case !c.Join.Compared:
		return "the data of the managed and the external members has not been compared yet"
	case n < quorum.Size(c.Want):
		return fmt.Sprintf("only %d of %d managed members are serving", n, c.Want)
	}
	return ""
}

func checkStopped(_ model.Cluster, m model.Member) string {
	if m.Down {
		return ""
	}
	return "it may still be running"
}

func outsideCanServe(c model.Cluster, m model.Member) string {
	n := c.CountExternal(model.IsVoter)
	healthy := c.CountExternal(model.IsHealthyVoter)
	if c.Join.Stage != model.JoinLeave || !model.IsHealthyVoter(m) || healthy >= quorum.Size(n) {
		return ""
	}
	return fmt.Sprintf("%d of %d external voters are healthy; a quorum without the managed members needs %d", healthy, n, quorum.Size(n))
}

// ManagedMembersObstacle says what the managed members lack to serve without the external ones, or returns "".
func ManagedMembersObstacle(c model.Cluster, _ model.Member) string {
	switch n := c.Count(IsDurableVoter); {
	case n != c.Want || c.CountPresent() != c.Want:
		return fmt.Sprintf("%d of %d managed members are serving; %d are required", n, c.CountPresent(), c.Want)
	case c.Lacks(model.ClientService) || len(c.NameConflicts) > 0:
		return "a Service of the cluster is missing"
	}
	return ""
}

func oursLead(c model.Cluster, _ model.Member) string {
	if c.Count(model.IsLeader) == 0 {
		return "no managed member is the leader"
	}
	return ""
}

// ExternalMembersObstacle names an unknown member, or an external voter other than m that is not healthy. Otherwise it returns "".
func ExternalMembersObstacle(c model.Cluster, m model.Member) string {
	if len(c.UnknownMembers) > 0 {
		return "etcd lists an unknown member"
	}
	return c.External().DescribeFirst("is not healthy", func(o model.Member) bool { return o.ID != m.ID && model.IsVoter(o) && !o.Healthy() })
}
