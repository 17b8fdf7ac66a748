package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/precedence"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

// limitNames names each concurrency limit in messages.
var limitNames = map[model.Slot]string{
	model.ReplacementSlot: "limits.replacements", model.RolloutSlot: "limits.rollouts", model.MoveSlot: "built-in limit for moves",
}

// limiter returns the limiter for a kind of work. It is nil, which means unlimited, for work that needs no concurrency slot.
func (r *Reconciler) limiter(kind model.Slot) *slot.Limiter {
	switch kind {
	case model.ReplacementSlot:
		return r.Replacements
	case model.RolloutSlot:
		return r.Rollouts
	case model.MoveSlot:
		return r.Moves
	}
	return nil
}

// decide returns the next decision. If its step needs a concurrency slot and none is free, decide plans again without that kind of work: a
// cluster whose rollout is queued may still replace a member.
func (r *Reconciler) decide(ctx context.Context, c *v1alpha2.EtcdCluster, observed model.Cluster) model.Decision {
	observed.NoSlot = map[model.Slot]string{}
	next := plan.Next(observed)
	retryAfter := progress.IdleDelay
	for next.Slot != 0 && observed.NoSlot[next.Slot] == "" {
		delay := r.acquireSlot(ctx, c, observed, next.Slot)
		if delay == 0 {
			break
		}
		observed.NoSlot[next.Slot] = fmt.Sprintf("concurrency limit reached (%s=%d)",
			limitNames[next.Slot], r.limiter(next.Slot).MaxConcurrent)
		retryAfter = min(retryAfter, delay)
		next = plan.Next(observed)
		next.RequeueAfter = min(next.RequeueAfter, retryAfter)
	}
	for kind := range limitNames {
		if observed.NoSlot[kind] == "" {
			r.limiter(kind).Dequeue(client.ObjectKeyFromObject(c))
		}
	}
	return next
}

// acquireSlot returns 0 if the cluster has the slot, and otherwise when to retry.
func (r *Reconciler) acquireSlot(ctx context.Context, c *v1alpha2.EtcdCluster, observed model.Cluster, kind model.Slot) time.Duration {
	if kind == model.RolloutSlot && observed.HasRolloutSlot {
		return 0
	}
	var unreadySince time.Time
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	if ready != nil && ready.Status != metav1.ConditionTrue {
		unreadySince = ready.LastTransitionTime.Time
	}
	priority := precedence.OfCluster(plan.RankInQueue(kind, observed), unreadySince, r.Now())
	return r.limiter(kind).TryAcquire(ctx, slot.Ticket{Key: client.ObjectKeyFromObject(c), Priority: priority})
}

// RunningRollouts returns the clusters of a shard that are rolling out settings, or restarting a container.
func RunningRollouts(ctx context.Context, cached client.Reader, shard string) (slot.Work, error) {
	return runningWork(ctx, cached, shard, func(st *v1alpha2.EtcdClusterStatus) time.Time {
		if rolling := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionRollingOut); rolling != nil {
			return rolling.LastTransitionTime.Time
		}
		if st.ContainerRestart != nil {
			return st.ContainerRestart.Time.Time
		}
		return time.Time{}
	})
}

// RunningReplacements returns the clusters of a shard that are replacing a member, or preparing a recovery.
func RunningReplacements(ctx context.Context, cached client.Reader, shard string) (slot.Work, error) {
	return runningWork(ctx, cached, shard, func(st *v1alpha2.EtcdClusterStatus) time.Time {
		if p := intent.PreparationOf(st); p.State == v1alpha2.PreparationRunning && p.Successor != nil {
			return p.Successor.Since.Time
		}
		return replacingSince(st)
	})
}

// replacingSince returns when the oldest unfinished replacement began. If the newest counted, repeatedly failing learners would hold the
// slot forever.
func replacingSince(st *v1alpha2.EtcdClusterStatus) time.Time {
	ready := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionReady)
	if ready == nil || ready.Status == metav1.ConditionTrue || ready.Reason == reasons.AwaitingTurn {
		return time.Time{}
	}
	for _, r := range st.Replacements {
		// A replacement is over if the cluster has been ready since. The condition is written a moment after the record.
		if !model.IsMove(r.Reason) && ready.LastTransitionTime.Sub(r.Time.Time) < progress.IdleDelay {
			return r.Time.Time
		}
	}
	return time.Time{}
}

// RunningMoves returns the clusters of a shard that are moving a member to another node.
func RunningMoves(ctx context.Context, cached client.Reader, shard string) (slot.Work, error) {
	return runningWork(ctx, cached, shard, func(st *v1alpha2.EtcdClusterStatus) time.Time {
		for _, r := range st.Replacements {
			remains := slices.ContainsFunc(st.Members, func(m v1alpha2.MemberSummary) bool { return m.Name == r.Member })
			if model.IsMove(r.Reason) && r.GivenUp == "" && remains {
				return r.Time.Time
			}
		}
		return time.Time{}
	})
}

// runningWork returns the clusters of a shard that occupy a slot. since returns when their work began, or zero. Blocked clusters occupy
// none.
func runningWork(
	ctx context.Context, cached client.Reader, shard string, since func(*v1alpha2.EtcdClusterStatus) time.Time,
) (slot.Work, error) {
	var clusters v1alpha2.EtcdClusterList
	if err := cached.List(ctx, &clusters, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list EtcdClusters: %w", err)
	}
	work := slot.Work{}
	for i := range clusters.Items {
		c := &clusters.Items[i]
		began := since(&c.Status)
		if !began.IsZero() && !c.Status.HeldUp && kube.OwnerOf(c) == shard {
			work[client.ObjectKeyFromObject(c)] = began
		}
	}
	return work, nil
}
