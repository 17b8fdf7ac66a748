package doctor

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
)

func standbyBehind(s *Subject) string {
	switch st := s.PlannerInput.Standby; {
	case bootstrap.IsStandbyBehind(st) && !st.HasData:
		return "the standby has no data: " + st.Problem
	case bootstrap.IsStandbyBehind(st):
		return strings.TrimSuffix(fmt.Sprintf("the standby is %s behind: %s", st.Lag, st.Problem), ": ")
	}
	return ""
}

func standbyUnfit(s *Subject) string { return bootstrap.StandbyUnfitReason(s.PlannerInput.Standby) }

func twoPrimaries(s *Subject) string {
	return intent.MessageWith(s.Cluster, v1alpha2.ConditionTwoPrimaries, v1alpha2.ReasonFormerPrimaryRuns)
}

func accessKept(s *Subject) string {
	return intent.MessageWith(s.Cluster, v1alpha2.ConditionAuthReady, v1alpha2.ReasonAccessKept)
}
