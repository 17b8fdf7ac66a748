package lifecycle

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// IsCorruptionUnexplained reports whether etcd has raised CORRUPT, and no member has been removed for that.
func IsCorruptionUnexplained(c model.Cluster) bool {
	return slices.ContainsFunc(c.Alarms, func(a model.Alarm) bool { return a.Corrupt && !isCauseRemoved(c, a) })
}

// hasPlannedReplacement reports whether a healthy voter is about to be replaced: on request, for its settings, or for its node.
func hasPlannedReplacement(c model.Cluster) bool {
	_, _, moves := NextMove(c)
	return (moves && !ForbidsMoves(c)) || c.Count(safety.IsReplacedByChoice) > 0 || c.Count(c.MayReplaceForSettings) > 0
}

// requestLifetime is how long one data comparison stays valid for consecutive or queued planned replacements.
const requestLifetime = time.Hour

// ComparisonRequested holds once a planned replacement has requested a comparison. The time of this condition starts a timeout.
func ComparisonRequested(c model.Cluster, d model.Decision) model.Condition {
	lasts := c.Consistency.Requested && c.Consistency.RequestedAgo < requestLifetime && hasPlannedReplacement(c)
	if !lasts && !d.RequestsComparison {
		return model.Condition{}
	}
	return model.Condition{Holds: true, Reason: reasons.AwaitingComparison,
		Message: "a planned replacement has requested a comparison of the members' data: see status.consistency"}
}

// awaitComparison waits for a data comparison before a move or a rolling replacement.
func awaitComparison(c model.Cluster, doing string) (model.Decision, bool) {
	why := safety.PendingComparison(c)
	if why == "" {
		return model.NoDecision()
	}
	return model.WaitForInvariant(reasons.AwaitingComparison, doing+"; "+why, model.Refusal{Invariant: safety.DataCompared, Why: why},
		progress.RetryDelay)
}

// LeadWithKeptData transfers leadership away from a member with wrong data. It runs before members are added, because they copy the leader.
func LeadWithKeptData(c model.Cluster) (model.Decision, bool) {
	leader, ok := c.FirstMember(model.IsLeader)
	wouldBeCopied := leader.Data.IsWrong() &&
		c.Count(model.IsNewMember) > 0 // replacing the leader may be blocked by Manual mode or maxPerHour
	isWrong := wouldBeCopied || leader.Data.Trust == copies.GivenUp
	if !ok || !isWrong {
		return model.NoDecision()
	}
	to, ok := HealthyVoterExcept(c, leader, model.IsStaying)
	if !ok {
		return model.Stall(reasons.DataDisputed, "cannot replace any member: the data of all healthy voters is marked as diverged; "+
			"bring back a member with the correct data, or remove the annotation replace=diverged from it")
	}
	return model.AskEtcd(model.MoveLeader{From: leader.Ref(), To: to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because new members must not copy the data of %[1]s", leader.Name, to.Name))
}

// ReportDispute asks a user which data is right.
func ReportDispute(c model.Cluster) (model.Decision, bool) {
	if !c.IsDisputed() {
		return model.NoDecision()
	}
	return model.Stall(reasons.DataDisputed, safety.DisputeMessage(c))
}
