package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

func TestANewPodGetsTheCustomTheCheckedOrTheListedImage(t *testing.T) {
	for want, change := range map[string]func(*v1alpha2.EtcdCluster){
		"listed:v3.6.16":                     func(c *v1alpha2.EtcdCluster) { c.Status.Image = "checked:v3.6.14" },
		"checked:v3.6.16":                    func(c *v1alpha2.EtcdCluster) { c.Status.Image = "checked:v3.6.16" },
		"own:v3.6.16":                        func(c *v1alpha2.EtcdCluster) { c.Spec.ImageRepository = "own" },
		"registry.example/etcd:v3.6.16-fips": func(c *v1alpha2.EtcdCluster) { c.Spec.ImageTagSuffix = "-fips" },
		"registry.example/etcd:v3.6.14":      func(c *v1alpha2.EtcdCluster) { c.Spec.Version = "3.6.14" },
	} {
		w := newWorld(t, change)
		w.r.AllowCustomization = true
		w.r.EtcdImages = etcdversion.Images{"3.6.16": "listed:v3.6.16"}
		w.settle()
		if got := w.pod().Spec.Containers[0].Image; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAChangedListReachesOnlyPodsThatFailToStart(t *testing.T) {
	const first, second = "first:v3.6.16", "second:v3.6.16"
	for name, tc := range map[string]struct {
		state         corev1.ContainerState
		checked, want string
	}{
		"running":                      {corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, "", first},
		"starting":                     {waitingFor("PodInitializing", ""), "", first},
		"cannot pull":                  {waitingFor("ImagePullBackOff", ""), "", second},
		"cannot pull a checked image":  {waitingFor("ErrImagePull", ""), first, second},
		"crashes":                      {exited(1, "exec format error"), "", second},
		"crashes with a checked image": {exited(1, "no space"), first, first},
	} {
		w := newWorld(t, func(c *v1alpha2.EtcdCluster) { c.Status.Image = tc.checked })
		w.r.EtcdImages = etcdversion.Images{"3.6.16": first}
		w.settle()
		before := w.pod()
		edit(w, before, func(p *corev1.Pod) {
			p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, State: tc.state}}
		})
		w.r.EtcdImages = etcdversion.Images{"3.6.16": second}
		w.settle()
		pod := w.pod()
		if pod.UID != before.UID || pod.Spec.Containers[0].Image != tc.want || pod.Spec.InitContainers[0].Image != w.r.OperatorImage {
			t.Errorf("%s: Pod %s has the image %s", name, pod.UID, pod.Spec.Containers[0].Image)
		}
	}
}

func TestAFailingPodEndsWithTheCheckedImageUnlessTheListedOneMayWork(t *testing.T) {
	const checked, listed = "checked:v3.6.16", "listed:v3.6.16"
	for name, tc := range map[string]struct {
		result              v1alpha2.RehearsalResult
		message, first, end string
	}{
		"skipped":  {v1alpha2.RehearsalPassed, "skipped", listed, checked},
		"failed":   {v1alpha2.RehearsalFailed, "etcd does not start", checked, checked},
		"no image": {v1alpha2.RehearsalPrevented, "image mirror/etcd:v3.6.16: ErrImagePull", checked, checked},
		"no quota": {v1alpha2.RehearsalPrevented, "exceeded quota", checked, listed},
	} {
		w := newWorld(t, func(c *v1alpha2.EtcdCluster) {
			c.Status.Image = checked
			c.Status.Rollout = &v1alpha2.RolloutStatus{Rehearsal: &v1alpha2.RehearsalStatus{Image: listed, Result: tc.result, Message: tc.message}}
			c.Status.Rollout.Rehearsal.ImageFailed = name == "no image"
		})
		w.r.EtcdImages = etcdversion.Images{"3.6.16": listed}
		w.settle()
		first := w.pod().Spec.Containers[0].Image
		edit(w, w.pod(), func(p *corev1.Pod) {
			p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, State: waitingFor("ErrImagePull", "")}}
		})
		w.settle()
		if end := w.pod().Spec.Containers[0].Image; first != tc.first || end != tc.end {
			t.Errorf("%s: the Pod has %s, and then %s", name, first, end)
		}
	}
}
