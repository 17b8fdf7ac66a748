package schedule

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// createClaim creates the PersistentVolumeClaim for the snapshots of a schedule without a destination. The claim has no owner, so the
// snapshots outlive the schedule and the cluster. If Kubernetes rejects the claim, createClaim plans again and returns the new
// decision instead of d.
func (r *Reconciler) createClaim(ctx context.Context, s *scheduleState, d backup.ScheduleDecision) (backup.ScheduleDecision, error) {
	size, _ := s.plan.ClaimSize(databaseSize(s.cluster))
	requests := corev1.ResourceList{corev1.ResourceStorage: *resource.NewQuantity(size, resource.BinarySI)}
	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.schedule.Namespace, Name: claimName(s.schedule), Labels: map[string]string{v1alpha2.LabelSchedule: s.schedule.Name},
		},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: s.cluster.Spec.Storage.StorageClassName,
			Resources: corev1.VolumeResourceRequirements{Requests: requests},
		},
	}
	err := r.Client.Create(ctx, claim)
	switch {
	case kube.IsBlocked(err):
		s.plan.Refused = fmt.Sprintf("PersistentVolumeClaim %s cannot be created: %s", claim.Name, err)
		return r.applyStep(ctx, s, backup.NextSchedule(s.plan))
	case err != nil && !apierrors.IsAlreadyExists(err):
		return d, fmt.Errorf("create PersistentVolumeClaim %s: %w", claim.Name, err)
	}
	s.plan.Obstacle, s.plan.LacksClaim = backup.Obstacle{}, false
	return d, nil
}

// enlargeClaim enlarges the claim that createClaim created if the snapshots to keep would no longer fit. A failure is only logged: a
// snapshot that finds no space reports that itself.
func (r *Reconciler) enlargeClaim(ctx context.Context, s *scheduleState) {
	if _, operatorProvides := task.DestinationOf(s.schedule); !operatorProvides || s.cluster == nil {
		return
	}
	claim := &corev1.PersistentVolumeClaim{}
	err := r.APIReader.Get(ctx, client.ObjectKey{Namespace: s.schedule.Namespace, Name: claimName(s.schedule)}, claim)
	size, enough := s.plan.ClaimSize(databaseSize(s.cluster)) // a claim that requests less than enough is enlarged to size
	if err == nil && claim.Spec.Resources.Requests.Storage().Value() < enough {
		larger := claim.DeepCopy()
		larger.Spec.Resources.Requests[corev1.ResourceStorage] = *resource.NewQuantity(size, resource.BinarySI)
		err = r.Client.Patch(ctx, larger, client.MergeFrom(claim))
	}
	if err != nil {
		log.FromContext(ctx).Info("cannot enlarge the PersistentVolumeClaim for snapshots, taking the snapshot anyway",
			"claim", claimName(s.schedule), "error", err)
	}
}

// claimInterval is the time between two looks at a claim that seems to be well.
const claimInterval = 10 * time.Minute

// seenClaim is what the last look at the claim of a schedule has shown.
type seenClaim struct {
	at, created time.Time
	isMissing   bool
}

// lookAtClaim finds out between two snapshots that their claim is gone, or is another one by now.
func (r *Reconciler) lookAtClaim(ctx context.Context, s *scheduleState, isUrgent bool) seenClaim {
	key := client.ObjectKeyFromObject(s.schedule)
	stored, _ := r.claims.Load(key)
	if last, _ := stored.(seenClaim); !isUrgent && !last.isMissing && s.plan.Now.Sub(last.at).Abs() < claimInterval {
		return last
	}
	claim := &corev1.PersistentVolumeClaim{}
	err := r.APIReader.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: claimName(s.schedule)}, claim)
	seen := seenClaim{at: s.plan.Now, created: claim.CreationTimestamp.Time}
	seen.isMissing = apierrors.IsNotFound(err) || claim.DeletionTimestamp != nil || claim.Status.Phase == corev1.ClaimLost
	r.claims.Store(key, seen)
	return seen
}

func claimName(schedule *v1alpha2.EtcdSnapshotSchedule) string {
	at, _ := task.DestinationOf(schedule)
	return at.PVC.ClaimName
}

func databaseSize(cluster *v1alpha2.EtcdCluster) int64 {
	if cluster.Status.DBSize == nil {
		return 0
	}
	return cluster.Status.DBSize.Value()
}
