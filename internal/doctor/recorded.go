package doctor

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// RisksMessage returns the message of the condition AtRisk.
func RisksMessage(c *v1alpha2.EtcdCluster, checks []string) string {
	return fmt.Sprintf("these checks found risks: %s; \"kubectl etcd -n %s doctor %s\" explains them",
		strings.Join(checks, ", "), c.Namespace, c.Name)
}

// ExamineRecorded is like Examine for a Subject without a State. Checks that need the members report what the operator has recorded.
func ExamineRecorded(s *Subject) []Finding {
	st := &s.Cluster.Status
	recorded := map[string]string{}
	for _, name := range st.Risks {
		recorded[name] = "the operator has found this risk"
	}
	if s.PlannerInput.Want == 0 {
		return examine(s, recorded)
	}
	switch available := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionAvailable); {
	case available == nil:
		recorded["AvailabilityUnknown"] = "the operator has not seen this cluster yet"
	case available.Status == metav1.ConditionUnknown, available.Reason == v1alpha2.ReasonAuthRequired,
		available.Reason == reasons.CertificateRefused:
		recorded["AvailabilityUnknown"] = available.Message
	case available.Status == metav1.ConditionFalse:
		recorded["Unavailable"] = available.Message
	}
	recorded["MemberDown"] = recordedMemberDown(s)
	var alarms []string
	for i := range st.Members {
		alarms = append(alarms, st.Members[i].Alarms...)
	}
	slices.Sort(alarms)
	recorded["AlarmRaised"] = strings.Join(slices.Compact(alarms), ", ")
	return examine(s, recorded)
}

// recordedMemberDown returns the message of the condition Degraded, and why members do not serve.
func recordedMemberDown(s *Subject) string {
	var parts, stuck []string
	degraded := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionDegraded)
	if degraded != nil && degraded.Status == metav1.ConditionTrue {
		parts = append(parts, degraded.Message)
	}
	for _, m := range s.measuredVoters() {
		if m.Stuck != "" {
			stuck = append(stuck, whyNotServing(m.name, m.Stuck))
		}
	}
	if len(stuck) > 0 {
		parts = append(parts, notHealthy(stuck))
	}
	return strings.Join(parts, "; ")
}

// Rank orders clusters by their first finding. The worst one has the lowest rank.
func Rank(findings []Finding) int {
	if len(findings) == 0 {
		return len(Checks)
	}
	return slices.IndexFunc(Checks, func(c Check) bool { return c.Name == findings[0].Check })
}
