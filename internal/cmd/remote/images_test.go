package remote

import (
	"strconv"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestTheListOfImagesCountsWhileTheOperatorsPodsAgree(t *testing.T) {
	api := kubetest.NewClient()
	for i, step := range []struct{ image, want string }{{"a:v3.7.4", "a:v3.7.4"}, {"a:v3.7.4", "a:v3.7.4"}, {"b:v3.7.4", ""}} {
		pod := &corev1.Pod{}
		pod.Name = strconv.Itoa(i)
		pod.Labels = map[string]string{"app.kubernetes.io/name": "etcd-operator"}
		env := []corev1.EnvVar{{Name: "OPERATOR_IMAGE", Value: "operator"}, {Name: "ETCD_IMAGES", Value: "3.7.4=" + step.image}}
		pod.Spec.Containers = []corev1.Container{{Env: env}}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		kubetest.Must(t, api.Create(t.Context(), pod))
		if got := ListedImages(t.Context(), api)["3.7.4"]; got != step.want {
			t.Errorf("with %d Pods: got %q, want %q", i+1, got, step.want)
		}
	}
}
