package certificate

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readOrphans checks whether member Pods of a previous cluster of this name still run, as after "kubectl delete --cascade=orphan".
// Pods that a backup tool has recreated do not count.
func (s *clusterState) readOrphans(ctx context.Context, from client.Reader) error {
	c := s.cluster
	if intent.HasBootstrapStarted(c) {
		return nil
	}
	var pods corev1.PodList
	if err := from.List(ctx, &pods, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name}); err != nil {
		return fmt.Errorf("list Pods: %w", err)
	}
	s.hasOrphans = slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool {
		return resource.IsPreviousMember(&pod, c) && !identity.IsCopy(&pod) && pod.Status.Phase == corev1.PodRunning
	})
	return nil
}

// unlessOrphansServe defers a step that changes what clients read. Members orphaned during a CA rotation may still need the old CA.
func unlessOrphansServe(due func(*plane) *step) func(*plane) *step {
	return func(p *plane) *step {
		if p.hasOrphans {
			return nil
		}
		return due(p)
	}
}
