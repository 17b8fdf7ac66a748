package memberpod

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// Each case changes a failed Pod whose etcd container was never created. The result matters:
// if NeverRan is wrongly true, a member whose etcd has run is allowed to start on an empty volume a second time.
func TestNeverRan(t *testing.T) {
	ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "ContainerStatusUnknown"}}
	type pod = corev1.Pod
	type container = corev1.ContainerStatus
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	rejected := corev1.PodStatus{Phase: corev1.PodFailed, Reason: "OutOfcpu", Message: "Pod was rejected: Node didn't have enough resource"}
	for name, tt := range map[string]struct {
		change func(*pod, *container)
		want   bool
	}{
		"no container was created":    {func(*pod, *container) {}, true},
		"a container was created":     {func(_ *pod, c *container) { c.ContainerID = "containerd://1" }, false},
		"a restart count shows a run": {func(_ *pod, c *container) { c.RestartCount = 1 }, false},
		"a last state shows a run":    {func(_ *pod, c *container) { c.LastTerminationState = ended }, false},
		"etcd runs":                   {func(_ *pod, c *container) { c.State = running }, false},
		"the Pod has not ended":       {func(p *pod, _ *container) { p.Status.Phase = corev1.PodPending }, false},
		// The kubelet can lose the status of a container. NeverRan trusts the status only if a volume would show that etcd has run.
		"the data was in memory":        {func(p *pod, _ *container) { p.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{} }, false},
		"the status of etcd is missing": {func(p *pod, _ *container) { p.Status.ContainerStatuses = nil }, false},
		"the kubelet rejected the Pod":  {func(p *pod, _ *container) { p.Status = rejected }, true},
		"it rejected a Pod in memory":   {func(p *pod, _ *container) { p.Status, p.Spec.Volumes = rejected, nil }, false},
	} {
		p := &pod{}
		p.Spec.Volumes = []corev1.Volume{{Name: VolumeData,
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}
		p.Status.Phase = corev1.PodFailed
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: EtcdContainer, State: ended}}
		tt.change(p, &p.Status.ContainerStatuses[0])
		if got := NeverRan(p); got != tt.want {
			t.Errorf("%s: NeverRan says %v", name, got)
		}
	}
}
