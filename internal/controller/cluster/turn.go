package cluster

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/condition"
	"github.com/cozystack/etcd-operator/internal/controller/turn"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// overdueAfter is the wait after which a cluster ranks with the most endangered ones. New ones could otherwise overtake it for ever.
const overdueAfter = 30 * time.Minute

// decide returns the next step, or the decision to wait for a turn.
func (r *Reconciler) decide(ctx context.Context, c *v1alpha2.EtcdCluster, observed plan.Cluster) plan.Decision {
	next, key := plan.Next(observed), client.ObjectKeyFromObject(c)
	if next.Turn != plan.ReplacementTurn {
		r.Replacements.Leave(key)
	} else if delay := r.Replacements.Ask(ctx, r.ticket(c, observed.Margin())); delay > 0 {
		next = withoutTurn(observed, next.Turn, fmt.Sprintf("limits.replacements allows %d", r.Replacements.Places), delay)
	}
	if next.Turn != plan.RolloutTurn || meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionRollingOut) {
		r.Rollouts.Leave(key)
	} else if delay := r.Rollouts.Ask(ctx, r.ticket(c, observed.RolloutRank())); delay > 0 {
		next = withoutTurn(observed, next.Turn, fmt.Sprintf("limits.rollouts allows %d", r.Rollouts.Places), delay)
	}
	return next
}

// ticket counts the wait from when the cluster was last ready.
func (r *Reconciler) ticket(c *v1alpha2.EtcdCluster, rank int) turn.Ticket {
	t := turn.Ticket{Key: client.ObjectKeyFromObject(c), Rank: rank, Since: r.Now()}
	if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); ready != nil && ready.Status != metav1.ConditionTrue {
		t.Since = ready.LastTransitionTime.Time
	}
	if r.Now().Sub(t.Since) >= overdueAfter {
		t.Rank = min(rank, 0)
	}
	return t
}

// withoutTurn decides again, because a cluster that waits may have other steps to take.
func withoutTurn(observed plan.Cluster, line plan.Turn, limit string, delay time.Duration) plan.Decision {
	observed.NoTurn = map[plan.Turn]string{line: "other clusters come first, and " + limit + " at a time"}
	next := plan.Next(observed)
	next.Recheck = min(next.Recheck, delay)
	return next
}

// setRollingOut records whether a rollout has its turn. The end of a wait is progress, so the deadline begins again.
func setRollingOut(st *v1alpha2.EtcdClusterStatus, observed *plan.Cluster, d plan.Decision, conditions condition.Writer, now time.Time) {
	was := meta.IsStatusConditionTrue(st.Conditions, v1alpha2.ConditionRollingOut)
	is := plan.IsRollingOut(*observed, d, was)
	conditions.SetWhile(v1alpha2.ConditionRollingOut, is, "RolloutBegun", "members get new settings")
	last := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionProgressing)
	if is && !was && last != nil && last.Reason == pass.AwaitingTurn {
		st.LastProgressTime, observed.SinceLastStep = &metav1.Time{Time: now.Truncate(time.Second)}, 0
	}
}

// RunningRollouts returns the clusters of a shard that are rolling out settings.
func RunningRollouts(ctx context.Context, cached client.Reader, shard string) (turn.Work, error) {
	return runningWork(ctx, cached, shard, func(st *v1alpha2.EtcdClusterStatus) time.Time {
		if rolling := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionRollingOut); rolling != nil {
			return rolling.LastTransitionTime.Time
		}
		return time.Time{}
	})
}

// RunningReplacements returns the clusters of a shard that are replacing a member.
func RunningReplacements(ctx context.Context, cached client.Reader, shard string) (turn.Work, error) {
	return runningWork(ctx, cached, shard, replacingSince)
}

// replacingSince returns the time of the first open replacement. Learners that fail in a row would otherwise renew the turn for ever.
func replacingSince(st *v1alpha2.EtcdClusterStatus) time.Time {
	ready := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionReady)
	if ready == nil || ready.Status == metav1.ConditionTrue || ready.Reason == pass.AwaitingTurn {
		return time.Time{}
	}
	for _, r := range st.Replacements {
		// A replacement is over if the cluster has been ready since. The condition is written a moment after the record.
		if !plan.IsMove(r.Reason) && ready.LastTransitionTime.Sub(r.Time.Time) < pass.IdleDelay {
			return r.Time.Time
		}
	}
	return time.Time{}
}

// runningWork returns the clusters of a shard for which since is not zero.
func runningWork(
	ctx context.Context, cached client.Reader, shard string, since func(*v1alpha2.EtcdClusterStatus) time.Time,
) (turn.Work, error) {
	var clusters v1alpha2.EtcdClusterList
	if err := cached.List(ctx, &clusters, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list EtcdClusters: %w", err)
	}
	work := turn.Work{}
	for i := range clusters.Items {
		c := &clusters.Items[i]
		if began := since(&c.Status); !began.IsZero() && kube.OwnerOf(c) == shard {
			work[client.ObjectKeyFromObject(c)] = began
		}
	}
	return work, nil
}
