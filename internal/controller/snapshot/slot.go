package snapshot

import (
	"context"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/precedence"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// decide returns the next step, or the decision to wait for a concurrency slot. Only scheduled snapshots are queued: any other snapshot
// blocks a user, an upgrade or a recovery.
func (r *Reconciler) decide(ctx context.Context, s *snapshotState) backup.SnapshotDecision {
	d := backup.NextSnapshot(s.input)
	step, runs := d.Step.(backup.RunAgent)
	if !runs || step.Kind == backup.DeleteAgent || s.snapshot.Labels[v1alpha2.LabelSchedule] == "" {
		r.Agents.Dequeue(client.ObjectKeyFromObject(s.snapshot))
		return d
	}
	delay := r.Agents.TryAcquire(ctx, s.ticket(step))
	if delay == 0 {
		return d
	}
	message := fmt.Sprintf("queued: concurrency limit reached (limits.snapshots=%d)", r.Agents.MaxConcurrent)
	waiting := s.waitInstead(reasons.AwaitingTurn, message)
	waiting.Problem = d.Problem
	waiting.RequeueAfter = delay
	waiting.Verifying.Waits = false // being queued needs no Warning Event
	return waiting
}

func (s *snapshotState) ticket(step backup.RunAgent) slot.Ticket {
	attempt := precedence.Snapshot{Due: s.snapshot.CreationTimestamp.Time}
	saves := step.Kind != backup.VerifyAgent
	if saves && step.Number > 1 {
		attempt.Due = s.input.Record.Ended
	}
	if c := s.prerequisites.cluster; c != nil {
		attempt.IsFirstSave = saves && step.Number == 1
		attempt.Degraded = meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionDegraded)
		if last := c.Status.LastSnapshot; last != nil {
			attempt.LastSnapshot = last.CompletedAt.Time
		}
	}
	return slot.Ticket{Key: client.ObjectKeyFromObject(s.snapshot), Priority: precedence.OfSnapshot(attempt, s.input.Now)}
}

// queuedFor returns how long the snapshot has been waiting for a concurrency slot.
func queuedFor(st *v1alpha2.EtcdSnapshotStatus, now time.Time) time.Duration {
	if queued := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionQueued); queued != nil {
		return max(now.Sub(queued.LastTransitionTime.Time), 0)
	}
	return 0
}

// setQueued maintains the condition Queued. When the snapshot leaves the queue, its deadline is extended by the time that it waited.
func (s *snapshotState) setQueued(st *v1alpha2.EtcdSnapshotStatus, conditions condition.Writer, d backup.SnapshotDecision) {
	waits := d.Reason == reasons.AwaitingTurn
	if !waits && queuedFor(st, s.input.Now) > 0 {
		st.AcceptedAt = &metav1.Time{Time: s.input.Created.Truncate(time.Second)}
	}
	conditions.SetWhile(v1alpha2.ConditionQueued, waits, d.Reason, d.Message)
}

// RunningAgents returns the snapshots of a shard that a Job saves or verifies. Only the newest one of each cluster counts, so that one
// cluster cannot take all slots.
func RunningAgents(ctx context.Context, cached client.Reader, shard string) (slot.Work, error) {
	var jobs batchv1.JobList
	if err := cached.List(ctx, &jobs, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Jobs: %w", err)
	}
	work, newest := slot.Work{}, map[types.NamespacedName]types.NamespacedName{}
	for i := range jobs.Items {
		job := &jobs.Items[i]
		owner, began := metav1.GetControllerOfNoCopy(job), job.CreationTimestamp.Time
		deletes := task.Kind(job.Labels[v1alpha2.LabelSnapshotTask]) == task.Delete
		if owner == nil || deletes || attemptOf(job, began).State != backup.AttemptRunning {
			continue
		}
		key := types.NamespacedName{Namespace: job.Namespace, Name: owner.Name}
		if cluster, ok := worksInShard(ctx, cached, key, shard); ok && began.After(work[newest[cluster]]) {
			delete(work, newest[cluster])
			work[key] = began
			newest[cluster] = key
		}
	}
	return work, nil
}

// worksInShard returns the cluster of a snapshot, and false if the snapshot is blocked or belongs to another shard.
func worksInShard(ctx context.Context, cached client.Reader, key types.NamespacedName, shard string) (types.NamespacedName, bool) {
	s, c := &v1alpha2.EtcdSnapshot{}, &v1alpha2.EtcdCluster{}
	known := cached.Get(ctx, key, s) == nil && client.IgnoreNotFound(cached.Get(ctx, clusterKey(s), c)) == nil
	return clusterKey(s), known && !s.Status.HeldUp && kube.OwnerOf(c) == shard
}
