package observe

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestTheStateOfARequestDoesNotDependOnItsMessage(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Status.Conditions = []metav1.Condition{
		{Type: v1alpha2.ConditionRecovering, Status: metav1.ConditionTrue, Message: "do not run kubectl etcd restore --in-place"},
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
}
