package resource

import corev1 "k8s.io/api/core/v1"

// CPULimit returns the effective CPU limit of etcd in cores, or 0. It prefers the container status, because a resize may be pending. The
// EtcdMember would not show a limit from a LimitRange.
func CPULimit(pod *corev1.Pod) float64 {
	status := EtcdStatus(pod)
	if status == nil {
		return 0
	}
	limits := etcdContainerOf(pod).Resources.Limits
	if status.Resources != nil {
		limits = status.Resources.Limits
	}
	return limits.Cpu().AsApproximateFloat64()
}
