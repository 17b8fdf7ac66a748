package resource

import corev1 "k8s.io/api/core/v1"

// CPULimit returns the cores at which the etcd of a Pod is throttled, or 0. A LimitRange may have set them, and a resize may be pending.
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
