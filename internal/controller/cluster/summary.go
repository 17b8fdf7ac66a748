package cluster

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// memberSummaries returns a summary of each member. Figures that fluctuate keep their previous value until they
// differ noticeably, so that an idle cluster causes no writes.
func memberSummaries(s *observe.State, observed model.Cluster, old []v1alpha2.MemberSummary, now time.Time) []v1alpha2.MemberSummary {
	out := make([]v1alpha2.MemberSummary, len(s.Members))
	for i, m := range s.Members {
		before := v1alpha2.MemberSummary{}
		if j := slices.IndexFunc(old, func(o v1alpha2.MemberSummary) bool { return o.Name == m.Object.Name }); j >= 0 {
			before = old[j]
		}
		out[i] = memberSummary(s, m, observed.Members[i], before, now)
	}
	return out
}

func memberSummary(
	s *observe.State, m *observe.Member, p model.Member, before v1alpha2.MemberSummary, now time.Time,
) v1alpha2.MemberSummary {
	out := v1alpha2.MemberSummary{
		Name: p.Name, Role: memberRoles[p.Role], Healthy: p.Healthy(), Message: p.Problem, MemberID: m.Object.Status.MemberID,
	}
	out.Reason = p.ProblemReason()
	if p.ID != 0 {
		out.MemberID = observe.FormatID(p.ID)
	}
	if before.Healthy || !p.Healthy() { // a member that has recovered gets a new time
		out.CurrentAt = before.CurrentAt
	}
	out.VolumeSize = volumeCapacity(m)
	out.UnhealthySince = unhealthySince(p, before.UnhealthySince, now)
	out.MissedSince = unheardSince(m, p, before.MissedSince, now)
	setFitness(&out, p.Verdict, before, now)
	if !p.Responded() {
		return out
	}
	st := m.Probe.Status
	out.Version = st.Version
	if st.DBSize > 0 { // unknown for a learner that was probed through its metrics
		out.DBSize = resource.NewQuantity(st.DBSize, resource.BinarySI)
		out.DBSizeInUse = resource.NewQuantity(st.DBSizeInUse, resource.BinarySI)
	}
	out.RaftIndexLag = s.Lag(st)
	out.Alarms = s.Alarms(st.MemberID)
	keepSimilarValues(&out, before)
	return out
}

// volumeCapacity returns the capacity of a member's volume, nil if it has no volume.
func volumeCapacity(m *observe.Member) *resource.Quantity {
	if m.PVC == nil || m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return nil
	}
	size, known := m.PVC.Status.Capacity[corev1.ResourceStorage]
	if !known {
		return nil
	}
	return &size
}

var memberRoles = map[model.Role]v1alpha2.MemberRole{
	model.Voter: v1alpha2.MemberRoleVoter, model.Learner: v1alpha2.MemberRoleLearner, model.Unlisted: v1alpha2.MemberRoleUnlisted,
}

// keepSimilarValues keeps the previous sizes unless they changed by a tenth or more. Changes below 1 MiB never count,
// because etcd uses and frees pages even while it is idle. Lags below 1000 entries count as equal.
func keepSimilarValues(now *v1alpha2.MemberSummary, before v1alpha2.MemberSummary) {
	now.DBSize = keepSimilarSize(now.DBSize, before.DBSize)
	now.DBSizeInUse = keepSimilarSize(now.DBSizeInUse, before.DBSizeInUse)
	const small = 1000
	if a, b := now.RaftIndexLag, before.RaftIndexLag; a != nil && b != nil && *a < small && *b < small {
		now.RaftIndexLag = b
	}
}

func keepSimilarSize(now, before *resource.Quantity) *resource.Quantity {
	if now == nil || before == nil {
		return now
	}
	const small = 1 << 20 // bytes
	if d := now.Value() - before.Value(); max(d, -d) < max(small, before.Value()/10) {
		return before
	}
	return now
}

// unhealthySince returns since when a voter has been unhealthy, or nil.
func unhealthySince(p model.Member, before *metav1.Time, now time.Time) *metav1.Time {
	switch {
	case !model.CountsAsUnhealthy(p):
		return nil
	case before != nil:
		return before
	}
	return &metav1.Time{Time: now.Truncate(time.Second)}
}

// unheardSince returns since when neither the operator nor the leader has reached a voter, or nil. If the leader could not be queried, the
// previous value stays.
func unheardSince(m *observe.Member, p model.Member, before *metav1.Time, now time.Time) *metav1.Time {
	switch {
	case !model.CountsAsUnhealthy(p) || p.Responded() || m.HeardByLeader:
		return nil
	case before != nil || !m.UnheardByLeader:
		return before
	}
	return &metav1.Time{Time: now.Truncate(time.Second)}
}
