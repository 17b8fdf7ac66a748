package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
)

func TestAPodThatHasChangedIsDeletedOnlyIfItsMemberIsRemovedOrPaused(t *testing.T) {
	for state, spec := range map[string]v1alpha2.EtcdMemberSpec{
		"leaving": {Removal: &v1alpha2.MemberRemoval{}},
		"removed": {Removal: &v1alpha2.MemberRemoval{Confirmed: true}},
		"paused":  {Dormant: true},
	} {
		pod := &corev1.Pod{Name: "a", ResourceVersion: "2"}
		r := &Reconciler{Client: kubetest.NewClientBuilder().WithObjects(pod.DeepCopy()).Build(), Recorder: events.NewFakeRecorder(1)}
		pod.ResourceVersion = "1"
		err := r.deleteObject(t.Context(), &v1alpha2.EtcdMember{Spec: spec}, pod, provision.Decision{})
		if (err != nil) != (state == "leaving") {
			t.Errorf("%s: got the error %v", state, err)
		}
	}
}
