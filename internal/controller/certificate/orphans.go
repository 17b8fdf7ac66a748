package certificate

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// keepAuthorityOfOrphans puts the CA of orphaned members into the Secret for a new CA. They still serve, and would reject the certificates
// that applications get from another one. A copy from a backup has no such members, so it never shares the CA of its original.
func (r *Reconciler) keepAuthorityOfOrphans(ctx context.Context, c *v1alpha2.EtcdCluster, secret *corev1.Secret) error {
	var pods corev1.PodList
	if err := r.Client.List(ctx, &pods, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name}); err != nil {
		return fmt.Errorf("list Pods: %w", err)
	}
	isOrphan := func(pod corev1.Pod) bool {
		return resource.IsPreviousMember(&pod, c) && !resource.IsCopy(&pod) && pod.Status.Phase == corev1.PodRunning
	}
	if !slices.ContainsFunc(pods.Items, isOrphan) {
		return nil
	}
	previous := &corev1.Secret{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(secret), previous); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get Secret %s: %w", secret.Name, err)
	}
	if len(parseAuthorities(previous)) > 0 {
		secret.Data = previous.Data
	}
	return nil
}
