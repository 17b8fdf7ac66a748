package simulation

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// restartsContainer ends a container on request, or at its memory limit during a defragmentation. It reports whether the container is
// down for that.
func (k *kubelet) restartsContainer(ctx context.Context, pod *corev1.Pod) bool {
	p, status := k.find(pod.UID), memberpod.EtcdStatus(pod)
	if p == nil || status == nil {
		end := timedExit(pod)
		return end != nil && k.w.clock.Since(end.FinishedAt.Time) < backOff(status.RestartCount, end)
	}
	now := metav1.NewTime(k.w.clock.Now())
	end := &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(p.Started()), FinishedAt: now}
	limit := pod.Spec.Containers[0].Resources.Limits.Memory().Value()
	deadline, isWithdrawn := memberpod.ContainerRestartRequest(pod)
	switch {
	case limit > 0 && limit < k.defragNeeds && p.IsDefragmenting():
		end.ExitCode, end.Reason = killed, "OOMKilled"
	case !isWithdrawn && now.Time.Before(deadline) && p.Started().Before(deadline.Add(-model.RestartWindow)):
		end.Message = launcher.RestartMessage
	default:
		return false
	}
	p.Stop()
	status.State, status.Ready, status.Started = corev1.ContainerState{Terminated: end}, false, new(false)
	pod.Status.Conditions[0] = corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: now}
	k.w.must(k.w.store.Status().Update(ctx, pod))
	return true
}

// timedExit returns the exit that restartsContainer has caused, while the container is down.
func timedExit(pod *corev1.Pod) *corev1.ContainerStateTerminated {
	if status := memberpod.EtcdStatus(pod); status != nil && status.State.Terminated != nil && !status.State.Terminated.FinishedAt.IsZero() {
		return status.State.Terminated
	}
	return nil
}

// backOff is the most that a kubelet with default settings waits.
func backOff(restarts int32, end *corev1.ContainerStateTerminated) time.Duration {
	if restarts == 0 || end.FinishedAt.Sub(end.StartedAt.Time) >= 10*time.Minute {
		return time.Second
	}
	return min(5*time.Second<<min(restarts, 6), 5*time.Minute)
}

// countRestarts counts the new Pods that the operator has asked for, and the restarts in the present ones.
func (w *world) countRestarts() (pods, containers int) {
	for _, m := range w.members() {
		pods += int(m.Spec.Start)
	}
	for _, pod := range stored[*corev1.Pod](w) {
		if status := memberpod.EtcdStatus(pod); status != nil {
			containers += int(status.RestartCount)
		}
	}
	return pods, containers
}

func (w *world) requireRestarts(pods, containers int) {
	w.t.Helper()
	if p, c := w.countRestarts(); p != pods || c != containers {
		w.t.Fatalf("got %d restarts of Pods and %d of containers, want %d and %d: %s", p, c, pods, containers, w.summary())
	}
}
