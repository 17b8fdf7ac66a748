package kube

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// State is the progress of a run-to-completion container.
type State int

const (
	// Waiting means that the container has not started yet.
	Waiting State = iota
	// Running means that it runs.
	Running
	// Ended means that it has exited, with or without success.
	Ended
	// Prevented means that an init container before it has failed.
	Prevented
	// Lost means that its Pod is gone, or has terminated without an exit of the container, as after an eviction.
	Lost
)

// Result is the state and the outcome of one container.
type Result struct {
	State State
	// Container is the container that has exited, and Exit says how. Both are set for Ended and Prevented.
	Container string
	Exit      corev1.ContainerStateTerminated
	// Delayed is set for Waiting if the kubelet is creating a container of the Pod, or fails to. Its State.Waiting has the reason.
	Delayed *corev1.ContainerStatus
}

// Succeeded reports whether the container has exited with the code 0.
func (r Result) Succeeded() bool { return r.State == Ended && r.Exit.ExitCode == 0 }

// IsOver reports whether the result is final, in a Pod that restarts no container.
func (r Result) IsOver() bool { return r.State != Waiting && r.State != Running }

// IsStuck reports whether the kubelet fails to create the container in Delayed, for example without its image.
func (r Result) IsStuck() bool {
	return r.Delayed != nil && r.Delayed.State.Waiting.Reason != "ContainerCreating"
}

// ResultOf returns the result of a container or an init container. pod may be nil. The phase of a Pod or a Job is no substitute: service
// meshes and policies add containers that run forever or fail.
func ResultOf(pod *corev1.Pod, container string) Result {
	if pod == nil {
		return Result{State: Lost}
	}
	all := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	var own corev1.ContainerState
	if i := slices.IndexFunc(all, func(c corev1.ContainerStatus) bool { return c.Name == container }); i >= 0 {
		own = all[i].State
	}
	switch failed := failedInit(pod); {
	case own.Terminated != nil:
		return Result{State: Ended, Container: container, Exit: *own.Terminated}
	case failed != nil && own.Running == nil:
		return Result{State: Prevented, Container: failed.Name, Exit: *failed.State.Terminated}
	case pod.Status.Phase == corev1.PodFailed, pod.Status.Phase == corev1.PodSucceeded:
		return Result{State: Lost}
	case own.Running != nil:
		return Result{State: Running}
	}
	return waitingResult(all)
}

// failedInit returns the init container that has failed, or nil. Native sidecars do not count, because the kubelet restarts them.
func failedInit(pod *corev1.Pod) *corev1.ContainerStatus {
	for _, c := range pod.Status.InitContainerStatuses {
		isSidecar := slices.ContainsFunc(pod.Spec.InitContainers, func(spec corev1.Container) bool {
			return spec.Name == c.Name && spec.RestartPolicy != nil && *spec.RestartPolicy == corev1.ContainerRestartPolicyAlways
		})
		if end := c.State.Terminated; end != nil && end.ExitCode != 0 && !isSidecar {
			return &c
		}
	}
	return nil
}

// waitingResult names the first container that is stuck, or else one that is being created.
func waitingResult(all []corev1.ContainerStatus) Result {
	r := Result{State: Waiting}
	for _, c := range all {
		if w := c.State.Waiting; w != nil && w.Reason != "" && w.Reason != "PodInitializing" && !r.IsStuck() {
			r.Delayed = &c
		}
	}
	return r
}

// Unscheduled returns why no node accepts a Pod, in the scheduler's words, or an empty string.
func Unscheduled(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return cmp.Or(c.Message, c.Reason)
		}
	}
	return ""
}
