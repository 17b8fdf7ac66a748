// Package helperpod creates, deletes, diagnoses and queries helper Pods: all Pods of the operator that are not members.
// Package resource builds them, and the planners decide when one is needed.
package helperpod

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Create creates a helper Pod, or the Job that runs one.
func Create(ctx context.Context, c client.Writer, o client.Object, options ...client.CreateOption) error {
	if err := c.Create(ctx, o, options...); err != nil {
		return fmt.Errorf("create %s: %w", describe(o), err)
	}
	return nil
}

// Delete deletes the observed Pod or Job, and never a newer one with the same name. It succeeds if the object is already gone.
func Delete(ctx context.Context, c client.Writer, o client.Object, options ...client.DeleteOption) error {
	options = append(options, client.Preconditions{UID: new(o.GetUID())})
	if err := c.Delete(ctx, o, options...); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s: %w", describe(o), err)
	}
	return nil
}

// ForceDelete is Delete without waiting for the node to confirm that the Pod has stopped.
func ForceDelete(ctx context.Context, c client.Writer, pod *corev1.Pod) error {
	return Delete(ctx, c, pod, client.GracePeriodSeconds(0))
}

// terminationTimeout is how long after its grace period a deleted Pod counts as stuck.
const terminationTimeout = 30 * time.Second

// IsStuckTerminating reports whether a deleted Pod does not stop, as on a dead node. Only ForceDelete releases its name and its volume.
func IsStuckTerminating(pod *corev1.Pod, now time.Time) bool {
	awaitsNode := pod.DeletionTimestamp != nil && ptr.Deref(pod.DeletionGracePeriodSeconds, 0) > 0
	return awaitsNode && now.Sub(pod.DeletionTimestamp.Time) > terminationTimeout
}

func describe(o client.Object) string {
	return reflect.TypeOf(o).Elem().Name() + " " + cmp.Or(o.GetName(), o.GetGenerateName())
}

// IsBlocked reports whether a write failed for a cause that an immediate retry cannot fix: a rejection, an unavailable webhook,
// a terminating namespace, or a name that is taken. Controllers report it in the status instead of failing the reconcile.
func IsBlocked(err error) bool {
	return kube.IsBlocked(err) || kube.IsNamespaceTerminating(err) || apierrors.IsAlreadyExists(err)
}

// Result returns the state of the agent container. pod may be nil.
func Result(pod *corev1.Pod) kube.Result { return kube.ResultOf(pod, resource.AgentContainer) }

// CanQuery reports whether the agent may be listening at the Pod's IP address. A terminated Pod keeps the address in its status,
// although another Pod may have it by now. pod may be nil.
func CanQuery(pod *corev1.Pod) bool { return !Result(pod).IsOver() && pod.Status.PodIP != "" }

// Problem returns why the agent has failed or cannot start, or an empty string.
func Problem(pod *corev1.Pod) string {
	switch result := Result(pod); {
	case result.Succeeded():
		return ""
	case result.IsOver() && result.Exit.Message != "":
		return task.ParseReport(result.Exit.Message).Message
	case result.IsOver():
		return "the Pod has terminated: " + cmp.Or(pod.Status.Message, pod.Status.Reason, result.Exit.Reason, "see its container log")
	case result.IsStuck():
		return result.Delayed.State.Waiting.Reason + ": " + result.Delayed.State.Waiting.Message
	}
	return kube.Unscheduled(pod)
}
