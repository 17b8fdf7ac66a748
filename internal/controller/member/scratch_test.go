package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestARestoreGetsMoreThanASmallDefaultOfEphemeralStorage(t *testing.T) {
	w := newRestoringMember(t, nil)
	w.r.Client = kubetest.Intercept(w.api, func(r kubetest.Request, send func() error) error {
		if pod, is := r.Object.(*corev1.Pod); is && r.Verb == kubetest.Create {
			pod.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceEphemeralStorage: apiresource.MustParse("100Mi")}
		}
		return send()
	})
	w.settle()
	if got := w.pod().Spec.InitContainers[0].Resources.Requests.StorageEphemeral(); got.Value() < 512<<20 {
		t.Errorf("it requests %s for a quota of 512Mi", got)
	}
}
