package kube

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// IsReady reports whether a Pod is ready, and is not being deleted. pod may be nil.
func IsReady(pod *corev1.Pod) bool {
	return pod != nil && pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// IsBeingPrepared reports whether a Pod waits for its volumes, its sandbox or an image, and its status shows no failure. pod may be nil.
// A Pod without a node counts unless the scheduler has refused it: the scheduler says nothing while a volume is being provisioned.
func IsBeingPrepared(pod *corev1.Pod) bool {
	if pod == nil || pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodPending || Unscheduled(pod) != "" {
		return false
	}
	return !slices.ContainsFunc(slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses), blocksPod)
}

// blocksPod reports whether a container fails, or runs without being ready.
func blocksPod(c corev1.ContainerStatus) bool {
	switch s := c.State; {
	case s.Waiting != nil:
		return s.Waiting.Reason != "ContainerCreating" && s.Waiting.Reason != "PodInitializing"
	case s.Terminated != nil:
		return s.Terminated.ExitCode != 0
	}
	return !c.Ready
}
