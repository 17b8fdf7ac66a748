package history

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// causes describes an outage by the reason of the condition Available. With other reasons, the cluster is not meant to serve, or only
// refuses the operator.
var causes = map[string]string{
	reasons.QuorumLost:           "the quorum is lost",
	reasons.ClusterUnreachable:   "no member responds",
	reasons.NoSpaceAlarm:         "the database is full, and etcd refuses writes",
	reasons.CorruptAlarm:         "etcd has raised CORRUPT, and refuses writes",
	reasons.ClientServiceMissing: "the client Service is missing",
	reasons.Recovering:           "the members are stopped for a restore",
}

// unexplained stands in for the reason of a member's failure until that is established. A survivor without a quorum has it too.
const unexplained = "not serving"

func (l *log) followOutage(before *v1alpha2.EtcdClusterStatus, c *v1alpha2.EtcdCluster) {
	st := &c.Status
	available := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionAvailable)
	outage := l.find(v1alpha2.HistoryOutage, isOpen)
	switch {
	case available == nil || available.Status == metav1.ConditionUnknown:
		return
	case available.Status == metav1.ConditionTrue:
		l.end(outage, "the cluster serves again")
		return
	case available.Reason == reasons.Paused:
		l.end(outage, "the cluster was paused")
		return
	case outage == nil && !beginsOutage(before, c, available.Reason):
		return
	case outage == nil:
		outage = l.begin(v1alpha2.HistoryOutage, "", available.LastTransitionTime, causes[available.Reason])
		if !meta.IsStatusConditionTrue(before.Conditions, v1alpha2.ConditionAvailable) && st.QuorumLoss != nil {
			outage.StartedAt = st.QuorumLoss.Since // the condition has been False since a pause
		}
	}
	if available.Reason != reasons.Recovering {
		addFailedMembers(outage, st.Members)
		l.followPermanentLoss(*outage, st.QuorumLoss)
	}
}

// beginsOutage leaves out clusters that pause or start. One that does not come back from a pause counts once it cannot do so by itself.
func beginsOutage(before *v1alpha2.EtcdClusterStatus, c *v1alpha2.EtcdCluster, reason string) bool {
	was := meta.FindStatusCondition(before.Conditions, v1alpha2.ConditionAvailable)
	mayHaveServed := was != nil && was.Status != metav1.ConditionFalse && before.Template != nil
	isPausing := c.Spec.Replicas != nil && *c.Spec.Replicas == 0
	return causes[reason] != "" && !isPausing && (mayHaveServed || c.Status.QuorumLoss != nil)
}

func addFailedMembers(outage *entry, members []v1alpha2.MemberSummary) {
	for _, m := range members {
		known, isListed := outage.Members[m.Name]
		hasFailed := m.Reason != "" && m.Reason != reasons.Requested
		isInvolved := hasFailed || (!m.Healthy && m.Role == v1alpha2.MemberRoleVoter)
		if !isInvolved || (!isListed && len(outage.Members) == maxMembers) {
			continue
		}
		if outage.Members == nil {
			outage.Members = map[string]string{}
		}
		outage.Members[m.Name] = cmp.Or(known, unexplained)
		if hasFailed {
			outage.Members[m.Name] = m.Reason
		}
	}
}

// followPermanentLoss adds an entry when "will recover" turns into "cannot recover", once in each outage.
func (l *log) followPermanentLoss(outage entry, loss *v1alpha2.QuorumLossStatus) {
	isSince := func(e *entry) bool { return !e.StartedAt.Before(&outage.StartedAt) }
	// Without any member, the operator may be about to adopt their volumes.
	isGone := loss != nil && loss.Permanent && (len(loss.Members) > 0 || l.now.Sub(loss.Since.Time) >= time.Minute)
	if isGone && l.find(v1alpha2.HistoryQuorumGone, isSince) == nil {
		l.end(l.begin(v1alpha2.HistoryQuorumGone, "", l.now, "the data of a majority is gone, so the cluster cannot recover by itself"), "")
	}
}
