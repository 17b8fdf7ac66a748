package schedule

import (
	"context"
	"fmt"
	"regexp"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
)

// ArchiveReconciler runs the continuous backup of schedules, one write per reconcile. It writes status.continuous and the condition
// Archiving.
type ArchiveReconciler struct {
	*Reconciler
	// ObserveArchivers returns the last known state of a schedule's archivers, without blocking: see Monitor.
	ObserveArchivers func(types.NamespacedName, []Target) map[string]Observation
	// Agent has the image, the proxy and the choice of user IDs for all Pods.
	Agent resource.AgentIntent

	stores sync.Map // a checkedStore for each schedule
}

// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch;create;patch;delete

// Reconcile takes the next step, which it plans again with the state from the API server. Without a step, it updates the status.
func (r *ArchiveReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, err := r.readArchive(ctx, r.Client, req.NamespacedName)
	if s != nil && backup.NextArchive(s.archive).IsStep() {
		s, err = r.readArchive(ctx, r.APIReader, req.NamespacedName)
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	if s == nil {
		r.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	d, err := r.advance(ctx, s)
	if err == nil && !d.IsStep() {
		err = r.publish(ctx, s)
	}
	return reconcile.Result{RequeueAfter: max(d.RequeueAfter, progress.CacheDelay)}, client.IgnoreNotFound(err)
}

func (r *ArchiveReconciler) forget(key types.NamespacedName) {
	r.ObserveArchivers(key, nil) // without targets, the polling stops
	if _, known := r.stores.LoadAndDelete(key); known {
		r.Metrics.ForgetArchive(key)
	}
}

// advance takes the first step that Kubernetes accepts.
func (r *ArchiveReconciler) advance(ctx context.Context, s *archiveState) (backup.ArchiveDecision, error) {
	if !s.archive.HasArchive && s.archive.Continuous { // write the status first: it tells later reconciles to look for Pods
		return backup.ArchiveDecision{Step: backup.Nothing{}}, nil
	}
	d := backup.NextArchive(s.archive)
	switch err := r.write(ctx, s, d.Step); {
	case helperpod.IsBlocked(err):
		s.archive.RefusedSteps[d.Step] = generatedName.ReplaceAllString(kube.Message(err), "-archiver")
		s.archive.NamespaceTerminating = s.archive.NamespaceTerminating || kube.IsNamespaceTerminating(err)
		return r.advance(ctx, s) // NextArchive skips the refused steps
	case err != nil:
		return d, fmt.Errorf("%s: %w", d.Message, err)
	}
	if d.Message != "" {
		log.FromContext(ctx).Info("step succeeded", "step", fmt.Sprintf("%T", d.Step), "detail", d.Message)
	}
	if d.Reason != "" {
		r.Recorder.Eventf(s.schedule, nil, corev1.EventTypeNormal, d.Reason, "Archive", "%s", d.Message)
	}
	return d, nil
}

// generatedName matches the random suffix of a Pod name in a rejection. It would change the status in every reconcile.
var generatedName = regexp.MustCompile(`-archiver-[a-z0-9]{5}\b`)

func (r *ArchiveReconciler) write(ctx context.Context, s *archiveState, step backup.ArchiveStep) error {
	switch step := step.(type) {
	case backup.Nothing:
	case backup.StartArchiver:
		pod := s.desired.DeepCopy()
		s.writeOrders(pod, step.Orders)
		return helperpod.Create(ctx, r.Client, pod)
	case backup.GiveOrders:
		pod := s.pods[step.Pod]
		return r.patch(ctx, pod, func() { s.writeOrders(pod, step.Orders) })
	case backup.DeletePod:
		return helperpod.Delete(ctx, r.Client, s.pods[step.Pod])
	case backup.ForceDeletePod:
		return helperpod.ForceDelete(ctx, r.Client, s.pods[step.Pod])
	case backup.TakeBase:
		base := buildSnapshot(s.schedule, s.plan.Now)
		base.Annotations[v1alpha2.AnnotationExtraBase] = "true"
		return r.Client.Create(ctx, base)
	case backup.ReadVolume:
		return helperpod.Create(ctx, r.Client, resource.FinalRevisionPod(s.schedule, s.cluster, s.members[step.Member], r.Agent))
	case backup.StartPruner:
		return r.startPruner(ctx, s, step)
	}
	return nil
}
