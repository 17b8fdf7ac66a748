package status

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// notServing is the state of a member that runs, but fails client requests.
const notServing = "not serving"

var slowStates = map[fitness.Cause]string{
	fitness.SlowDisk: "slow disk", fitness.SlowNetwork: "slow network", fitness.CPULimit: "at CPU limit", fitness.Overloaded: "overloaded",
}

// recordedSlowness returns the message of the condition MembersSlow.
func recordedSlowness(c *v1alpha2.EtcdCluster) string {
	if slow := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionMembersSlow); slow != nil && remote.DesiredMembers(c) > 0 {
		return slow.Message
	}
	return ""
}

// isUnfit reports whether the operator has found that a member is slow or does not serve.
func isUnfit(m v1alpha2.MemberSummary) bool { return m.Slow != "" || m.NotServing != nil }

// applyGrayFailure sets m.State from the gray failure that the operator has recorded, unless the state shows a worse problem.
// A member with packet loss serves an occasional read, so one successful probe does not make it "ok".
func (m *Member) applyGrayFailure() {
	switch {
	case m.State == v1alpha2.FailureNotServing, m.State == "ok" && m.NotServing != "":
		m.State = notServing
	case m.State == "ok" && m.Slow != "":
		m.State = cmp.Or(slowStates[fitness.Cause(m.Slow)], m.Slow)
	}
}

// failingState describes a member that runs without serving, before the operator has recorded a failure. It returns "" for other members.
func failingState(p model.Member, quorumServes bool) string {
	hasHadClients := p.Ready || p.WasReady()
	switch {
	case p.Healthy():
	case p.Responded() && !quorumServes:
		return "no quorum"
	case p.Stopping():
	case p.Responded() && hasHadClients,
		p.Starting && p.WasReady(),
		p.Access == model.AuthTimedOut && quorumServes && hasHadClients:
		return notServing
	}
	return ""
}

// followsFromMeasurements reports whether the decision depends on the operator's latency measurements, which are not in the status.
func (a Summary) followsFromMeasurements() bool {
	return slices.Contains([]string{reasons.RelievingLeader, reasons.WithholdingClients, reasons.FreeingClients}, a.Reason)
}

// measurementNotes say where the decision of the plugin may differ from that of the operator, because only the operator measures.
func measurementNotes(c model.Cluster) (notes []string) {
	if slow := lifecycle.MembersSlow(c); slow.Holds && c.Want > 0 {
		note := slow.Message
		if !c.ManualReplacement && !fitness.Cause(slow.Reason).IsCPUStarvation() {
			note += ". A member that stays far slower than a majority loses leadership and client traffic. The decision above ignores this, " +
				"because only the operator measures latency"
		}
		notes = append(notes, note)
	}
	for _, m := range c.Members {
		if m.StuckNow {
			notes = append(notes, "the decision assumes that "+m.Name+" is still stuck. The operator rechecks that before each step")
		}
	}
	return notes
}
