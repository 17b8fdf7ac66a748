package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// TypedCondition is a Condition of the cluster's status. One without a reason is absent from the status.
type TypedCondition struct {
	Type string // as in package v1alpha2
	model.Condition
	Unknown bool // its status is neither True nor False
}

// Conditions returns the conditions of a cluster after the decision d, in the order in which they are added to the status.
func Conditions(c model.Cluster, d model.Decision) []TypedCondition {
	available := Available(c)
	degraded := Degraded(c)
	isUnknown := c.IsQuorumUnknown()
	if isUnknown {
		degraded = available
	}
	recovering, _ := recovery.Recovering(c, d)
	return []TypedCondition{
		{Type: "RollingOut", Condition: rollingOut(c, d)},
		{Type: "UpgradeReady", Condition: upgrade.Ready(c)},
		{Type: "Progressing", Condition: progressing(c, d)},
		{Type: "Available", Condition: available, Unknown: isUnknown},
		{Type: "Degraded", Condition: degraded, Unknown: isUnknown},
		{Type: "QuotaNearVolumeSize", Condition: space.QuotaNearVolumeSize(c.Space)},
		{Type: "MembersSlow", Condition: lifecycle.MembersSlow(c)},
		{Type: "CustomizationIgnored", Condition: c.StartupCheck.Ignored},
		{Type: "VolumeGrowthBlocked", Condition: space.VolumeGrowthBlocked(c)},
		{Type: "SmallVolume", Condition: space.SmallVolume(c.Space)},
		{Type: "EvenSize", Condition: evenSize(c)},
		{Type: "SpareReady", Condition: lifecycle.SpareReady(c)},
		{Type: "ComparisonRequested", Condition: lifecycle.ComparisonRequested(c, d)},
		{Type: "Recovering", Condition: recovering},
	}
}

// Available reports whether the cluster serves linearizable reads and writes.
func Available(c model.Cluster) model.Condition {
	n := c.Voters()
	healthy := c.HealthyVoters()
	counts := fmt.Sprintf("%d of %d voters are healthy; a quorum needs %d", healthy, n, quorum.Size(n))
	switch {
	case c.Want == 0 && c.Count(func(m model.Member) bool { return !m.Stopped() }) == 0:
		return model.Condition{Holds: false, Reason: reasons.Paused, Message: "the cluster is paused"}
	case c.Recovery.HasStopped():
		return model.Condition{Holds: false, Reason: reasons.Recovering, Message: "the cluster is being recovered"}
	case !c.IsFormed() && c.LacksCertManager && !c.Standby.Wanted: // no member starts without certificates
		return model.Condition{Holds: false, Reason: reasons.CertManagerNotInstalled, Message: c.TLSProblem}
	case !c.IsFormed():
		return formingCondition(c)
	case c.Lacks(model.ClientService):
		return model.Condition{Holds: false, Reason: reasons.ClientServiceMissing, Message: "the client Service does not exist yet: " + counts}
	case healthy >= quorum.Size(n) && len(c.Alarms) > 0:
		return alarmCondition(c)
	case n > 0 && healthy == n:
		return model.Condition{Holds: true, Reason: reasons.QuorumHealthy, Message: counts}
	case healthy >= quorum.Size(n):
		return model.Condition{Holds: true, Reason: reasons.QuorumAvailable, Message: counts + model.MemberProblems(c.Members)}
	}
	return noQuorumCondition(c, counts)
}

// alarmCondition reports which alarm stops writes.
func alarmCondition(c model.Cluster) model.Condition {
	if model.IsCorrupt(c) {
		return model.Condition{Holds: false, Reason: reasons.CorruptAlarm, Message: "etcd has raised CORRUPT and refuses writes"}
	}
	return model.Condition{
		Holds: false, Reason: reasons.NoSpaceAlarm, Message: "etcd has raised NOSPACE and refuses writes" + space.FullMembers(c),
	}
}

// noQuorumCondition reports why no quorum served a read.
func noQuorumCondition(c model.Cluster, counts string) model.Condition {
	switch {
	case c.IsAccessDenied():
		reason, message := c.AccessProblem()
		return model.Condition{Holds: false, Reason: reason, Message: message}
	case c.IsQuorumUnknown():
		return model.Condition{Holds: false, Reason: reasons.ClusterUnreachable, Message: model.UnknownQuorumMessage(c)}
	case c.Count(model.IsResponding) == 0:
		return model.Condition{Holds: false, Reason: reasons.ClusterUnreachable, Message: "no member responds" + model.MemberProblems(c.Members)}
	}
	return model.Condition{Holds: false, Reason: reasons.QuorumLost, Message: counts + model.MemberProblems(c.Members)}
}

func formingCondition(c model.Cluster) model.Condition {
	if c.Standby.Wanted {
		return model.Condition{Holds: false, Reason: reasons.Standby, Message: "a standby serves no clients until it is promoted"}
	}
	if c.IsOverdue() {
		return model.Condition{
			Holds: false, Reason: reasons.BootstrapFailed, Message: "the cluster has not formed in time" + model.MemberProblems(c.Members),
		}
	}
	return model.Condition{Holds: false, Reason: reasons.Bootstrapping, Message: "the cluster has not formed yet"}
}

// Degraded reports whether a member is broken, or whether the cluster has fewer healthy voters than it should have.
func Degraded(c model.Cluster) model.Condition {
	n := c.Voters()
	healthy := c.HealthyVoters()
	broken := c.MembersThat(isDataUnusable)
	switch {
	case len(broken) > 0:
		return model.Condition{Holds: true, Reason: reasons.MembersBroken,
			Message: fmt.Sprintf("%d of %d members are lost or cannot use their data%s", len(broken), len(c.Members), model.MemberProblems(broken))}
	case c.Want > 0 && !c.IsFormed():
		return degradedWhileForming(c)
	case c.Recovery.Phase == model.RecoveryGrowing && n == 1 && c.Want > 1:
		return model.Condition{Holds: true, Reason: reasons.SingleCopy,
			Message: "only one member has the data after the recovery; there is no redundancy until another member has joined"}
	case c.Want == 0 || (healthy == n && (n >= c.Want || isGrowing(c))):
		return model.Condition{Holds: false, Reason: reasons.AllMembersHealthy, Message: "no member is known to be broken"}
	}
	size := max(n, c.Want)
	message := fmt.Sprintf("%d of %d voters are healthy", healthy, size)
	if tolerance := max(healthy-quorum.Size(n), 0); tolerance < quorum.Tolerance(size) {
		message += fmt.Sprintf(": the cluster tolerates %d more failures instead of %d", tolerance, quorum.Tolerance(size))
	}
	return model.Condition{Holds: true, Reason: reasons.ToleranceReduced, Message: message}
}

// degradedWhileForming reports a cluster that does not form in time, or cannot form because Kubernetes refuses a member.
func degradedWhileForming(c model.Cluster) model.Condition {
	v := formingCondition(c)
	refused := c.MembersThat(func(m model.Member) bool { return m.LossReason == reasons.PodRefused })
	v.Holds = c.IsOverdue() || len(refused) > 0
	if !c.IsOverdue() {
		v.Message += model.MemberProblems(refused)
	}
	return v
}

// isGrowing reports whether missing members are most likely due to scaling up: no member was replaced recently, and the progress deadline
// has not passed.
func isGrowing(c model.Cluster) bool {
	return c.Voters() > 0 && len(c.RecentReplacements) == 0 && !c.IsOverdue()
}

// progressing reports whether the cluster moves towards its spec.
func progressing(c model.Cluster, d model.Decision) model.Condition {
	switch {
	case d.Status == progress.Ready && c.Want == 0:
		return model.Condition{Holds: false, Reason: reasons.Paused, Message: d.Message}
	case d.Status == progress.Ready:
		return model.Condition{Holds: false, Reason: reasons.Reconciled, Message: d.Message}
	case d.Status == progress.Stalled:
		return model.Condition{Holds: false, Reason: d.Reason, Message: d.Message}
	case d.Status == progress.Waiting && c.IsOverdue() && d.Reason != reasons.AwaitingTurn:
		return model.Condition{
			Holds: false, Reason: reasons.DeadlineExceeded, Message: fmt.Sprintf("no progress for %s: %s", c.ProgressDeadline, d.Message),
		}
	}
	return model.Condition{Holds: true, Reason: d.Reason, Message: d.Message}
}

// evenSize warns of an even number of members.
func evenSize(c model.Cluster) model.Condition {
	if c.Want == 0 || c.Want%2 != 0 {
		return model.Condition{}
	}
	return model.Condition{Holds: true, Reason: reasons.EvenSizeGainsNothing,
		Message: fmt.Sprintf("a cluster of %d members tolerates no more failures than one of %d: use an odd number", c.Want, c.Want-1)}
}
