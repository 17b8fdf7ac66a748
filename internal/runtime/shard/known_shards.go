package shard

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// KnownShards returns the shards that should run, and for each whether it is this one. The default shard is always among them, because new
// clusters begin there. The result is empty until elected is closed.
func (r *Reconciler) KnownShards(elected <-chan struct{}) map[string]bool {
	select {
	case <-elected:
	default:
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), progress.RetryDelay) //nolint:forbidigo // a scrape brings no context
	defer cancel()
	var clusters v1alpha2.EtcdClusterList
	if err := r.Client.List(ctx, &clusters, client.UnsafeDisableDeepCopy); err != nil {
		log.FromContext(ctx).Info("cannot list the shards for the metrics", "error", err)
	}
	shards := map[string]bool{v1alpha2.DefaultShard: false}
	for i := range clusters.Items {
		if owner := kube.OwnerOf(&clusters.Items[i]); owner != "" {
			shards[owner] = false
		}
	}
	shards[r.Name] = true
	return shards
}
