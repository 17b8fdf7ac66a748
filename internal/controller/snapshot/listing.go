package snapshot

import (
	"context"
	"fmt"
	"path"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// recordListing compares the cluster's other snapshots in the same prefix with the listing of a finished attempt. Errors are only logged:
// they must not delay the attempt's own result, and the next attempt lists again.
func (r *Reconciler) recordListing(ctx context.Context, s *snapshotState, d backup.SnapshotDecision) {
	if s.listing == nil || d.DecidingAttempt == nil || s.jobs[d.DecidingAttempt.Job] == nil {
		return
	}
	began := s.jobs[d.DecidingAttempt.Job].CreationTimestamp
	var all v1alpha2.EtcdSnapshotList
	if err := r.Client.List(ctx, &all, client.InNamespace(s.snapshot.Namespace),
		kube.ByClusterRef(s.snapshot.Spec.ClusterRef.Name)); err != nil {
		log.FromContext(ctx).Info("cannot compare the EtcdSnapshots with the store", "error", err)
	}
	for i := range all.Items {
		other := &all.Items[i]
		wasStored := other.Status.Phase == v1alpha2.SnapshotComplete && other.Status.CompletedAt.Before(&began)
		isBeside := other.UID != s.snapshot.UID && task.SameLocation(other.Spec.Destination, s.snapshot.Spec.Destination)
		if !wasStored || !isBeside || !other.DeletionTimestamp.IsZero() {
			continue
		}
		if err := r.recordPresence(ctx, other, s.listing.Of(path.Base(task.KeyOf(task.LocationOf(other))))); err != nil {
			log.FromContext(ctx).Info("cannot record what the store has", "snapshot", other.Name, "error", err)
		}
	}
}

func (r *Reconciler) recordPresence(ctx context.Context, before *v1alpha2.EtcdSnapshot, presence task.Presence) error {
	reason := map[task.Presence]string{task.Missing: reasons.SnapshotMissing, task.Cold: reasons.SnapshotCold}[presence]
	was := inventory.Unavailable(before).Reason
	provesNothing := presence == task.NotCovered || (presence == task.Warm && was == reasons.StoreAccessDenied)
	if provesNothing || reason == was {
		return nil
	}
	after := before.DeepCopy()
	setUnavailable(condition.NewWriter(&after.Status.Conditions, after.Generation, r.Now()), after, reason)
	if err := kube.PatchStatus(ctx, r.Client, before, after); err != nil {
		return client.IgnoreNotFound(err)
	}
	if reason != "" {
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, reason, "List", "%s", inventory.Unavailable(after).Message)
	}
	return nil
}

// unavailableTexts follow the URI of a snapshot.
var unavailableTexts = map[string]string{
	reasons.SnapshotMissing:   "is no longer in the store. It was deleted, or has expired. If you put it back",
	reasons.SnapshotCold:      "is in a cold storage class. Restore it there (aws s3api restore-object, az storage blob set-tier). Then",
	reasons.StoreAccessDenied: "may not be read. Correct the credentials, their permissions or the KMS key. Then",
}

// setUnavailable removes the condition if the reason is empty, and leaves it alone if the reason says nothing about the stored object.
func setUnavailable(conditions condition.Writer, s *v1alpha2.EtcdSnapshot, reason string) {
	if text, isKnown := unavailableTexts[reason]; isKnown || reason == "" {
		conditions.Remove(v1alpha2.ConditionUnavailable) // another reason starts another period
		conditions.SetWhile(v1alpha2.ConditionUnavailable, isKnown, reason,
			fmt.Sprintf("%s %s, run: kubectl etcd -n %s snapshot verify %s", task.URI(task.LocationOf(s)), text, s.Namespace, s.Name))
	}
}
