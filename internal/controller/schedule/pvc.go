package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// createPVC creates the PersistentVolumeClaim for the snapshots of a schedule without a destination. The PVC has no owner, so the
// snapshots outlive the schedule and the cluster. If Kubernetes rejects the PVC, createPVC plans again and returns the new
// decision instead of d.
func (r *Reconciler) createPVC(ctx context.Context, s *scheduleState, d backup.ScheduleDecision) (backup.ScheduleDecision, error) {
	size, _ := s.plan.PVCSize(databaseSize(s.cluster), 0)
	requests := corev1.ResourceList{corev1.ResourceStorage: *resource.NewQuantity(size, resource.BinarySI)}
	pvc := &corev1.PersistentVolumeClaim{
		Namespace: s.schedule.Namespace, Name: pvcName(s.schedule), Labels: map[string]string{v1alpha2.LabelSchedule: s.schedule.Name},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: s.cluster.Spec.Storage.StorageClassName,
			Resources: corev1.VolumeResourceRequirements{Requests: requests},
		},
	}
	err := r.Client.Create(ctx, pvc)
	switch {
	case kube.IsBlocked(err):
		s.plan.CreateRefusal = fmt.Sprintf("PersistentVolumeClaim %s cannot be created: %s", pvc.Name, err)
		return r.applyStep(ctx, s, backup.NextSchedule(s.plan))
	case err != nil && !apierrors.IsAlreadyExists(err):
		return d, fmt.Errorf("create PersistentVolumeClaim %s: %w", pvc.Name, err)
	}
	s.plan.Obstacle = backup.Obstacle{}
	s.plan.LacksPVC = false
	return d, nil
}

// enlargePVC enlarges the PVC that createPVC created if the snapshots would no longer fit. A failure is only logged: a snapshot that
// finds no space reports that itself.
func (r *Reconciler) enlargePVC(ctx context.Context, s *scheduleState) {
	if _, operatorProvides := task.DestinationOf(s.schedule); !operatorProvides || s.cluster == nil {
		return
	}
	key, pvc := client.ObjectKey{Namespace: s.schedule.Namespace, Name: pvcName(s.schedule)}, &corev1.PersistentVolumeClaim{}
	stored, err := r.storedBytes(ctx, key)
	err = errors.Join(err, r.APIReader.Get(ctx, key, pvc))
	size, minimum := s.plan.PVCSize(databaseSize(s.cluster), stored)
	if err == nil && pvc.Spec.Resources.Requests.Storage().Value() < minimum {
		larger := pvc.DeepCopy()
		larger.Spec.Resources.Requests[corev1.ResourceStorage] = *resource.NewQuantity(size, resource.BinarySI)
		err = r.Client.Patch(ctx, larger, client.MergeFrom(pvc))
	}
	if err != nil {
		log.FromContext(ctx).Info("cannot enlarge the PersistentVolumeClaim for snapshots, taking the snapshot anyway",
			"pvc", pvcName(s.schedule), "error", err)
	}
}

// storedBytes returns the size of all snapshots on a PVC, including manual ones and those that users have taken out of the retention.
func (r *Reconciler) storedBytes(ctx context.Context, pvc client.ObjectKey) (sum int64, err error) {
	var all v1alpha2.EtcdSnapshotList
	if err := r.Client.List(ctx, &all, client.InNamespace(pvc.Namespace)); err != nil {
		return 0, fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	for i := range all.Items {
		at, artifact := all.Items[i].Spec.Destination.PVC, all.Items[i].Status.Artifact
		if at != nil && at.ClaimName == pvc.Name && artifact != nil {
			sum += cmp.Or(artifact.StoredBytes, artifact.SizeBytes)
		}
	}
	return sum, nil
}

// pvcInterval is how often a healthy snapshot PVC is checked.
const pvcInterval = 10 * time.Minute

// pvcCheck is the cached result of checkPVC.
type pvcCheck struct {
	at, created time.Time
	isMissing   bool
}

// checkPVC detects, between snapshots, that the snapshot PVC was deleted or recreated. The result is cached; bypassCache forces a new read.
func (r *Reconciler) checkPVC(ctx context.Context, s *scheduleState, bypassCache bool) pvcCheck {
	key := client.ObjectKeyFromObject(s.schedule)
	stored, _ := r.pvcs.Load(key)
	if last, _ := stored.(pvcCheck); !bypassCache && !last.isMissing && s.plan.Now.Sub(last.at).Abs() < pvcInterval {
		return last
	}
	pvc := &corev1.PersistentVolumeClaim{}
	err := r.APIReader.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: pvcName(s.schedule)}, pvc)
	seen := pvcCheck{at: s.plan.Now, created: pvc.CreationTimestamp.Time}
	seen.isMissing = apierrors.IsNotFound(err) || pvc.DeletionTimestamp != nil || pvc.Status.Phase == corev1.ClaimLost
	r.pvcs.Store(key, seen)
	return seen
}

func pvcName(schedule *v1alpha2.EtcdSnapshotSchedule) string {
	at, _ := task.DestinationOf(schedule)
	return at.PVC.ClaimName
}

func databaseSize(cluster *v1alpha2.EtcdCluster) int64 {
	if cluster.Status.DBSize == nil {
		return 0
	}
	return cluster.Status.DBSize.Value()
}
