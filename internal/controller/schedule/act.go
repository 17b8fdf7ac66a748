package schedule

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// createSnapshot creates the EtcdSnapshot of a run, or a first one. Its name contains the due time, so one run cannot get two
// snapshots. It returns d, or another decision if the name is taken or Kubernetes rejects the EtcdSnapshot.
func (r *Reconciler) createSnapshot(
	ctx context.Context, s *scheduleState, d backup.ScheduleDecision, due time.Time,
) (backup.ScheduleDecision, error) {
	r.enlargePVC(ctx, s)
	snapshot := buildSnapshot(s.schedule, due)
	_, isFirst := d.Step.(backup.TakeFirstSnapshot)
	if isFirst {
		snapshot.Annotations[v1alpha2.AnnotationFirstSnapshot] = "true"
	}
	if s.hasDefaultRetention {
		snapshot.Annotations[v1alpha2.AnnotationDefaultRetention] = "true"
	}
	err := r.Client.Create(ctx, snapshot)
	switch {
	case apierrors.IsAlreadyExists(err) && isFirst: // a later second has another name
		return backup.ScheduleDecision{Step: backup.Nothing{}, RequeueAfter: progress.RetryDelay}, nil
	case apierrors.IsAlreadyExists(err):
		d.Step = backup.SkipRun{Due: due}
		d.Missed++
		d.Reason = v1alpha2.ReasonNameTaken
		d.Message = fmt.Sprintf("EtcdSnapshot %s already exists, so this run of the schedule takes no snapshot", snapshot.Name)
		return d, nil
	case kube.IsBlocked(err):
		s.plan.CreateRefusal = fmt.Sprintf("EtcdSnapshot %s cannot be created: %s", snapshot.Name, err)
		return r.applyStep(ctx, s, backup.NextSchedule(s.plan)) // retention may delete a snapshot and so free up the ResourceQuota
	case err != nil:
		return d, fmt.Errorf("create EtcdSnapshot %s: %w", snapshot.Name, err)
	}
	s.plan.Snapshots = append(s.plan.Snapshots, backup.ScheduledSnapshot{Name: snapshot.Name, Due: due, Created: s.plan.Now, First: isFirst})
	log.FromContext(ctx).Info("created EtcdSnapshot", "snapshot", snapshot.Name)
	return d, nil
}

func buildSnapshot(schedule *v1alpha2.EtcdSnapshotSchedule, due time.Time) *v1alpha2.EtcdSnapshot {
	spec := schedule.Spec.DeepCopy()
	destination, _ := task.DestinationOf(schedule)
	annotations := map[string]string{v1alpha2.AnnotationScheduledAt: due.UTC().Format(time.RFC3339)}
	if spec.Continuous != nil {
		annotations[v1alpha2.AnnotationArchiveBase] = "true"
	}
	return &v1alpha2.EtcdSnapshot{
		Namespace:   schedule.Namespace,
		Name:        schedule.Name + "-" + due.UTC().Format("20060102-150405"),
		Labels:      map[string]string{v1alpha2.LabelSchedule: schedule.Name},
		Annotations: annotations,
		Spec: v1alpha2.EtcdSnapshotSpec{
			ClusterRef:            spec.ClusterRef,
			Destination:           *destination.DeepCopy(),
			Compression:           spec.Compression,
			DeletionPolicy:        v1alpha2.SnapshotRetain, // markForDeletion changes it before retention deletes the snapshot
			ActiveDeadlineSeconds: spec.ActiveDeadlineSeconds,
			Resources:             spec.Resources,
		},
	}
}

// markForDeletion sets deletionPolicy to Delete and adds the finalizer in one write. Otherwise the EtcdSnapshot could be gone
// before its controller sees that it has to delete the data. The annotation records the time of this mark: if the EtcdSnapshot is
// not deleted soon afterwards, the snapshot controller sets deletionPolicy back to Retain.
func (r *Reconciler) markForDeletion(ctx context.Context, snapshot *v1alpha2.EtcdSnapshot) error {
	return r.patch(ctx, snapshot, func() {
		if snapshot.Spec.DeletionPolicy != v1alpha2.SnapshotDelete { // a user's own Delete gets no annotation, so it is never reverted
			metav1.SetMetaDataAnnotation(&snapshot.ObjectMeta, v1alpha2.AnnotationCondemnedAt, r.Now().UTC().Format(time.RFC3339))
		}
		snapshot.Spec.DeletionPolicy = v1alpha2.SnapshotDelete
		if snapshot.DeletionTimestamp.IsZero() {
			controllerutil.AddFinalizer(snapshot, v1alpha2.FinalizerSnapshot)
		}
	})
}

// deleteSnapshot deletes an EtcdSnapshot, unless it has changed since it was read.
func (r *Reconciler) deleteSnapshot(ctx context.Context, snapshot *v1alpha2.EtcdSnapshot) error {
	seen := client.Preconditions{UID: new(snapshot.UID), ResourceVersion: new(snapshot.ResourceVersion)}
	return client.IgnoreNotFound(r.Client.Delete(ctx, snapshot, seen))
}

// requestVerification sets the annotation that makes the snapshot controller verify the snapshot.
func (r *Reconciler) requestVerification(ctx context.Context, s *scheduleState, snapshot *v1alpha2.EtcdSnapshot) error {
	return r.patch(ctx, snapshot, func() {
		metav1.SetMetaDataAnnotation(&snapshot.ObjectMeta, v1alpha2.AnnotationVerify, s.plan.Now.UTC().Format(time.RFC3339))
	})
}

func (r *Reconciler) updateAccess(ctx context.Context, s *scheduleState, snapshot *v1alpha2.EtcdSnapshot) error {
	return r.patch(ctx, snapshot, func() { snapshot.Spec.Destination = s.desiredDestination(snapshot) })
}

// setFinalizer adds the finalizer of a schedule if present is true, and otherwise removes it.
func (r *Reconciler) setFinalizer(ctx context.Context, schedule *v1alpha2.EtcdSnapshotSchedule, present bool) error {
	return r.patch(ctx, schedule, func() {
		if present {
			controllerutil.AddFinalizer(schedule, v1alpha2.FinalizerSchedule)
		} else {
			controllerutil.RemoveFinalizer(schedule, v1alpha2.FinalizerSchedule)
		}
	})
}

// patch changes an object, unless it has changed since it was read.
func (r *Reconciler) patch(ctx context.Context, o client.Object, change func()) error {
	before, _ := o.DeepCopyObject().(client.Object)
	change()
	return kube.Patch(ctx, r.Client, before, o)
}
