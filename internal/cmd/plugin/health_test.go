package plugin

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
)

func TestAClusterThatLacksASecretIsNotHealthy(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionTrue}}
	if got := status.Recorded(c, now).Health; got != status.Healthy {
		t.Errorf("with all Secrets, the health is %s", got)
	}
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{
		Type: v1alpha2.ConditionAuthReady, Reason: v1alpha2.ReasonCredentialsMissing,
	})
	if got := status.Recorded(c, now).Health; got != status.Stalled || got.ExitCode() != cli.ExitDegraded {
		t.Errorf("without the Secret of a password, the health is %s", got)
	}
	c.Status.Conditions[0].Status = metav1.ConditionFalse
	if got := status.Recorded(c, now).Health; got != status.Unavailable {
		t.Errorf("an unavailable cluster that also lacks a Secret is reported as %s", got)
	}
}

// The operator updates each of the two sizes only when it has changed noticeably. So the status can have a size in use above
// the total. The plugin then shows the total as in use.
func TestSizeInUseNeverExceedsTheDatabaseSize(t *testing.T) {
	size := func(text string) *resource.Quantity { return new(resource.MustParse(text)) }
	c := &v1alpha2.EtcdCluster{}
	c.Status.Members = []v1alpha2.MemberSummary{{DBSize: size("24Ki"), DBSizeInUse: size("28Ki")}}
	m := status.Recorded(c, now).Members[0]
	if m.Database.InUseBytes != 24<<10 {
		t.Errorf("%d bytes are in use", m.Database.InUseBytes)
	}
}
