package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// TypedCondition is a Condition of the cluster's status. One without a reason is absent from the status.
type TypedCondition struct {
	Type string // as in package v1alpha2
	Condition
	Unknown bool // its status is neither True nor False
}

// Conditions returns the conditions of a cluster after the decision d, in the order in which they are added to the status.
func Conditions(c Cluster, d Decision) []TypedCondition {
	available := Available(c)
	degraded := Degraded(c)
	isUnknown := c.IsQuorumUnknown()
	if isUnknown {
		degraded = available
	}
	recovering, _ := Recovering(c, d)
	return []TypedCondition{
		{Type: "RollingOut", Condition: rollingOut(c, d)},
		{Type: "UpgradeReady", Condition: upgradeReady(c)},
		{Type: "Progressing", Condition: progressing(c, d)},
		{Type: "Available", Condition: available, Unknown: isUnknown},
		{Type: "Degraded", Condition: degraded, Unknown: isUnknown},
		{Type: "QuotaNearVolumeSize", Condition: QuotaNearVolumeSize(c.Space)},
		{Type: "MembersSlow", Condition: MembersSlow(c)},
		{Type: "CustomizationIgnored", Condition: c.StartupCheck.Ignored},
		{Type: "VolumeGrowthBlocked", Condition: VolumeGrowthBlocked(c)},
		{Type: "SmallVolume", Condition: SmallVolume(c.Space)},
		{Type: "EvenSize", Condition: evenSize(c)},
		{Type: "SpareReady", Condition: SpareReady(c)},
		{Type: "ComparisonRequested", Condition: comparisonRequested(c, d)},
		{Type: "Recovering", Condition: recovering},
	}
}

// Available reports whether the cluster serves linearizable reads and writes.
func Available(c Cluster) Condition {
	n := c.Voters()
	healthy := c.HealthyVoters()
	counts := fmt.Sprintf("%d of %d voters are healthy; a quorum needs %d", healthy, n, quorum.Size(n))
	switch {
	case c.Want == 0 && c.count(func(m Member) bool { return !m.Stopped() }) == 0:
		return Condition{false, reasons.Paused, "the cluster is paused"}
	case c.Recovery.HasStopped():
		return Condition{false, reasons.Recovering, "the cluster is being recovered"}
	case !c.isFormed() && c.LacksCertManager && !c.Standby.Wanted: // no member starts without certificates
		return Condition{false, reasons.CertManagerNotInstalled, c.TLSProblem}
	case !c.isFormed():
		return formingCondition(c)
	case c.Lacks(ClientService):
		return Condition{false, reasons.ClientServiceMissing, "the client Service does not exist yet: " + counts}
	case healthy >= quorum.Size(n) && len(c.Alarms) > 0:
		return alarmCondition(c)
	case n > 0 && healthy == n:
		return Condition{true, reasons.QuorumHealthy, counts}
	case healthy >= quorum.Size(n):
		return Condition{true, reasons.QuorumAvailable, counts + memberProblems(c.Members)}
	}
	return noQuorumCondition(c, counts)
}

// alarmCondition reports which alarm stops writes.
func alarmCondition(c Cluster) Condition {
	if IsCorrupt(c) {
		return Condition{false, reasons.CorruptAlarm, "etcd has raised CORRUPT and refuses writes"}
	}
	return Condition{false, reasons.NoSpaceAlarm, "etcd has raised NOSPACE and refuses writes" + fullMembers(c)}
}

// noQuorumCondition reports why no quorum served a read.
func noQuorumCondition(c Cluster, counts string) Condition {
	switch {
	case c.IsAccessDenied():
		reason, message := c.accessProblem()
		return Condition{false, reason, message}
	case c.IsQuorumUnknown():
		return Condition{false, reasons.ClusterUnreachable, unknownQuorumMessage(c)}
	case c.count(isResponding) == 0:
		return Condition{false, reasons.ClusterUnreachable, "no member responds" + memberProblems(c.Members)}
	}
	return Condition{false, reasons.QuorumLost, counts + memberProblems(c.Members)}
}

func formingCondition(c Cluster) Condition {
	if c.Standby.Wanted {
		return Condition{false, reasons.Standby, "a standby serves no clients until it is promoted"}
	}
	if c.isOverdue() {
		return Condition{false, reasons.BootstrapFailed, "the cluster has not formed in time" + memberProblems(c.Members)}
	}
	return Condition{false, reasons.Bootstrapping, "the cluster has not formed yet"}
}

// Degraded reports whether a member is broken, or whether the cluster has fewer healthy voters than it should have.
func Degraded(c Cluster) Condition {
	n := c.Voters()
	healthy := c.HealthyVoters()
	broken := c.membersThat(isDataUnusable)
	switch {
	case len(broken) > 0:
		return Condition{true, reasons.MembersBroken,
			fmt.Sprintf("%d of %d members are lost or cannot use their data%s", len(broken), len(c.Members), memberProblems(broken))}
	case c.Want > 0 && !c.isFormed():
		return degradedWhileForming(c)
	case c.Recovery.Phase == RecoveryGrowing && n == 1 && c.Want > 1:
		return Condition{true, reasons.SingleCopy,
			"only one member has the data after the recovery; there is no redundancy until another member has joined"}
	case c.Want == 0 || (healthy == n && (n >= c.Want || isGrowing(c))):
		return Condition{false, reasons.AllMembersHealthy, "no member is known to be broken"}
	}
	size := max(n, c.Want)
	message := fmt.Sprintf("%d of %d voters are healthy", healthy, size)
	if tolerance := max(healthy-quorum.Size(n), 0); tolerance < quorum.Tolerance(size) {
		message += fmt.Sprintf(": the cluster tolerates %d more failures instead of %d", tolerance, quorum.Tolerance(size))
	}
	return Condition{true, reasons.ToleranceReduced, message}
}

// degradedWhileForming reports a cluster that does not form in time, or cannot form because Kubernetes refuses a member.
func degradedWhileForming(c Cluster) Condition {
	v := formingCondition(c)
	refused := c.membersThat(func(m Member) bool { return m.LossReason == reasons.PodRefused })
	v.Holds = c.isOverdue() || len(refused) > 0
	if !c.isOverdue() {
		v.Message += memberProblems(refused)
	}
	return v
}

// isGrowing reports whether missing members are most likely due to scaling up: no member was replaced recently, and the progress deadline
// has not passed.
func isGrowing(c Cluster) bool {
	return c.Voters() > 0 && len(c.RecentReplacements) == 0 && !c.isOverdue()
}

// progressing reports whether the cluster moves towards its spec.
func progressing(c Cluster, d Decision) Condition {
	switch {
	case d.Status == progress.Ready && c.Want == 0:
		return Condition{false, reasons.Paused, d.Message}
	case d.Status == progress.Ready:
		return Condition{false, reasons.Reconciled, d.Message}
	case d.Status == progress.Stalled:
		return Condition{false, d.Reason, d.Message}
	case d.Status == progress.Waiting && c.isOverdue() && d.Reason != reasons.AwaitingTurn:
		return Condition{false, reasons.DeadlineExceeded, fmt.Sprintf("no progress for %s: %s", c.ProgressDeadline, d.Message)}
	}
	return Condition{true, d.Reason, d.Message}
}

// evenSize warns of an even number of members.
func evenSize(c Cluster) Condition {
	if c.Want == 0 || c.Want%2 != 0 {
		return Condition{}
	}
	return Condition{true, reasons.EvenSizeGainsNothing,
		fmt.Sprintf("a cluster of %d members tolerates no more failures than one of %d: use an odd number", c.Want, c.Want-1)}
}
