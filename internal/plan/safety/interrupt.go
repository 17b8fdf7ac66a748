package safety

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// interruptionInvariants say which invariant has to hold before which interruption. The gate skips them for a member that
// IsFreeToRestart.
//
// The waits cannot deadlock: a restart waits only for a quorum, a defragmentation for a restart, and a comparison or the plugin for a
// defragmentation. A full database blocks all writes, so its defragmentation waits for no snapshot, learner or rollout.
var interruptionInvariants = []struct {
	before model.Interruption
	Invariant
}{
	{model.Restart, Invariant{"QuorumWithoutIt",
		"Without the member, a majority of the voters is healthy. One or two voters are exempt, and so is a member that fails to start.",
		RestartQuorumObstacle}},
	{model.Restart, Invariant{"VersionAdmits",
		"The restart does not bring an older minor version than the cluster version of etcd.", versionObstacle}},
	{model.AnyDefrag, joinInvariant("NoJoin", "no member is defragmented, because an external member may be stopped at any time.",
		func(model.Cluster, model.Member) string { return "the members are joining an external cluster" })},
	{model.AnyDefrag, Invariant{"AllVotersHealthy",
		"Every voter is healthy, and none of their Pods is being deleted.", allVotersHealthy}},
	{model.AnyDefrag | model.Comparison, Invariant{"MemberListKnown",
		"etcd's member list was read linearizably in this reconcile.", memberListKnown}},
	{model.AnyDefrag | model.Comparison, Invariant{"NoEviction",
		"Kubernetes has not just granted the eviction of a voter's Pod.", noEviction}},
	{model.AnyDefrag, Invariant{"NoCorruptAlarm",
		"etcd has not raised CORRUPT.", noCorruptAlarm}},
	{model.AnyDefrag, Invariant{"NoRestartDue",
		"No voter is about to restart. This wait ends 30 seconds after the operator's last step.", noRestartDue}},
	{model.RequestedDefrag | model.ManualDefrag, Invariant{"MembershipSettled",
		"No member joins or leaves.", membershipSettled}},
	{model.RequestedDefrag | model.ManualDefrag, Invariant{"NoSnapshot",
		"No snapshot is being taken: it would block the defragmentation, and thereby the member.", noSnapshot}},
	{model.RequestedDefrag, Invariant{"PodUpToDate",
		"The member's Pod has its latest settings. An older liveness probe may allow too little time.", podUpToDate}},
	{model.ManualDefrag, Invariant{"NoOtherDefragmentation",
		"The operator is not about to defragment a member, for an EtcdDefrag or because its database is full.", noOtherDefragmentation}},
	{model.ManualDefrag, Invariant{"NoRollout",
		"No member has to restart with new settings.", noRollout}},
	{model.Comparison, Invariant{"NoRunningDefragmentation",
		"No member is being defragmented for an EtcdDefrag. This wait ends after 10 minutes.", noRunningDefragmentation}},
	{model.HandOver, Invariant{"SuccessorProven",
		"The first new member has a node and a volume, etcd accepts its settings, and it reaches the data.", SuccessorObstacle}},
}

// MayInterrupt decides whether m may be interrupted now, for the operator and for the plugin. A Comparison concerns all voters, and
// ignores m.
func MayInterrupt(c model.Cluster, m model.Member, by model.Interruption) model.Refusal {
	for _, inv := range interruptionInvariants {
		if inv.before&by == 0 {
			continue
		}
		if why := inv.broken(c, m); why != "" {
			return model.Refusal{Invariant: inv.Name, Why: why}
		}
	}
	return model.Refusal{}
}

// IsFreeToRestart reports whether m may get new settings without a quorum check: nothing is serving that the restart could interrupt, or
// the update only corrects a restart that is already pending.
func IsFreeToRestart(c model.Cluster, m model.Member) bool {
	isIdle := c.LacksMutualTrust || m.Down
	return !c.IsFormed() || (isIdle && versionObstacle(c, m) == "") || HasWrongTemplate(c, m)
}

// MayStillRestart decides whether the Pod of a member may still be deleted for a planned restart. The other members were healthy when the
// restart was planned, and that may have changed. A restart is always allowed if it interrupts nothing (the member does not vote or is
// down, or the cluster has not formed), and if members reject each other's certificates, because only restarts repair that.
func MayStillRestart(c model.Cluster, name string) model.Refusal {
	m, ok := c.FindMember(name)
	switch {
	case !ok || m.Role != model.Voter || m.Down || c.LacksMutualTrust || !c.IsFormed():
		return model.Refusal{}
	case isThirdVoterComing(c, m):
		wanted := cmp.Or(c.Want, c.SizeBeforePause)
		return model.Refusal{
			Invariant: "QuorumWithoutIt", Why: fmt.Sprintf("only %d of %d voters are left, and another one is about to join", c.Voters(), wanted),
		}
	}
	if o, ok := returningVoter(c, name); ok {
		return model.Refusal{Invariant: "QuorumWithoutIt", Why: o.Name + " has just restarted, and its Pod is not ready for clients yet"}
	}
	return MayInterrupt(c, m, model.Restart)
}

// isThirdVoterComing reports whether the restart of m should wait for a third voter, which avoids an outage. No member can join while the
// only voter listens on its old peer URL.
func isThirdVoterComing(c model.Cluster, m model.Member) bool {
	blocksJoin := c.Voters() == 1 && m.ListensOnOldURL
	return m.Healthy() && c.Voters() <= 2 && len(c.Members) > 1 && cmp.Or(c.Want, c.SizeBeforePause) > 2 && !blocksJoin
}

// returningVoter finds a voter other than except that has just restarted and is healthy, but whose Pod is not ready yet.
func returningVoter(c model.Cluster, except string) (model.Member, bool) {
	return c.FirstMember(func(m model.Member) bool {
		return m.Name != except && model.IsHealthyVoter(m) && !m.Ready && m.UpFor < model.LastingFailureTimeout
	})
}

// RestartQuorumObstacle returns a message if too few voters would serve while m restarts, and otherwise an empty string. Clusters of one or
// two voters are exempt: they need all voters for a majority, so a restart always interrupts them.
func RestartQuorumObstacle(c model.Cluster, m model.Member) string {
	isReliable := func(o model.Member) bool { // a stuck member serves a read now and then
		return model.IsServing(o) && o.Stuck == "" && !o.Container.EndsSoon()
	}
	n := c.Voters()
	left := c.Count(isReliable) + c.CountExternal(model.IsServing)
	if isReliable(m) {
		left--
	}
	isOutageUnavoidable := n <= 2 && (m.Healthy() || model.IsServing(m))
	keepsQuorum := left >= quorum.Size(n)
	if m.Role != model.Voter || isOutageUnavoidable || keepsQuorum || isStranded(c, m) {
		return ""
	}
	return fmt.Sprintf("%d of %d voters would be healthy without it; a quorum needs %d", left, n, quorum.Size(n))
}

// isStranded reports whether m has been unready for too long with settings that have not proven to work. Then m may be the reason why there
// is no majority, and a restart with other settings is allowed.
func isStranded(c model.Cluster, m model.Member) bool {
	awaitsMemory := (m.Memory.Offered || m.Memory.ResizeNotRequested) && c.MightLackMemory(m)
	isUnproven := !m.HasLastGoodTemplate || m.PodOutdated || awaitsMemory
	mayBlameSettings := !m.AccessDenied() && !IsNotTemplateFault(c, m)
	return !m.Healthy() && c.IsTooLong(m.UnreadyFor) && isUnproven && mayBlameSettings
}

// versionObstacle returns why m must not restart with an older version of etcd, or an empty string.
func versionObstacle(c model.Cluster, m model.Member) string {
	lower, ok := etcdversion.Parse(m.DowngradesTo)
	if !ok {
		return ""
	}
	oldest := c.Versions.OldestUsable()
	switch {
	case oldest == etcdversion.Version{} && m.Healthy():
		return fmt.Sprintf("the cluster version is unknown, so etcd %s may fail to start", lower.MinorString())
	case lower.LessMinor(oldest):
		return fmt.Sprintf("the cluster version is %s, so etcd %s cannot start", oldest.MinorString(), lower.MinorString())
	}
	return ""
}

func allVotersHealthy(c model.Cluster, _ model.Member) string {
	if healthy := c.HealthyVoters() - countUnreliableVoters(c, model.Member{}); healthy < c.Voters() {
		return fmt.Sprintf("%d of %d members are healthy voters", healthy, c.Voters()+c.CountLearners())
	}
	return ""
}

func noEviction(c model.Cluster, _ model.Member) string {
	return c.DescribeFirst("is being evicted", func(o model.Member) bool { return model.IsVoter(o) && o.Presence == model.PodEvicted })
}

func noCorruptAlarm(c model.Cluster, _ model.Member) string {
	if model.IsCorrupt(c) {
		return "etcd has raised CORRUPT"
	}
	return ""
}

func noRestartDue(c model.Cluster, _ model.Member) string {
	return c.DescribeFirst("is about to restart", func(o model.Member) bool {
		return o.Container.EndsSoon() || (model.IsVoter(o) && model.IsRestartImminent(o) && c.SinceLastStep < RestartWait)
	})
}

func membershipSettled(c model.Cluster, _ model.Member) string {
	return c.DescribeFirst("is joining or leaving", func(o model.Member) bool {
		return model.IsNewMember(o) || o.Removal == model.RemovalWanted
	})
}

func noSnapshot(c model.Cluster, _ model.Member) string {
	switch c.Activities.SnapshotRunning {
	case model.No:
		return ""
	case model.Yes:
		return "EtcdSnapshot " + c.Activities.Snapshot + " is being taken, and a defragmentation would block its member"
	default:
		return "it is unknown whether a snapshot is running: the EtcdSnapshots were not read"
	}
}

func podUpToDate(_ model.Cluster, m model.Member) string {
	if m.PodOutdated {
		return "its Pod has outdated settings"
	}
	return ""
}

func noOtherDefragmentation(c model.Cluster, _ model.Member) string {
	if c.Disabled {
		return ""
	}
	if m, ok := model.NextFullMember(c); ok {
		return "the operator defragments the full database of " + m.Name + " next; to do that yourself, first annotate the EtcdCluster with " +
			"etcd-operator.cozystack.io/reconcile=disabled"
	}
	return c.DescribeFirst("is being processed by an EtcdDefrag", func(o model.Member) bool {
		return o.Defragmentation.Requested || model.IsDefragmenting(o)
	})
}

func noRollout(c model.Cluster, _ model.Member) string {
	isOutdated := func(o model.Member) bool { return model.NeedsRestart(o) || (model.IsStaying(o) && o.PodOutdated) }
	return c.DescribeFirst("has to restart with new settings first", isOutdated)
}

// DefragmentationWait is how long a comparison waits for a defragmentation. The member may never respond again, and the replacement of
// another one may need the comparison.
const DefragmentationWait = 10 * time.Minute

func noRunningDefragmentation(c model.Cluster, _ model.Member) string {
	return c.DescribeFirst("is being defragmented", func(o model.Member) bool {
		return model.IsDefragmenting(o) && !o.Healthy() && o.Defragmentation.Since < DefragmentationWait
	})
}

// MaxQuickReadBytes is the most data, in bytes, that a member hashes or copies without a user's request. Client writes block meanwhile: 2 s
// per GiB in the page cache, and 30 s per GiB from disk. The operator cannot tell in advance which applies.
const MaxQuickReadBytes = 64 << 20

// IsReadQuickly reports whether clients hardly notice that a member reads this many bytes.
func IsReadQuickly(data int64) bool { return data <= MaxQuickReadBytes }

// PauseObstacle returns a message if stopping all members would lose data, and otherwise an empty string.
func PauseObstacle(c model.Cluster) string {
	if len(c.Members) == 0 {
		return ""
	}
	if c.InMemory {
		return "cannot pause: the members keep their data in memory and would lose it; set replicas above 0"
	}
	if m, ok := c.FirstMember(model.HoldsDeletedVolume); ok {
		return fmt.Sprintf("cannot pause before %s is replaced: stopping it would delete its data (%s)", m.Name, m.Problem)
	}
	return ""
}

// HasWrongTemplate reports whether m has settings that Kubernetes refuses, or that were rolled back before it restarted with them.
func HasWrongTemplate(c model.Cluster, m model.Member) bool {
	return (m.PodRefusedFor > 0 || (model.IsPodRecreationDue(m) && !c.Rollout.IsUntested)) && versionObstacle(c, m) == ""
}

// SuccessorObstacle says why the members of a previous cluster must not stop for the first new member yet, or returns "".
func SuccessorObstacle(c model.Cluster, _ model.Member) string {
	n := c.Recovery.Successor
	hasUnusableSource := slices.ContainsFunc(c.Recovery.Sources, func(s model.DataSource) bool {
		return MustReadSource(c.Recovery, s) && (s.State == model.Unreadable || (s.InUse && s.State != model.Read))
	})
	if n.State < model.SuccessorFetching || n.State > model.SuccessorVerified || n.Outdated || hasUnusableSource {
		return "the first new member is not ready to copy the data"
	}
	return ""
}

// MayHashAtOnce decides whether the voters may be compared with HashKV, which blocks a member's commits. Otherwise they are read in pages.
func MayHashAtOnce(bytesInUse int64) model.Refusal {
	if IsReadQuickly(bytesInUse) {
		return model.Refusal{}
	}
	return model.Refusal{Invariant: "SmallDatabase", Why: fmt.Sprintf("the database is larger than %d MiB", MaxQuickReadBytes>>20)}
}

// MayWithholdClients reports whether a majority of the voters would still serve clients without m.
func MayWithholdClients(c model.Cluster, m model.Member) bool {
	others := c.Count(func(o model.Member) bool { return o.Name != m.Name && model.TakesClients(o) })
	return others >= quorum.Size(c.Voters())
}
