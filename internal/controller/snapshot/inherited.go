package snapshot

import (
	"context"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readInheritedJob finds the Job with which version 0.5 of the operator began to take the snapshot. The cache does not hold that Job.
// It is still found in time, because the controller reads the state again from the API server before each step.
func (r *Reconciler) readInheritedJob(ctx context.Context, from client.Reader, s *snapshotState) error {
	if s.input.Record.IsFinished() || s.input.Record.Attempts > 0 {
		return nil
	}
	job := &batchv1.Job{}
	key := types.NamespacedName{Namespace: s.snapshot.Namespace, Name: resource.InheritedAgentJobName(s.snapshot.Name)}
	if err := from.Get(ctx, key, job); err != nil {
		if client.IgnoreNotFound(err) == nil {
			return nil
		}
		return fmt.Errorf("get Job %s: %w", key.Name, err)
	}
	if !identity.ControlledBy(job, s.snapshot.UID) {
		return nil
	}
	pod, err := r.podOf(ctx, job)
	if err != nil {
		return err
	}
	t := attemptOf(job, r.Now())
	t.Outdated = pod == nil || pod.Status.Phase != corev1.PodRunning // the operator waits only for a Job whose Pod runs
	s.jobs[job.Name] = job
	s.input.Inherited = []backup.Attempt{t}
	return nil
}

// inheritedEnd returns when version 0.5 of the operator recorded a snapshot as Complete or Failed. That version sets no completedAt,
// so the transition time of the condition Ready is used, or else the creation time.
func inheritedEnd(s *v1alpha2.EtcdSnapshot) *metav1.Time {
	if ready := readyCondition(s); !ready.LastTransitionTime.IsZero() {
		return &ready.LastTransitionTime
	}
	return s.CreationTimestamp.DeepCopy()
}
