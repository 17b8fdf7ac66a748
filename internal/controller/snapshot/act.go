package snapshot

import (
	"context"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const deleteTimeout = 10 * time.Minute // for one attempt

// setFinalizer adds or removes the finalizer of an EtcdSnapshot.
func (r *Reconciler) setFinalizer(ctx context.Context, s *v1alpha2.EtcdSnapshot, present bool) error {
	before := s.DeepCopy()
	change := controllerutil.RemoveFinalizer
	if present {
		change = controllerutil.AddFinalizer
	}
	change(s, v1alpha2.FinalizerSnapshot)
	if err := kube.Patch(ctx, r.Client, before, s); err != nil {
		return fmt.Errorf("add or remove the finalizer of the EtcdSnapshot: %w", err)
	}
	return nil
}

// cancelDeletion sets deletionPolicy back to Retain after a schedule has marked the snapshot for deletion but has not deleted it.
func (r *Reconciler) cancelDeletion(ctx context.Context, s *v1alpha2.EtcdSnapshot) error {
	before := s.DeepCopy()
	s.Spec.DeletionPolicy = v1alpha2.SnapshotRetain
	delete(s.Annotations, v1alpha2.AnnotationCondemnedAt)
	if err := kube.Patch(ctx, r.Client, before, s); err != nil {
		return fmt.Errorf("set deletionPolicy back to Retain: %w", err)
	}
	return nil
}

// deleteJob deletes a Job. The Job stays until its Pods have ended, so that they cannot disturb the next attempt.
func (r *Reconciler) deleteJob(ctx context.Context, s *snapshotState, name string) error {
	job := s.jobs[name]
	if job == nil {
		return nil
	}
	return helperpod.Delete(ctx, r.Client, job, client.PropagationPolicy(metav1.DeletePropagationForeground))
}

// runAgent creates the Job of an attempt. The agent is the process in that Job that saves, verifies or deletes the snapshot.
func (r *Reconciler) runAgent(
	ctx context.Context, s *snapshotState, d backup.SnapshotDecision, step backup.RunAgent,
) (backup.SnapshotDecision, error) {
	job, err := r.buildJob(s, step)
	if err != nil {
		return d, err
	}
	err = helperpod.Create(ctx, r.Client, job)
	switch {
	case !helperpod.IsBlocked(err):
		return d, err
	case apierrors.IsAlreadyExists(err):
		return r.awaitExistingJob(ctx, s, d, job)
	case kube.IsNamespaceTerminating(err):
		return s.waitInstead("", ""), nil
	}
	return s.waitInstead(v1alpha2.ReasonJobRefused, fmt.Sprintf("Job %s cannot be created: %s", job.Name, kube.Message(err))), nil
}

func (r *Reconciler) buildJob(s *snapshotState, step backup.RunAgent) (*batchv1.Job, error) {
	in := s.agentIntent(task.Kind(step.Kind))
	in.Number = step.Number
	in.Request = step.Request
	in.OperatorImage = r.OperatorImage
	in.EtcdRepository = r.EtcdRepository
	in.EtcdImages = intent.ImagesFor(intent.ClusterImages(r.EtcdImages, s.prerequisites.cluster), in.Customization)
	in.EtcdVersion = in.EtcdImages.Closest(in.EtcdVersion)
	in.PlatformUserIDs = r.PlatformUserIDs
	in.Proxy = r.Proxy
	job, err := resource.AgentJob(s.snapshot, in)
	if err != nil {
		return nil, fmt.Errorf("build the Job for attempt %d of EtcdSnapshot %s: %w", step.Number, s.snapshot.Name, err)
	}
	return job, nil
}

// awaitExistingJob decides to wait because a Job of this name already exists. If this EtcdSnapshot owns the Job, a later reconcile finds
// it: it was created before a crash, or the cache is outdated. Otherwise the status reports that the name is taken.
func (r *Reconciler) awaitExistingJob(
	ctx context.Context, s *snapshotState, d backup.SnapshotDecision, job *batchv1.Job,
) (backup.SnapshotDecision, error) {
	existing := &batchv1.Job{}
	if err := r.APIReader.Get(ctx, client.ObjectKeyFromObject(job), existing); err != nil {
		return d, fmt.Errorf("get Job %s: %w", job.Name, err)
	}
	if identity.ControlledBy(existing, s.snapshot.UID) {
		return s.waitInstead("", ""), nil
	}
	return s.waitInstead(v1alpha2.ReasonNameTaken, fmt.Sprintf("Job %s exists, but does not belong to this EtcdSnapshot: "+
		"delete the Job, or use another name for the snapshot", job.Name)), nil
}

// readNamespaceDeletion sets NamespaceTerminating if a dry run of the next Job shows that the namespace is being deleted. No Job can be
// created in such a namespace, and the Secrets that a Job needs may be gone.
func (r *Reconciler) readNamespaceDeletion(ctx context.Context, s *snapshotState, last *backup.Attempt) error {
	next := backup.RunAgent{Kind: backup.DeleteAgent, Number: 1}
	if last != nil {
		next.Number = last.Number + 1
	}
	job, err := r.buildJob(s, next)
	if err != nil {
		return err
	}
	err = r.Client.Create(ctx, job, client.DryRunAll)
	s.input.NamespaceTerminating = apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
	return nil
}

// waitInstead returns the decision to wait, in place of a step that could not be taken. It counts no new attempt. With an empty
// reason, the conditions stay as they are.
func (s *snapshotState) waitInstead(reason, message string) backup.SnapshotDecision {
	d := backup.SnapshotDecision{
		Step: backup.Nothing{}, Record: s.input.Record, Status: progress.Waiting, Reason: reason, Message: message,
		RequeueAfter: backup.ObstacleRequeue,
	}
	if d.Record.Phase == "" {
		d.Record.Phase = backup.SnapshotPending
	}
	if d.Record.IsFinished() && !s.input.Deleting { // a verification waits, and the snapshot stays complete
		d.Verifying = backup.Verifying{Waits: message != "", Message: message}
		d.Reason = ""
		d.Message = ""
	}
	return d
}
