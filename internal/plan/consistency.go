package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Consistency is the result of comparing the voters' data, as far as it affects membership changes.
type Consistency struct {
	// Pending means that there is no recent comparison, and the wait for one has not timed out.
	Pending bool
	// Requested means that the status has the condition ComparisonRequested. RequestedAgo is its age.
	Requested    bool
	RequestedAgo time.Duration
	// Groups has the names of the voters with equal data, if there are several groups and none has a majority.
	Groups [][]string
	// GivenUp are the members that a user has annotated with replace=diverged.
	GivenUp []string
}

const dataCompared = "DataCompared"

// MayHashAtOnce decides whether the voters may be compared with HashKV, which blocks a member's commits. Otherwise they are read in pages.
func MayHashAtOnce(bytesInUse int64) Refusal {
	if IsReadQuickly(bytesInUse) {
		return Refusal{}
	}
	return Refusal{"SmallDatabase", fmt.Sprintf("the database is larger than %d MiB", maxQuickReadBytes>>20)}
}

// IsCorruptionUnexplained reports whether etcd has raised CORRUPT, and no member has been removed for that.
func IsCorruptionUnexplained(c Cluster) bool {
	return slices.ContainsFunc(c.Alarms, func(a Alarm) bool { return a.Corrupt && !c.isCauseRemoved(a) })
}

// isDisputed reports whether the voters' data differs, and no majority shows which data is right.
func (c Cluster) isDisputed() bool { return len(c.Consistency.Groups) > 1 && c.Join == nil }

func hasDiverged(m Member) bool { return isVoter(m) && m.LossReason == reasons.DataDiverged }

// isReplacedByChoice reports whether a user has requested the replacement of a healthy voter.
func isReplacedByChoice(m Member) bool {
	worksWell := isHealthyVoter(m) && !m.Lost && m.Stuck == "" && m.Slow == ""
	return worksWell && m.ReplacementRequested && isStaying(m) && !m.ReplacementRecorded
}

// hasPlannedReplacement reports whether a healthy voter is about to be replaced: on request, for its settings, or for its node.
func hasPlannedReplacement(c Cluster) bool {
	_, _, moves := nextMove(c)
	return (moves && !forbidsMoves(c)) || c.count(isReplacedByChoice) > 0 || c.count(c.mayReplaceForSettings) > 0
}

// requestLifetime is how long one data comparison stays valid for consecutive or queued planned replacements.
const requestLifetime = time.Hour

// comparisonRequested holds once a planned replacement has requested a comparison. The time of this condition starts a timeout.
func comparisonRequested(c Cluster, d Decision) Condition {
	lasts := c.Consistency.Requested && c.Consistency.RequestedAgo < requestLifetime && hasPlannedReplacement(c)
	if !lasts && !d.RequestsComparison {
		return Condition{}
	}
	return Condition{true, reasons.AwaitingComparison,
		"a planned replacement has requested a comparison of the members' data: see status.consistency"}
}

func pendingComparison(c Cluster) string {
	if c.Consistency.Pending && c.IsWhole() && c.Voters() > 1 && !c.isDisputed() {
		return "the members' data is compared first, because the new member copies the leader's data"
	}
	return ""
}

func comparedFirst(c Cluster, m Member) string {
	if !isReplacedByChoice(m) {
		return ""
	}
	return pendingComparison(c)
}

func divergedFirst(c Cluster, m Member) string {
	if !isReplacedByChoice(m) {
		return ""
	}
	return c.describeFirst("has diverged from the majority, and has to be replaced first", hasDiverged)
}

// awaitComparison waits for a data comparison before a move or a rolling replacement.
func awaitComparison(c Cluster, doing string) (Decision, bool) {
	why := pendingComparison(c)
	if why == "" {
		return noDecision()
	}
	return waitForInvariant(reasons.AwaitingComparison, doing+"; "+why, Refusal{dataCompared, why}, progress.RetryDelay)
}

// dataUndisputed protects a voter that may have the only correct data. A plain replace=true on a healthy voter does not override that,
// because the annotation may predate the comparison.
func dataUndisputed(c Cluster, m Member) string {
	hasFailed := m.Lost || (m.ReplacementRequested && !m.Healthy())
	isRepair := (m.Lost && m.DataLost()) || (hasFailed && !isLastOfGroup(c, m))
	if !c.isDisputed() || !isVoter(m) || m.Leaving() || isRepair || slices.Contains(c.Consistency.GivenUp, m.Name) {
		return ""
	}
	return "it may have the only correct data: " + disputeMessage(c)
}

// isLastOfGroup reports whether m is in a group, and no other member with the same data serves and stays.
func isLastOfGroup(c Cluster, m Member) bool {
	return slices.ContainsFunc(c.Consistency.Groups, func(group []string) bool {
		keepsData := func(o Member) bool {
			return o.Name != m.Name && slices.Contains(group, o.Name) && isUseful(o) && isStaying(o)
		}
		return slices.Contains(group, m.Name) && c.count(keepsData) == 0
	})
}

// leadWithKeptData transfers leadership away from a member with wrong data. It runs before members are added, because they copy the leader.
func leadWithKeptData(c Cluster) (Decision, bool) {
	leader, ok := c.firstMember(isLeader)
	wouldBeCopied := leader.Data.IsWrong() && c.count(isJoiner) > 0 // replacing the leader may be blocked by Manual mode or maxPerHour
	isWrong := wouldBeCopied || leader.Data.Trust == copies.GivenUp
	if !ok || !isWrong {
		return noDecision()
	}
	to, ok := healthyVoterExcept(c, leader, isStaying)
	if !ok {
		return stall(reasons.DataDisputed, "cannot replace any member: the data of all healthy voters is marked as diverged; "+
			"bring back a member with the correct data, or remove the annotation replace=diverged from it")
	}
	return askEtcd(MoveLeader{leader.Ref(), to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because new members must not copy the data of %[1]s", leader.Name, to.Name))
}

// reportDispute asks a user which data is right.
func reportDispute(c Cluster) (Decision, bool) {
	if !c.isDisputed() {
		return noDecision()
	}
	return stall(reasons.DataDisputed, disputeMessage(c))
}

func disputeMessage(c Cluster) string {
	var groups []string
	for _, names := range c.Consistency.Groups {
		groups = append(groups, strings.Join(names, ", "))
	}
	return "these groups of members hold different data, and none is an independent majority: (" + strings.Join(groups, "), (") + "); " +
		"find the right data, then annotate all EtcdMembers with wrong data with etcd-operator.cozystack.io/replace=diverged"
}
