package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// restartOnDisk lets etcd start on n1, and then deletes its Pod.
func restartOnDisk(t *testing.T, disk *corev1.VolumeNodeAffinity, meanwhile func(*world)) *world {
	t.Helper()
	w := newScheduledMember(t, disk, nil)
	edit(w, w.pod(), func(p *corev1.Pod) {
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, Started: new(true)}}
	})
	w.settle()
	meanwhile(w)
	w.removeObject(w.pod())
	w.settle()
	return w
}

func TestTheNextPodPrefersTheNodeOfItsDiskUntilNoNodeTakesIt(t *testing.T) {
	w := restartOnDisk(t, nil, (*world).restartOperator)
	a := w.pod().Spec.Affinity
	if a.NodeAffinity == nil || a.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution[0].Preference.MatchFields[0].Values[0] != "n1" {
		t.Fatalf("the affinity is %v", a)
	}
	for _, replaced := range []bool{true, false} {
		before := w.pod().UID
		if w.rejectPod("too little CPU"); (w.pod().UID != before) != replaced || w.pod().Spec.Affinity.NodeAffinity != nil {
			t.Errorf("wrote %v, and the affinity is %v", w.writes.Log, w.pod().Spec.Affinity)
		}
	}
}

func TestTheNextPodPrefersNoNodeWhereThatDoesNotHelp(t *testing.T) {
	for name, w := range map[string]*world{
		"a local disk":   restartOnDisk(t, onNodes(corev1.LabelHostname, corev1.NodeSelectorOpIn, "n1"), func(*world) {}),
		"a deleted node": restartOnDisk(t, nil, func(w *world) { w.removeObject(node("n1", true)) }),
		"a shared node": restartOnDisk(t, nil, func(w *world) {
			other := w.pod()
			other.Name, other.ResourceVersion = "b", ""
			w.createAsUser(other)
			edit(w, other, func(p *corev1.Pod) { p.Status.PodIP = "10.0.0.2" })
		}),
		"a policy": restartOnDisk(t, nil, func(w *world) {
			w.r.Client = kubetest.Intercept(w.api, func(r kubetest.Request, send func() error) error {
				if pod, is := r.Object.(*corev1.Pod); is && r.Verb == kubetest.Create && pod.Spec.Affinity.NodeAffinity != nil {
					return forbidden("no node names")
				}
				return send()
			})
		}),
	} {
		if pod := w.pod(); pod == nil || pod.Spec.Affinity.NodeAffinity != nil {
			t.Errorf("%s: the Pod is %v", name, pod)
		}
	}
}
