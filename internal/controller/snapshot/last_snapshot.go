package snapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// LastSnapshotReconciler maintains status.lastSnapshot, status.backup and status.protectedObjects of the clusters, and the marks and
// metrics of their snapshots.
type LastSnapshotReconciler struct {
	Client client.Client
	// APIReader reads from the API server, and not from the cache.
	APIReader client.Reader
	Metrics   Metrics
}

// Reconcile finds the newest complete snapshot of a cluster and records it.
func (r *LastSnapshotReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	cluster := &v1alpha2.EtcdCluster{}
	if err := r.Client.Get(ctx, req.NamespacedName, cluster); err != nil {
		if apierrors.IsNotFound(err) {
			r.Metrics.ForgetSnapshots(req.NamespacedName)
		}
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	var all v1alpha2.EtcdSnapshotList
	if err := r.Client.List(ctx, &all, client.InNamespace(req.Namespace), kube.ByClusterRef(req.Name)); err != nil {
		return reconcile.Result{}, fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	marks, err := r.readMarks(ctx, cluster, all.Items)
	if err != nil {
		return reconcile.Result{}, err
	}
	unrecorded := r.markSnapshots(ctx, cluster, marks, all.Items)
	last, verified := newestSnapshots(cluster, all.Items)
	r.updateMetrics(cluster, last, verified)
	var schedules v1alpha2.EtcdSnapshotScheduleList
	if err := r.Client.List(ctx, &schedules, client.InNamespace(req.Namespace), kube.ByClusterRef(req.Name)); err != nil {
		return reconcile.Result{}, fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	own := slices.DeleteFunc(schedules.Items, func(s v1alpha2.EtcdSnapshotSchedule) bool { return s.Spec.ClusterRef.Name != req.Name })
	err = r.updateCluster(ctx, cluster, func(c *v1alpha2.EtcdCluster) {
		c.Status.LastSnapshot = lastSnapshot(last)
		c.Status.Backup = inventory.BackupOf(c, all.Items, own)
		c.Status.ProtectedObjects = protectedObjects(cluster, all.Items, own)
	})
	return reconcile.Result{}, errors.Join(unrecorded, client.IgnoreNotFound(err))
}

func (r *LastSnapshotReconciler) readMarks(
	ctx context.Context, c *v1alpha2.EtcdCluster, all []v1alpha2.EtcdSnapshot,
) (inventory.Marks, error) {
	if len(all) == 0 {
		return inventory.Marks{}, nil
	}
	return prerequisite.ReadMarks(ctx, r.Client, c)
}

// markSnapshots records on each snapshot what is known about the member that it was taken from. all gets the marks even if a write fails.
func (r *LastSnapshotReconciler) markSnapshots(
	ctx context.Context, c *v1alpha2.EtcdCluster, marks inventory.Marks, all []v1alpha2.EtcdSnapshot,
) (failed error) {
	for i := range all {
		s := &all[i]
		if mark := marks.OfSnapshot(c, s); mark != inventory.RecordedMark(s) {
			before := s.DeepCopy()
			storage.SetDataRecord(s, inventory.RecordOf(mark))
			if err := kube.Patch(ctx, r.Client, before, s); client.IgnoreNotFound(err) != nil {
				failed = errors.Join(failed, fmt.Errorf("annotate EtcdSnapshot %s: %w", s.Name, err))
			}
		}
	}
	return failed
}

// newestSnapshots returns the newest complete snapshot of a cluster, and the newest verified one; nil if there is none.
func newestSnapshots(c *v1alpha2.EtcdCluster, all []v1alpha2.EtcdSnapshot) (last, verified *v1alpha2.EtcdSnapshot) {
	for i := range all {
		s := &all[i]
		if !inventory.IsBackupOf(c, s) {
			continue
		}
		if isNewer(s, last) {
			last = s
		}
		if isVerified(s) && isNewer(s, verified) {
			verified = s
		}
	}
	return last, verified
}

// isNewer compares revisions, which do not depend on clocks. For equal revisions, the time of completion decides, and then the name.
func isNewer(s, than *v1alpha2.EtcdSnapshot) bool {
	if than == nil {
		return true
	}
	if s.Status.Artifact.Revision != than.Status.Artifact.Revision {
		return s.Status.Artifact.Revision > than.Status.Artifact.Revision
	}
	if at, then := s.Status.CompletedAt, than.Status.CompletedAt; !at.Equal(then) {
		return then.Before(at)
	}
	return s.Name > than.Name
}

func isVerified(s *v1alpha2.EtcdSnapshot) bool {
	return meta.IsStatusConditionTrue(s.Status.Conditions, v1alpha2.ConditionVerified)
}

func lastSnapshot(s *v1alpha2.EtcdSnapshot) *v1alpha2.LastSnapshot {
	if s == nil {
		return nil
	}
	return &v1alpha2.LastSnapshot{
		Name: s.Name, CompletedAt: *s.Status.CompletedAt, Revision: s.Status.Artifact.Revision, SizeBytes: s.Status.Artifact.SizeBytes,
		Verified: isVerified(s),
	}
}

func (r *LastSnapshotReconciler) updateMetrics(c *v1alpha2.EtcdCluster, last, verified *v1alpha2.EtcdSnapshot) {
	key := client.ObjectKeyFromObject(c)
	if last == nil {
		r.Metrics.ForgetSnapshots(key)
		return
	}
	var took time.Duration
	if last.Status.Artifact.Duration != nil {
		took = last.Status.Artifact.Duration.Duration
	}
	r.Metrics.SetLastSnapshot(key, last.Status.CompletedAt.Time, last.Status.Artifact.SizeBytes, last.Status.Artifact.Revision, took)
	var at time.Time
	if verified != nil {
		at = verified.Status.CompletedAt.Time
	}
	r.Metrics.SetLastVerified(key, at)
}

// updateCluster writes only some fields of the status. Other controllers write the rest, so it reads the object again after a conflict.
func (r *LastSnapshotReconciler) updateCluster(ctx context.Context, seen *v1alpha2.EtcdCluster, change func(*v1alpha2.EtcdCluster)) error {
	changed := *seen // the change replaces fields, and edits nothing that they point to
	change(&changed)
	if equality.Semantic.DeepEqual(&seen.Status, &changed.Status) {
		return nil
	}
	return kube.ChangeStatus(ctx, r.Client, r.APIReader, seen, change)
}
