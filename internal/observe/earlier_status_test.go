package observe

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestFactsDoNotDependOnTheWordingOfMessages(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Status.Conditions = []metav1.Condition{
		{Type: v1alpha2.ConditionRecovering, Status: metav1.ConditionTrue, Message: "do not run kubectl etcd restore --in-place"},
		{Type: v1alpha2.ConditionAtRisk, Status: metav1.ConditionTrue, Message: "other words"},
	}
	for _, obstacle := range []v1alpha2.RecoveryObstacle{"None", "NoEffect", "NoUsableData"} {
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryReplacing, Obstacle: obstacle}
		if got := AwaitsOtherData(c); got != (obstacle == v1alpha2.RecoveryLacksData) {
			t.Errorf("%s: another restore may begin: %t", obstacle, got)
		}
		if got := SummarizeRequest(c).State; (got == RequestNoEffect) != (obstacle == v1alpha2.RecoveryHasNoEffect) {
			t.Errorf("%s: the request is %s", obstacle, got)
		}
	}
	c.Status.Risks = []string{"NoBackup"}
	if got := RecordedRisks(c); !slices.Equal(got, c.Status.Risks) {
		t.Errorf("the risks are %q", got)
	}
	c.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{UnfitForNewMembers: true, Message: "other words"}}
	if UnfitCertificate(c) == "" {
		t.Error("the certificate passes for fit")
	}
}
