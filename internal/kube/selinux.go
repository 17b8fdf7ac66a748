package kube

import (
	"context"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// WithSELinuxFallback returns a client that creates a Pod or Job without its SELinux level if Kubernetes refuses it with the level.
// OpenShift accepts only the level that it assigns, and a policy may forbid all. Neither must keep a member from starting.
func WithSELinuxFallback(c client.Client) client.Client { return seLinuxFallback{c} }

// KeepSELinuxLevel is an option of Create that turns the fallback off, for a Pod that needs the level of a running one.
type KeepSELinuxLevel bool

// ApplyToCreate implements client.CreateOption. The API server does not get this option.
func (KeepSELinuxLevel) ApplyToCreate(*client.CreateOptions) {}

type seLinuxFallback struct{ client.Client }

func (c seLinuxFallback) Create(ctx context.Context, o client.Object, options ...client.CreateOption) error {
	security := podSecurityOf(o)
	if security == nil || security.SELinuxOptions == nil || slices.Contains(options, client.CreateOption(KeepSELinuxLevel(true))) {
		return c.Client.Create(ctx, o, options...)
	}
	if job, isJob := o.(*batchv1.Job); !isJob || c.admitsPodOf(ctx, job) {
		// A policy may have any message, so every refusal counts. Quotas are checked after all policies.
		if err := c.Client.Create(ctx, o, options...); !IsRefusal(err) || exceedsQuota(err) {
			return err
		}
	}
	security.SELinuxOptions = nil
	security.SELinuxChangePolicy = nil
	return c.Client.Create(ctx, o, options...)
}

// admitsPodOf reports whether the Pod of a Job passes all policies in a dry run. Kubernetes accepts a Job whose Pods it refuses.
func (c seLinuxFallback) admitsPodOf(ctx context.Context, job *batchv1.Job) bool {
	template := job.Spec.Template.DeepCopy()
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Namespace = job.Namespace
	pod.Name = job.Name
	err := c.Client.Create(ctx, pod, client.DryRunAll)
	return err == nil || exceedsQuota(err)
}

func exceedsQuota(err error) bool { return quotaExceeded.MatchString(Message(err)) }

func podSecurityOf(o client.Object) *corev1.PodSecurityContext {
	switch o := o.(type) {
	case *corev1.Pod:
		return o.Spec.SecurityContext
	case *batchv1.Job:
		return o.Spec.Template.Spec.SecurityContext
	}
	return nil
}
