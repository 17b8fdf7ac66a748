package cluster

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/turn"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// decide returns the next step. A cluster that has to wait for its turn to replace a member still takes its other steps.
func (r *Reconciler) decide(ctx context.Context, c *v1alpha2.EtcdCluster, observed plan.Cluster) plan.Decision {
	next, key := plan.Next(observed), client.ObjectKeyFromObject(c)
	if !plan.NeedsTurn(observed, next) {
		r.Replacements.Leave(key)
		return next
	}
	ticket := turn.Ticket{Key: key, Rank: observed.Margin(), Since: r.Now()}
	if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); ready != nil && ready.Status != metav1.ConditionTrue {
		ticket.Since = ready.LastTransitionTime.Time
	}
	delay := r.Replacements.Ask(ctx, ticket)
	if delay == 0 {
		return next
	}
	observed.NoTurn = fmt.Sprintf("other clusters come first, and at most %d replace a member at once", r.Replacements.Places)
	if next = plan.Next(observed); next.Reason == pass.AwaitingTurn {
		next.Recheck = delay
	}
	return next
}

// RunningReplacements returns the clusters of a shard that are replacing a member.
func RunningReplacements(ctx context.Context, cached client.Reader, shard string) (turn.Work, error) {
	var clusters v1alpha2.EtcdClusterList
	if err := cached.List(ctx, &clusters, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list EtcdClusters: %w", err)
	}
	work := turn.Work{}
	for i := range clusters.Items {
		c := &clusters.Items[i]
		ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
		if kube.OwnerOf(c) != shard || ready == nil || ready.Status == metav1.ConditionTrue {
			continue
		}
		for _, r := range c.Status.Replacements {
			// A replacement is over if the cluster has been ready since. The condition is written a moment after the record.
			if !plan.IsMove(r.Reason) && ready.LastTransitionTime.Sub(r.Time.Time) < pass.IdleDelay {
				work[client.ObjectKeyFromObject(c)] = r.Time.Time
			}
		}
	}
	return work, nil
}
