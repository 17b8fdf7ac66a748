package manager

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestMembersGetTheImageThatTheOperatorRuns(t *testing.T) {
	g := NewWithT(t)
	pods := fake.NewClientBuilder().WithObjects(&corev1.Pod{
		Namespace: "platform", Name: "operator",
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "mesh", Image: "mesh"}, {Name: "manager", Image: "mirror/operator:2"}}},
	}).Build()
	o := parse(t, map[string]string{"POD_NAMESPACE": "platform", "POD_NAME": "operator"})
	g.Expect(o.Validate()).To(Succeed())
	g.Expect(o.ownImage(t.Context(), pods)).To(Equal("mirror/operator:2"))
	o.PodName = "other"
	g.Expect(o.ownImage(t.Context(), pods)).Error().To(MatchError(ContainSubstring("set OPERATOR_IMAGE")))
	o.OperatorImage = "chosen"
	g.Expect(o.ownImage(t.Context(), pods)).To(Equal("chosen"))
}

func TestTheServiceOfTheAPIServerGetsNoProxy(t *testing.T) {
	for _, tc := range []struct {
		service, server string
		isDirect        bool
	}{
		{"10.96.0.1", "https://10.96.0.1:443", true}, {"fd00::1", "https://[fd00::1]:443", true},
		{"api.example", "https://api.example:443", false}, {"10.96.0.1", "https://192.0.2.1:443", false},
	} {
		cfg := &rest.Config{Host: tc.server}
		env := map[string]string{"KUBERNETES_SERVICE_HOST": tc.service, "KUBERNETES_SERVICE_PORT": "443"}
		if bypassProxy(cfg, func(name string) string { return env[name] }); (cfg.Proxy != nil) != tc.isDirect {
			t.Errorf("%+v", tc)
		}
	}
}
