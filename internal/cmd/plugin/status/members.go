package status

import (
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// buildMembers describes each member for "status". It uses live values if the member responded, otherwise the recorded status.
func buildMembers(o *remote.Observation) []Member {
	if o.State == nil {
		out := []Member{}
		for i := range o.Cluster.Status.Members {
			out = append(out, recordedMember(&o.Cluster.Status.Members[i], o.Cluster.Status.Leader))
		}
		return out
	}
	out := make([]Member, len(o.State.Members))
	for i, m := range o.State.Members {
		p := o.PlannerInput.Members[i]
		if recorded := memberSummary(o.Cluster, p.Name); recorded != nil {
			out[i] = recordedMember(recorded, o.Cluster.Status.Leader)
		} else {
			out[i] = Member{Source: FromStatus, State: "new"}
		}
		if o.Unreachable == nil {
			setLiveValues(&out[i], o, m, p)
			out[i].applyGrayFailure()
		}
		out[i].Name = p.Name
		out[i].Endpoint = observe.ClientURL(m.Object)
		out[i].Ready = p.Ready
		out[i].WithoutClients = p.OutOfService
		setPodValues(&out[i], m)
	}
	return out
}

func memberSummary(c *v1alpha2.EtcdCluster, member string) *v1alpha2.MemberSummary {
	i := slices.IndexFunc(c.Status.Members, func(m v1alpha2.MemberSummary) bool { return m.Name == member })
	if i < 0 {
		return nil
	}
	return &c.Status.Members[i]
}

// recordedMember describes a member as the operator has recorded it.
func recordedMember(summary *v1alpha2.MemberSummary, leader string) Member {
	m := Member{
		Name: summary.Name, ID: summary.MemberID, Role: string(summary.Role), Healthy: summary.Healthy, Version: summary.Version,
		Lag: summary.RaftIndexLag, Alarms: summary.Alarms, Problem: summary.Message, Source: FromStatus, State: "ok", Slow: summary.Slow,
	}
	if summary.NotServing != nil {
		m.NotServing = summary.NotServing.Cause
	}
	switch {
	case summary.Name == leader:
		m.Role = "leader"
	case leader != "" && summary.Role == v1alpha2.MemberRoleVoter:
		m.Role = "follower"
	}
	switch {
	case summary.Reason != "":
		m.State = summary.Reason
	case !summary.Healthy:
		m.State = "not healthy"
	case len(summary.Alarms) > 0:
		m.State = strings.Join(summary.Alarms, ", ")
	}
	m.applyGrayFailure()
	if summary.DBSize != nil {
		m.Database = &Database{SizeBytes: summary.DBSize.Value()}
		if summary.DBSizeInUse != nil {
			// The operator updates each size only when it has changed noticeably, so the size in use may exceed an outdated total.
			m.Database.InUseBytes = min(summary.DBSizeInUse.Value(), m.Database.SizeBytes)
		}
	}
	return m
}

// setLiveValues overwrites the recorded values with the observed ones.
func setLiveValues(m *Member, o *remote.Observation, from *observe.Member, p model.Member) {
	m.Healthy = p.Healthy()
	m.Problem = p.Problem
	m.State = memberState(p, from, o.PlannerInput.HealthyVoters() > 0)
	m.Role = MemberRole(p, o)
	if p.ID != 0 {
		m.ID = observe.FormatID(p.ID)
	}
	if !p.Responded() {
		return
	}
	st := from.Probe.Status
	if m.State == notServing && st.Leader == 0 {
		m.Problem = "it has no leader"
	}
	m.Source = Live
	m.Version = st.Version
	m.StorageVersion = st.StorageVersion
	m.RaftIndex = st.RaftIndex
	m.RaftAppliedIndex = st.RaftAppliedIndex
	m.Term = st.RaftTerm
	m.Database = &Database{SizeBytes: st.DBSize, InUseBytes: st.DBSizeInUse, QuotaBytes: st.DBSizeQuota}
	if m.Database.QuotaBytes == 0 { // etcd 3.5 does not report it
		m.Database.QuotaBytes = configuredQuota(o.Cluster)
	}
	m.Lag = o.State.Lag(st)
	m.Alarms = o.State.Alarms(st.MemberID)
	if m.State == "ok" && len(m.Alarms) > 0 {
		m.State = strings.Join(m.Alarms, ", ")
	}
}

// MemberRole returns the value of Member.Role for an observed member.
func MemberRole(p model.Member, o *remote.Observation) string {
	switch {
	case p.Leader():
		return "leader"
	case p.Role == model.Voter && o.State.Leader() != nil:
		return "follower"
	case p.Role == model.Voter:
		return "voter"
	case p.Role == model.Learner:
		return "learner"
	}
	return "unlisted"
}

// memberState describes a member in one or two words. A planned change, such as a removal, takes precedence over a
// failure. Scripts compare these words, so they must not change; tables show clearer ones (stateTexts).
func memberState(p model.Member, from *observe.Member, quorumServes bool) string {
	switch {
	case p.RemovalConfirmed():
		return "removed"
	case p.Leaving():
		return "leaving"
	case p.ShouldPause && p.Stopped():
		return "parked"
	case p.ShouldPause:
		return "parking"
	case failureReason(p, from) != "":
		return failureReason(p, from)
	case failingState(p, quorumServes) != "":
		return failingState(p, quorumServes)
	case p.OnlyRequested:
		return "being replaced"
	case p.Problem != "" && !p.Responded():
		return unreachableState(p, from)
	}
	return progressState(p)
}

// failureReason returns the recorded failure of a member, otherwise the one that was just observed.
func failureReason(p model.Member, from *observe.Member) string {
	if f := from.Object.Status.Failure; f != nil {
		return f.Reason
	}
	return p.LossReason
}

// unreachableState describes a member that did not respond, or that responded with the wrong identity.
func unreachableState(p model.Member, from *observe.Member) string {
	switch {
	case from.Probe.Status != nil:
		return "not itself"
	case p.AccessDenied():
		return "not let in"
	}
	return "no answer"
}

// progressState describes a member that has no problem.
func progressState(p model.Member) string {
	switch {
	case p.Role == model.Unlisted:
		return "joining"
	case p.Healthy() && p.Role == model.Learner && p.CaughtUp:
		return "caught up"
	case p.Healthy() && p.Role == model.Learner:
		return "catching up"
	case p.Stopped():
		return "no Pod"
	case !p.Healthy():
		return "starting"
	case !p.Ready:
		return "not ready"
	}
	return "ok"
}

func setPodValues(m *Member, from *observe.Member) {
	if from.Pod == nil {
		return
	}
	m.Node = from.Pod.Spec.NodeName
	for _, c := range from.Pod.Status.ContainerStatuses {
		if c.Name == "etcd" {
			m.Restarts = new(c.RestartCount)
		}
	}
}
