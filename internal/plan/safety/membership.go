package safety

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the invariants under which a member may be added, promoted, removed or replaced without risk to the quorum or the data. The
// invariants for restarts, defragmentations and data comparisons are in interrupt.go.

// Invariant is a condition that has to hold for a change to member m of cluster c.
type Invariant struct {
	Name string
	Doc  string // for the reference page
	// broken returns why the invariant forbids the change, or "" if it does not.
	broken func(c model.Cluster, m model.Member) string
}

// MayRemove decides whether m may be removed from etcd now. Only the external members of a join have other invariants: see
// MayRemoveExternal.
func MayRemove(c model.Cluster, m model.Member) model.Refusal {
	return checkInvariants(removalInvariants, c, m)
}

// MayAdd decides whether m may be added as a learner now. No other code in this repository decides that.
func MayAdd(c model.Cluster, m model.Member) model.Refusal {
	return checkInvariants(additionInvariants, c, m)
}

// MayPromote decides whether the learner m may become a voter now. No other code in this repository decides that. A replacement also
// asks it, to choose whether the old member leaves before or after the promotion.
func MayPromote(c model.Cluster, m model.Member) model.Refusal {
	return checkInvariants(promotionInvariants, c, m)
}

// MayStartReplacement decides whether one more replacement may start, considering the failures of the last hour.
func MayStartReplacement(c model.Cluster, m model.Member) model.Refusal {
	return checkInvariants(replacementInvariants, c, m)
}

func checkInvariants(invariants []Invariant, c model.Cluster, m model.Member) model.Refusal {
	for _, inv := range invariants {
		if why := inv.broken(c, m); why != "" {
			return model.Refusal{Invariant: inv.Name, Why: why}
		}
	}
	return model.Refusal{}
}

// removalInvariants have to hold before a member is removed.
var removalInvariants = []Invariant{
	{"MemberListKnown", "etcd's member list was read linearizably in this reconcile.", memberListKnown},
	{"QuorumToAgree", "A majority of the voters is healthy, so that etcd can commit the change.", quorumToAgree},
	{"NotTheLastVoter", "The member is not the only voter: another one has the data too.", notTheLastVoter},
	{"QuorumAfterwards", "Without the member, a majority of the remaining voters is healthy.", quorumAfterRemoval},
	{
		"SurviveOneMore",
		"If three or more voters remain after the removal of a healthy one, the cluster tolerates one more failure.",
		surviveOneMoreAfterRemoval,
	},
	{
		"DataUndisputed",
		"If the data has diverged without a majority, a voter is removed only if it has `replace=diverged`, or if it has failed and " +
			"another voter has the same data.",
		dataUndisputed,
	},
	joinInvariant("OutsideCanServe", "in stage Leave, a healthy voter is removed only if the external voters have a quorum on their own.",
		outsideCanServe),
}

// additionInvariants have to hold before a member is added as a learner.
var additionInvariants = append([]Invariant{
	{"MemberListKnown", "etcd's member list was read linearizably in this reconcile.", memberListKnown},
	{"QuorumToAgree", "A majority of the voters is healthy, so that etcd can commit the change.", quorumToAgree},
	{
		"NoDowngrade",
		"No downgrade is enabled: etcd would add the member, but the member could not start (isCompatibleWithCluster).",
		noDowngradeEnabled,
	},
	{"OneLearnerAtATime", "etcd accepts one learner at a time (--max-learners).", oneLearner},
	{
		"QuorumWithOneMore",
		"The healthy voters would be a majority even with one more voter (etcd: mayAddMember). A single voter is exempt. Before 3.5.30 and " +
			"3.6.11, etcd adds a member only if all voters are healthy.",
		quorumWithOneMore,
	},
}, compatibilityInvariants...)

// promotionInvariants have to hold before a learner becomes a voter.
var promotionInvariants = []Invariant{
	{"MemberListKnown", "etcd's member list was read linearizably in this reconcile.", memberListKnown},
	{"QuorumToAgree", "A majority of the voters is healthy, so that etcd can commit the change.", quorumToAgree},
	{
		"IncarnationRecorded",
		"The member ID and the volume of the learner are recorded, so that it can never vote from another volume.",
		incarnationRecorded,
	},
	{
		"LearnerCaughtUp",
		"The learner responds, its Pod is not about to stop or restart, and it has caught up with the leader (etcd: isLearnerReady).",
		learnerCaughtUp,
	},
	{
		"IncarnationMarked",
		"The volume and the Pod of the learner are annotated with its member ID, so that neither is mistaken for new if the status of the " +
			"EtcdMember is lost.",
		incarnationMarked,
	},
	{"QuorumAfterwards", "With the learner as a voter, a majority of the voters is healthy.", quorumAfterPromotion},
	{
		"QuorumWithoutLearner",
		"While a voter is unhealthy, the healthy ones are a majority of the larger cluster by themselves. This is needed because etcd " +
			"would promote even a learner that has just died.",
		PromotionQuorumObstacle,
	},
	joinInvariant("StageAllows", "the stage is Vote or Own.", stageIsOneOf(model.JoinVote, model.JoinOwn)),
}

// replacementInvariants have to hold before the replacement of a member begins.
var replacementInvariants = []Invariant{
	{"PeopleDecide", "If spec.memberReplacement.mode is Manual, a user has requested the replacement of the voter.", peopleDecide},
	{
		"ReplacementBudget",
		"Fewer failed members than spec.memberReplacement.maxPerHour were replaced within an hour. Requested replacements are exempt, " +
			"and use up the budget only if the member has failed.",
		withinBudget,
	},
	{
		"ReplacementPace",
		"If the member is a learner, or its environment may be at fault, no other failed member was replaced within a minute.",
		withinPace,
	},
	{"OneStuckAnHour", "If the member is `NotServing`, no other one was replaced for that within an hour.", oneStuckAnHour},
	{"DivergedFirst", "If the member is healthy, no voter has diverged from the majority.", divergedFirst},
	{DataCompared, "If all members are healthy, their data has just been compared, or the comparison has timed out.", comparedFirst},
}

func memberListKnown(c model.Cluster, _ model.Member) string {
	if c.HasMemberList {
		return ""
	}
	return "no voter returned the member list"
}

func quorumToAgree(c model.Cluster, _ model.Member) string {
	if n, healthy := c.Voters(), c.HealthyVoters(); healthy < quorum.Size(n) {
		return fmt.Sprintf("%d of %d voters are healthy; a quorum needs %d", healthy, n, quorum.Size(n))
	}
	return ""
}

func notTheLastVoter(c model.Cluster, m model.Member) string {
	if m.Role == model.Voter && c.Voters() <= 1 {
		return "it has the only copy of the data"
	}
	return ""
}

// votersWithout counts the voters that would remain without m, and the healthy ones among them.
func votersWithout(c model.Cluster, m model.Member) (n, healthy int) {
	n = c.Voters()
	healthy = c.HealthyVoters() - countUnreliableVoters(c, m)
	if m.Role != model.Voter {
		return n, healthy
	}
	if model.IsHealthyVoter(m) {
		healthy--
	}
	return n - 1, healthy
}

// countUnreliableVoters counts the voters other than m that are healthy now, but will probably fail the next read: stuck voters, and voters
// whose container is about to restart.
func countUnreliableVoters(c model.Cluster, m model.Member) int {
	return c.Count(func(o model.Member) bool {
		return o.Name != m.Name && model.IsHealthyVoter(o) && (o.Stuck != "" || o.Container.EndsSoon())
	})
}

func quorumAfterRemoval(c model.Cluster, m model.Member) string {
	if n, healthy := votersWithout(c, m); healthy < quorum.Size(n) {
		return fmt.Sprintf("without it %d of %d voters would be healthy; a quorum needs %d", healthy, n, quorum.Size(n))
	}
	return ""
}

// surviveOneMoreAfterRemoval limits only the removal of a healthy voter. Removing an unhealthy voter never lowers the number of failures
// that the cluster tolerates.
func surviveOneMoreAfterRemoval(c model.Cluster, m model.Member) string {
	n, healthy := votersWithout(c, m)
	if !model.IsHealthyVoter(m) || n < 3 || healthy-1 >= quorum.Size(n) {
		return ""
	}
	return fmt.Sprintf("without it %d of %d voters would be healthy, and one more failure would leave fewer than the %d of a quorum",
		healthy, n, quorum.Size(n))
}

// noDowngradeEnabled refuses to add members while a downgrade is enabled: a member that starts for the first time would exit at once.
func noDowngradeEnabled(c model.Cluster, _ model.Member) string {
	v := c.Versions
	switch {
	case v.Enabled == model.Yes:
		return "a downgrade is enabled, and no member can join during a downgrade"
	case v.Downgrade.Target != "" && v.Enabled == model.Unknown:
		return "a downgrade was requested, and no member reports yet whether etcd has enabled it"
	}
	return ""
}

// oneLearner ignores the spare if m does not exist yet: the spare is removed once m is created.
func oneLearner(c model.Cluster, m model.Member) string {
	n := c.CountLearners()
	if m.Name != "" && slices.ContainsFunc(c.Spare.Members, model.IsLearner) {
		n++
	}
	if n > 0 {
		return fmt.Sprintf("there is already %d learner", n)
	}
	return ""
}

func quorumWithOneMore(c model.Cluster, _ model.Member) string {
	n := c.Voters()
	healthy := c.HealthyVoters()
	need := quorum.Size(n + 1)
	if c.Versions.NeedsAllVotersToAdd() {
		need = n
	}
	if n == 1 || healthy >= need {
		return ""
	}
	return fmt.Sprintf("%d of %d voters are healthy; etcd needs %d to add one", healthy, n, need)
}

// incarnationRecorded requires that the status of m records its incarnation, which is its member ID together with its volume.
func incarnationRecorded(_ model.Cluster, m model.Member) string {
	if m.Recorded {
		return ""
	}
	return "its member ID and volume are not recorded yet"
}

func incarnationMarked(_ model.Cluster, m model.Member) string {
	if m.VolumeMarked {
		return ""
	}
	return "its volume or its Pod is not annotated with its member ID yet"
}

// RestartWait is how long the promotion of a learner, or a defragmentation, waits for a planned restart. The wait is limited because
// Kubernetes may refuse the new Pod, and then the restart never happens.
const RestartWait = 30 * time.Second

func learnerCaughtUp(c model.Cluster, m model.Member) string {
	switch {
	case !m.Healthy():
		return "it does not respond"
	case m.Presence != model.PodPresent:
		return "its Pod is being deleted"
	case model.IsRestartImminent(m) && c.SinceLastStep < RestartWait:
		return "it is about to restart with new settings"
	case !m.CaughtUp:
		return "its Raft log has not caught up with the leader yet"
	}
	return ""
}

func quorumAfterPromotion(c model.Cluster, _ model.Member) string {
	n := c.Voters() + 1
	healthy := c.HealthyVoters() + 1
	if healthy < quorum.Size(n) {
		return fmt.Sprintf("with it %d of %d voters would be healthy; a quorum needs %d", healthy, n, quorum.Size(n))
	}
	return ""
}

// PromotionQuorumObstacle says why the healthy voters would be no majority after a promotion, or returns "".
func PromotionQuorumObstacle(c model.Cluster, _ model.Member) string {
	if n, healthy := c.Voters(), c.HealthyVoters(); healthy < n && healthy < quorum.Size(n+1) {
		return fmt.Sprintf("%d of %d voters are healthy, and with one more a quorum would need %d", healthy, n, quorum.Size(n+1))
	}
	return ""
}

func peopleDecide(c model.Cluster, m model.Member) string {
	if c.ManualReplacement && m.Role == model.Voter && !m.ReplacementRequested {
		return "spec.memberReplacement.mode is Manual: to replace it, annotate its EtcdMember with etcd-operator.cozystack.io/replace=true"
	}
	return ""
}

func withinBudget(c model.Cluster, m model.Member) string {
	failures := 0
	for _, r := range c.RecentReplacements {
		if r.IsFailure() {
			failures++
		}
	}
	if failures < c.MaxReplacementsPerHour || m.ReplacementRequested {
		return ""
	}
	return fmt.Sprintf("%d failed members have been replaced within the last hour, and spec.memberReplacement.maxPerHour is %d",
		failures, c.MaxReplacementsPerHour)
}

// ReplacementPace is the minimum time between the starts of two replacements if the cause may be in the environment.
const ReplacementPace = time.Minute

func withinPace(c model.Cluster, m model.Member) string {
	isPaced := (m.MayBeInfraFault && !m.ReplacementRequested) || m.Role == model.Learner
	isRecent := func(r model.RecentReplacement) bool { return r.IsFailure() && r.Ago < ReplacementPace }
	if isPaced && slices.ContainsFunc(c.RecentReplacements, isRecent) {
		return fmt.Sprintf("another replacement has started within the last %s", ReplacementPace)
	}
	return ""
}

// oneStuckAnHour stops after one replacement: a wrong NetworkPolicy or a failing storage system would hit every member in turn.
func oneStuckAnHour(c model.Cluster, m model.Member) string {
	if m.LossReason != reasons.NotServing || m.ReplacementRequested {
		return ""
	}
	for _, r := range c.RecentReplacements {
		if r.Reason == reasons.NotServing && r.Member != m.Name {
			return r.Member + " was replaced for the same failure within the last hour, so the cause may be in the network or the storage"
		}
	}
	return ""
}

// MayServeClients decides whether the client Service may be created. First the status has to record the cluster ID. A majority of the
// voters also needs its member IDs and volumes recorded, and its volumes and Pods annotated. Otherwise a voter that holds data of clients
// could be mistaken for a new member, which may start on an empty volume.
func MayServeClients(c model.Cluster) bool {
	onRecord := c.Count(func(m model.Member) bool { return model.IsVoter(m) && m.Recorded && m.RecordedVoter && m.VolumeMarked })
	voters := c.Voters()
	if c.Join != nil {
		voters = c.Want // the Service routes to no external member
	}
	return c.IsFormed() && c.HasMemberList && onRecord >= quorum.Size(voters)
}
