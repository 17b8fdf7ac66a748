package memberpod

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/identity"
)

// EtcdStatus returns the status of the etcd container in a member's Pod, or nil if there is none.
func EtcdStatus(pod *corev1.Pod) *corev1.ContainerStatus {
	if pod == nil {
		return nil
	}
	for i := range pod.Status.ContainerStatuses {
		if c := &pod.Status.ContainerStatuses[i]; c.Name == EtcdContainer {
			return c
		}
	}
	return nil
}

// HasEnded reports whether no container of a Pod will run again.
func HasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}

// NeverRan reports whether a Pod has ended permanently before its etcd container was created. It is false if the status of that
// container is missing, because the kubelet may have lost it, unless the kubelet has rejected the Pod.
//
// It is true for a Pod that has not fetched its snapshot yet, because etcd starts only afterwards. For any other Pod, the status may be
// wrong after the kubelet lost its own state. So NeverRan trusts the status only if the data is on a volume: if etcd has run after all,
// the volume still has its data.
func NeverRan(pod *corev1.Pod) bool {
	hasEnded := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
	etcd := EtcdStatus(pod)
	if etcd == nil { // a kubelet that restarts can also reject a Pod that has run
		return hasEnded && isOnVolume(pod) && strings.HasPrefix(pod.Status.Message, "Pod was rejected")
	}
	neverFetched := Restores(pod) && AwaitsSnapshot(pod)
	neverCreated := isOnVolume(pod) && !wasContainerCreated(etcd)
	return hasEnded && (neverFetched || neverCreated)
}

// wasContainerCreated reports whether a container exists or existed. The state Terminated does not prove that: when a Pod ends, the
// kubelet also reports containers as terminated that it never created.
func wasContainerCreated(c *corev1.ContainerStatus) bool {
	return c.ContainerID != "" || c.RestartCount > 0 || c.State.Running != nil || c.LastTerminationState.Terminated != nil
}

// IsCopiedPod reports whether a Pod is a copy that can be deleted. The launcher never starts etcd in a copy, and the operator never
// adopts one. A Pod that has a controller or runs etcd never counts as a copy, whatever its annotation says.
func IsCopiedPod(pod *corev1.Pod) bool {
	etcd := EtcdStatus(pod)
	return metav1.GetControllerOf(pod) == nil && identity.IsCopy(pod) && (etcd == nil || etcd.State.Running == nil)
}
