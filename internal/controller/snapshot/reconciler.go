package snapshot

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

// Metrics keeps the metrics of snapshots. All methods are safe for concurrent use.
type Metrics interface {
	// CountAttempt counts an attempt to save that has ended. The result is Complete, or the reason of the failure.
	CountAttempt(cluster types.NamespacedName, result string)
	// SetLastSnapshot sets when the newest snapshot of a cluster was complete, and its size, revision and duration.
	SetLastSnapshot(cluster types.NamespacedName, at time.Time, bytes, revision int64, took time.Duration)
	// SetLastVerified sets when the newest verified snapshot was complete.
	SetLastVerified(cluster types.NamespacedName, at time.Time)
	// ForgetSnapshots deletes the metrics of a cluster's snapshots.
	ForgetSnapshots(cluster types.NamespacedName)
}

// Reconciler takes, verifies and deletes the snapshots that EtcdSnapshots describe, one step per reconcile.
type Reconciler struct {
	Client client.Client
	// APIReader reads from the API server. It also reads objects that the cache does not hold: Pods of the snapshot's Jobs, and Secrets and
	// PVCs of users.
	APIReader client.Reader
	Recorder  events.EventRecorder
	Metrics   Metrics
	Now       func() time.Time
	// Progress queries the agent (the process in a snapshot's Job) at this IP address for its progress.
	Progress func(ctx context.Context, ip string) (*v1alpha2.SnapshotProgress, error)

	OperatorImage, EtcdRepository string
	// EtcdImages take precedence over EtcdRepository.
	EtcdImages      etcdversion.Images
	PlatformUserIDs bool // leaves the user and group IDs of Pods to the platform
	// Proxy holds the environment variables, such as HTTPS_PROXY, with which agents reach the store.
	Proxy []corev1.EnvVar
	// Agents limits how many snapshots are saved or verified at once.
	Agents *slot.Limiter
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshots,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshots/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch
// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=get;list;watch;create;delete
// +kubebuilder:rbac:groups="",resources=pods;persistentvolumeclaims,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=pods,verbs=create
// +kubebuilder:rbac:groups="",resources=secrets;configmaps,verbs=get;list;watch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile takes the next step, if there is one.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	requeueAfter, err := r.reconcileOnce(ctx, req.NamespacedName)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	return reconcile.Result{RequeueAfter: requeueAfter}, nil
}

// reconcileOnce checks with the cache whether there is anything to do. If so, it decides again with the state from the API server, and
// takes that step. It returns the time until the next reconcile, 0 if none is needed.
func (r *Reconciler) reconcileOnce(ctx context.Context, key types.NamespacedName) (time.Duration, error) {
	s, err := r.readState(ctx, r.Client, key)
	if err != nil {
		return 0, err
	}
	d := r.decide(ctx, s)
	s.progress = r.readProgress(ctx, s)
	if _, noStep := d.Step.(backup.Nothing); noStep && s.alreadyRecorded(d) {
		return d.RequeueAfter, errors.Join(r.recordOrigin(ctx, s), r.updateStatus(ctx, s, d))
	}
	progress := s.progress
	if s, err = r.readState(ctx, r.APIReader, key); err != nil {
		return 0, err
	}
	s.progress = progress
	d, err = r.applyStep(ctx, s, r.decide(ctx, s))
	if err != nil || s.isReleased(d) {
		return d.RequeueAfter, err
	}
	if err := r.updateStatus(ctx, s, d); err != nil {
		return 0, err
	}
	r.recordListing(ctx, s, d)
	return d.RequeueAfter, nil
}

// isReleased reports whether the step removed the finalizer of an EtcdSnapshot that is being deleted, which is then gone.
func (s *snapshotState) isReleased(d backup.SnapshotDecision) bool {
	_, released := d.Step.(backup.RemoveSnapshotFinalizer)
	return released && s.input.Deleting
}

// readProgress queries a running agent for its progress. If the agent does not respond, the previous progress is kept.
func (r *Reconciler) readProgress(ctx context.Context, s *snapshotState) *v1alpha2.SnapshotProgress {
	if s.agentAddress == "" || r.Progress == nil {
		return nil
	}
	progress, err := r.Progress(ctx, s.agentAddress)
	if err != nil {
		log.FromContext(ctx).V(1).Info("cannot read the progress from the Pod that saves the snapshot", "error", err)
		return s.snapshot.Status.Progress
	}
	return progress
}

// applyStep takes a step. It returns d, or the decision to wait if the Job of an attempt could not be created.
func (r *Reconciler) applyStep(ctx context.Context, s *snapshotState, d backup.SnapshotDecision) (backup.SnapshotDecision, error) {
	var err error
	switch step := d.Step.(type) {
	case backup.Nothing:
		return d, nil
	case backup.AddSnapshotFinalizer:
		err = r.setFinalizer(ctx, s.snapshot, true)
	case backup.RemoveSnapshotFinalizer:
		if err = r.setFinalizer(ctx, s.snapshot, false); err == nil {
			r.recordDeletionEvent(s, d)
		}
	case backup.CancelDeletion:
		err = r.cancelDeletion(ctx, s.snapshot)
	case backup.DeleteJob:
		err = r.deleteJob(ctx, s, step.Job)
	case backup.RunAgent:
		d, err = r.runAgent(ctx, s, d, step)
		if _, runs := d.Step.(backup.RunAgent); !runs || err != nil {
			r.Agents.Release(client.ObjectKeyFromObject(s.snapshot))
		}
	}
	logger := log.FromContext(ctx).WithValues("rule", d.Rule, "step", fmt.Sprintf("%T%+v", d.Step, d.Step), "detail", d.Message)
	if err != nil {
		logger.Info("step failed", "error", err)
	} else {
		logger.Info("step succeeded")
	}
	return d, err
}
