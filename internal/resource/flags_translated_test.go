package resource_test

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestTranslatedFlagsNeedNoPermissionAndReachNoMemberAsTheyAre(t *testing.T) {
	g, c := NewWithT(t), &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Version: "3.7.5"}}
	c.Spec.ExtraArgs = map[string]string{"log-level": "warn", "experimental-initial-corrupt-check": "true"}
	_, obstacle := intent.CustomizationObstacle(c, c.Spec.Customization, false)
	g.Expect(obstacle).To(BeEmpty())
	args := func() []string {
		return resource.Pod(resource.Member(c, resource.MemberIntent{}), resource.PodIntent{}).Spec.Containers[0].Args
	}
	g.Expect(args()).To(And(ContainElement("--log-level=warn"), Not(ContainElement(ContainSubstring("corrupt")))))
	c.Spec.Options = &v1alpha2.EtcdOptions{LogLevel: v1alpha2.LogLevelDebug}
	g.Expect(args()).To(And(ContainElement("--log-level=debug"), Not(ContainElement("--log-level=warn"))))
}
