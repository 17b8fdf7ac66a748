package schedule

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

// Reconciler executes EtcdSnapshotSchedules, one write per reconcile.
type Reconciler struct {
	Client client.Client
	// APIReader reads from the API server, and not from the cache.
	APIReader client.Reader
	// Names is a cache with the metadata of all Secrets.
	Names    client.Reader
	Recorder events.EventRecorder
	Metrics  *metrics.Metrics
	Now      func() time.Time

	keys sync.Map // knownKeys for each schedule
	pvcs sync.Map // a pvcCheck for each schedule
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshots,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshotschedules,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshotschedules/status,verbs=get;patch
// +kubebuilder:rbac:groups="",resources=persistentvolumeclaims,verbs=get;create;patch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile takes the next step. It plans with the cache first. If a step is due, it plans again with the state from the API server,
// so that it never acts on outdated objects.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	now := r.Now()
	s, err := r.readState(ctx, r.Client, req.NamespacedName, now)
	if apierrors.IsNotFound(err) {
		r.Metrics.ForgetSchedule(req.NamespacedName)
		r.keys.Delete(req.NamespacedName)
		r.pvcs.Delete(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	d := backup.NextSchedule(s.plan)
	if d.Step != backup.ScheduleStep(backup.Nothing{}) || s.missesSnapshot() {
		if s, err = r.readState(ctx, r.APIReader, req.NamespacedName, now); err != nil {
			return reconcile.Result{}, client.IgnoreNotFound(err)
		}
		d = backup.NextSchedule(s.plan)
	}
	d, err = r.applyStep(ctx, s, d)
	if err == nil {
		err = r.updateStatus(ctx, s, d)
		r.recordOrigin(ctx, s)
	}
	return reconcile.Result{RequeueAfter: max(d.RequeueAfter, progress.CacheDelay)}, client.IgnoreNotFound(err)
}

// missesSnapshot reports whether status.active names a snapshot that was not found. Either it was deleted, or the cache is outdated.
func (s *scheduleState) missesSnapshot() bool {
	return slices.ContainsFunc(s.schedule.Status.Active, func(name string) bool { return s.snapshots[name] == nil })
}

// applyStep takes the step of d. It returns d, or another decision if Kubernetes has rejected the step. Steps that only change the
// status, such as skipping a run, need nothing here: updateStatus writes them.
func (r *Reconciler) applyStep(ctx context.Context, s *scheduleState, d backup.ScheduleDecision) (backup.ScheduleDecision, error) {
	var object client.Object
	var err error
	switch step := d.Step.(type) {
	case backup.Nothing, backup.SkipRun, backup.ResetRuns:
		return d, nil
	case backup.ProvidePVC:
		return r.createPVC(ctx, s, d)
	case backup.TakeSnapshot:
		return r.createSnapshot(ctx, s, d, step.Due)
	case backup.TakeFirstSnapshot:
		return r.createSnapshot(ctx, s, d, s.plan.Now.Truncate(time.Second))
	case backup.MarkForDeletion:
		object = s.snapshots[step.Snapshot]
		err = r.markForDeletion(ctx, s.snapshots[step.Snapshot])
	case backup.DeleteSnapshot:
		object = s.snapshots[step.Snapshot]
		err = r.deleteSnapshot(ctx, s.snapshots[step.Snapshot])
	case backup.RequestVerification:
		object = s.snapshots[step.Snapshot]
		err = r.requestVerification(ctx, s, s.snapshots[step.Snapshot])
	case backup.UpdateAccess:
		object = s.snapshots[step.Snapshot]
		err = r.updateAccess(ctx, s, s.snapshots[step.Snapshot])
	case backup.AddFinalizer, backup.RemoveFinalizer:
		object = s.schedule
		err = r.setFinalizer(ctx, s.schedule, step == backup.ScheduleStep(backup.AddFinalizer{}))
	}
	if kube.IsBlocked(err) { // no error, so that the status is still updated and reports the rejection
		s.plan.ChangeRefusal = fmt.Sprintf("%s cannot be changed or deleted: %s (rejected step: %s)", object.GetName(), err, d.Message)
		return backup.ScheduleDecision{Step: backup.Nothing{}, RequeueAfter: requeue.MaxDelay}, nil
	}
	if err != nil {
		return d, fmt.Errorf("%s (%s): %w", d.Message, object.GetName(), err)
	}
	log.FromContext(ctx).Info("step succeeded", "rule", d.Rule, "object", object.GetName(), "detail", d.Message)
	return d, nil
}
