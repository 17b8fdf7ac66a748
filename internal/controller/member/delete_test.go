package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
)

func TestAPodThatHasChangedIsDeletedOnlyIfItsMemberIsRemoved(t *testing.T) {
	for _, removed := range []bool{false, true} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "a", ResourceVersion: "2"}}
		r := &Reconciler{Client: kubetest.NewClientBuilder().WithObjects(pod.DeepCopy()).Build(), Recorder: events.NewFakeRecorder(1)}
		m := &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{Removal: &v1alpha2.MemberRemoval{Confirmed: removed}}}
		pod.ResourceVersion = "1"
		if err := r.deleteObject(t.Context(), m, pod, provision.Decision{}); (err == nil) != removed {
			t.Errorf("removed: %t: got the error %v", removed, err)
		}
	}
}
