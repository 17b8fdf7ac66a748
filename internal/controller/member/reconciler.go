package member

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

// Reconciler reconciles EtcdMembers, with one step per reconcile. After a crash, the next reconcile continues from the state
// that it observes.
type Reconciler struct {
	Client    client.Client
	APIReader client.Reader // reads from the API server, bypassing the cache
	Recorder  events.EventRecorder
	Now       func() time.Time

	OperatorImage  string // image that contains the launcher as /etcd-launcher
	EtcdRepository string // etcd image without its tag
	// EtcdImages take precedence over EtcdRepository.
	EtcdImages etcdversion.Images
	// AllowCustomization lets clusters have custom images, flags and variables.
	AllowCustomization bool
	// PlatformUserIDs leaves the user and group IDs of Pods to the platform.
	PlatformUserIDs bool
	// ShutdownDelay is how long etcd keeps serving after its Pod has left the client Service.
	ShutdownDelay time.Duration
	// Proxy holds the environment variables, such as HTTPS_PROXY, for the container that fetches a snapshot.
	Proxy []corev1.EnvVar
	// ObserveCluster queries all members of a cluster, bypassing the cache.
	ObserveCluster func(context.Context, types.NamespacedName) (model.Cluster, error)
	// WatchNodes is true if the operator may watch Nodes. Otherwise it reads them one at a time, if it has the permission.
	WatchNodes bool
	// FetchProgress queries the container that fetches a snapshot, at the IP address of its Pod, for its progress.
	FetchProgress func(ctx context.Context, ip string) (*v1alpha2.SnapshotProgress, error)

	neverStarted   neverStartedPods
	absentNodes    absentNodes
	restarting     sync.Map  // UIDs of the clusters that have a member being restarted
	nodesForbidden sync.Once // logs once that Nodes cannot be read
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/finalizers;etcdmembers/finalizers,verbs=update
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers/status,verbs=patch
// +kubebuilder:rbac:groups="",resources=pods;persistentvolumeclaims,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=pods/eviction,verbs=create
// +kubebuilder:rbac:groups="",resources=secrets;configmaps,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=nodes,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=persistentvolumes,verbs=get
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile observes the member, decides on the next step, and takes it. If no step is due, it updates the status.
//
// Before it takes a step, or reports the beginning or the end of a failure, it observes the member again, bypassing the cache.
// The cache can be outdated, and it does not contain objects that lack the operator's labels.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, next, err := r.decideConfirmed(ctx, req)
	if apierrors.IsNotFound(err) {
		r.neverStarted.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	if identity.IsInherited(s.member) || (identity.HasPendingLegacyFinalizer(s.member) && s.mayRemoveFinalizer()) {
		return r.removeLegacyFinalizer(ctx, req.NamespacedName)
	}
	next, stepErr := r.takeStep(ctx, s, next)
	if next.Step == provision.Nothing || stepErr != nil || s.isStepBlocked() {
		r.updateFetchProgress(ctx, s)
		s.wait = r.readWait(ctx, s)
		stepErr = errors.Join(stepErr, r.updateStatus(ctx, s, next, stepErr))
	}
	if stepErr != nil {
		return reconcile.Result{}, stepErr
	}
	return reconcile.Result{RequeueAfter: s.requeueAfter(next)}, nil
}

// isStepBlocked reports whether the step of this reconcile was rejected or deferred. The status then has to say why.
func (s *memberState) isStepBlocked() bool {
	return s.expansionRefusal != "" || s.modificationRefusal != "" || s.podRefusal != "" || s.deletionObstacle != ""
}

// takeStep takes a step. The member can run with the wrong labels, so if Kubernetes refuses to correct them, takeStep goes
// on with the step that would follow. The same holds for a Pod that cannot be replaced.
func (r *Reconciler) takeStep(ctx context.Context, s *memberState, next provision.Decision) (provision.Decision, error) {
	err := r.applyStep(ctx, s, next)
	if next.Step != provision.Nothing {
		logger := log.FromContext(ctx).WithValues("step", next.Step, "detail", next.Message)
		if err != nil {
			logger.Info("step failed", "error", err)
		} else {
			logger.Info("step succeeded")
		}
	}
	keepsPod := next.IfReplaceable && s.nextPodRefused
	if !keepsPod && !s.recordRefusedLabels(next.Step, err) {
		return next, err
	}
	if s.isPartlyCached { // the step that follows may depend on anything
		live, _, err := r.decide(ctx, r.APIReader, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(s.member)})
		if err != nil {
			return next, err
		}
		live.labelsRefused = s.labelsRefused
		*s = *live
	}
	return r.takeStep(ctx, s, provision.Next(s.planObjects()))
}

// decideConfirmed decides from the cache. If there is something to do or to report, it decides again from the API
// server.
func (r *Reconciler) decideConfirmed(ctx context.Context, req reconcile.Request) (*memberState, provision.Decision, error) {
	s, next, err := r.decide(ctx, r.Client, req)
	if err != nil || identity.IsInherited(s.member) {
		return s, next, err
	}
	if next.Step == provision.Nothing && !s.involvesFailure(next) {
		return s, next, err
	}
	if partial, confirmed := r.confirmPartially(ctx, req, s, next); partial != nil {
		return partial, confirmed, nil
	}
	return r.decide(ctx, r.APIReader, req)
}

func (r *Reconciler) decide(ctx context.Context, from client.Reader, req reconcile.Request) (*memberState, provision.Decision, error) {
	s, err := readState(ctx, from, req.NamespacedName)
	if err != nil {
		return nil, provision.Decision{}, fmt.Errorf("read the state of the member: %w", err)
	}
	if err := r.readPlacement(ctx, from, s); err != nil {
		return nil, provision.Decision{}, fmt.Errorf("read the state of the member: %w", err)
	}
	if c := unscheduledCondition(s.pod); c != nil {
		s.schedulingProblem = prerequisite.ExplainUnscheduled(ctx, r.APIReader, s.pod, c.Message)
	}
	if err := s.readFetchInputs(ctx, r.APIReader); err != nil {
		return nil, provision.Decision{}, fmt.Errorf("read the state of the member: %w", err)
	}
	s.needsImage = r.needsListedImage(s)
	s.backOff = s.readBackOff(r.Now())
	s.modification = s.readModification(r.Now())
	s.neverStarted = s.grantUsed() && (r.neverStarted.contains(req.NamespacedName, s.member.Status.Grant.PodUID) || s.neverRan())
	return s, provision.Next(s.planObjects()), nil
}

// requeueAfter returns how long to wait before the next reconcile. It includes retries for what no watch reports: a Pod that
// Kubernetes rejects, a missing node, the deletion of the cluster, Events, a back-off, and labels that Kubernetes refuses to correct.
func (s *memberState) requeueAfter(next provision.Decision) time.Duration {
	switch {
	case next.RequeueAfter != 0:
		return next.RequeueAfter
	case s.podRefusal != "" || s.placement.state == nodeGone || s.placement.awaitsZone() || intent.AwaitsRemoval(s.member):
		return requeue.MaxDelay / 2
	case s.isPending(), s.backOff.Awaits != provision.NoRepair:
		return pendingInterval
	case len(s.labelsRefused) > 0, s.modification.Needed:
		return labelRetry
	}
	return 0
}

// labelRetry is how long to wait before the next attempt to correct labels that Kubernetes refused. The member runs without them, so
// there is no hurry.
const labelRetry = 30 * time.Second
