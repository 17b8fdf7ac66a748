package doctor

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func standbyBehind(s *Subject) string {
	if st := s.Planned.Standby; st.IsBehind() {
		return strings.TrimSuffix(fmt.Sprintf("the standby is %s behind: %s", st.Lag, st.Problem), ": ")
	}
	return ""
}

func standbyUnfit(s *Subject) string { return s.Planned.Standby.Unfit() }

func twoPrimaries(s *Subject) string {
	if c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionTwoPrimaries); c != nil && c.Status == metav1.ConditionTrue {
		return c.Message
	}
	return ""
}

func accessKept(s *Subject) string {
	if c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionAuthReady); c != nil && c.Reason == v1alpha2.ReasonAccessKept {
		return c.Message
	}
	return ""
}
