package remote

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestTheNameOfAServiceLeadsToAReadyPod(t *testing.T) {
	labels := map[string]string{"app": "s3"}
	pod := func(name string, ready corev1.ConditionStatus) *corev1.Pod {
		return &corev1.Pod{
			Namespace: "team", Name: name, Labels: labels,
			Spec:   corev1.PodSpec{Containers: []corev1.Container{{Ports: []corev1.ContainerPort{{Name: "api", ContainerPort: 9000}}}}},
			Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}},
		}
	}
	kube := fake.NewClientBuilder().WithObjects(pod("a", corev1.ConditionFalse), pod("b", corev1.ConditionTrue), &corev1.Service{
		Namespace: "team", Name: "s3",
		Spec: corev1.ServiceSpec{Selector: labels,
			Ports: []corev1.ServicePort{{Port: 80, TargetPort: intstr.FromString("api")}, {Port: 443}}},
	}).Build()
	for want, addresses := range map[string][]string{
		"team/b 9000":         {"s3:80", "s3.team:80", "s3.team.svc:80", "S3.team.svc.cluster.local.:80", "s3.team.svc.corp.example:80"},
		"team/b 443":          {"s3:443"},
		"<nil> <nil>":         {"example.com:80", "s3.team.example:80", "localhost:80", "127.0.0.1:80", "a.b.svc.example.com:80"},
		"not found":           {"s3.other.svc:80"},
		"no Pods for port 81": {"s3:81"},
	} {
		for _, address := range addresses {
			host, port, _ := strings.Cut(address, ":")
			if got := fmt.Sprint(FindBackend(t.Context(), kube, "team", host, port)); !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want: %s", address, got, want)
			}
		}
	}
}
