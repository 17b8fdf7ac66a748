package schedule

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// startPruner creates the pruner Pod. If another schedule shares the archive, its retention may be longer. The pruner then keeps all
// segments since the oldest stored snapshot.
func (r *ArchiveReconciler) startPruner(ctx context.Context, s *archiveState, step backup.StartPruner) error {
	var all v1alpha2.EtcdSnapshotScheduleList
	if err := r.APIReader.List(ctx, &all, client.InNamespace(s.schedule.Namespace)); err != nil {
		return fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	var snapshots v1alpha2.EtcdSnapshotList
	if err := r.APIReader.List(ctx, &snapshots, client.InNamespace(s.schedule.Namespace)); err != nil {
		return fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	settings := task.ArchiveSettings{Erase: step.Erase, Timelines: s.knownTimelines(), Avoid: s.unreliableObjects()}
	for i := range snapshots.Items {
		o := &snapshots.Items[i]
		isUnreadable := slices.ContainsFunc(s.plan.Snapshots, func(p backup.ScheduledSnapshot) bool { return p.Name == o.Name && p.Unreadable })
		isManual := !intent.IsBaseSnapshot(o) // users can delete these at any time
		if (isUnreadable || isManual) && prerequisite.IsStoredAt(o, s.schedule.Spec.Destination) {
			settings.Avoid = append(settings.Avoid, storedName(o))
		}
	}
	if !slices.ContainsFunc(all.Items, s.sharesArchiveWith) { // without KeepSince, the oldest stored snapshot is the limit
		settings.KeepSince = step.KeepSince
	}
	pod := resource.Pruner(s.schedule, s.cluster, settings, r.Agent)
	resource.SetNotes(pod, resource.ArchiveNotes{Digest: step.For})
	return helperpod.Create(ctx, r.Client, pod)
}

// sharesArchiveWith reports whether another schedule archives the same cluster to the same prefix. It ignores the endpoint, because an
// object store can have several host names. A false match only keeps segments longer.
func (s *archiveState) sharesArchiveWith(other v1alpha2.EtcdSnapshotSchedule) bool {
	return other.Name != s.schedule.Name && other.Status.Continuous != nil && other.Spec.ClusterRef.Name == s.schedule.Spec.ClusterRef.Name &&
		task.URI(task.FolderOf(other.Spec.Destination)) == task.URI(task.FolderOf(s.schedule.Spec.Destination))
}

// knownTimelines returns the cluster IDs that the schedule has archived, or has snapshots of.
func (s *archiveState) knownTimelines() []string {
	ids := []string{s.archive.Recorded.Timeline}
	for _, o := range s.plan.Snapshots {
		ids = append(ids, o.ClusterID)
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" })
}
