package kube

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// PodDryRun returns a function that shows a Pod with the defaults that admission would give it. Its result is nil if the dry run fails.
func PodDryRun(ctx context.Context, c client.Writer) func(*corev1.Pod) *corev1.Pod {
	return func(pod *corev1.Pod) *corev1.Pod {
		admitted := pod.DeepCopy()
		if c.Create(ctx, admitted, client.DryRunAll) != nil {
			return nil
		}
		return admitted
	}
}
