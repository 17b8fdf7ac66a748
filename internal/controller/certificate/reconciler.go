package certificate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// DefaultGrace is how long clients have to load new CAs and certificates. Kubelets update mounted Secrets and ConfigMaps within two
// minutes, and some clients read the files only now and then.
const DefaultGrace = 5 * time.Minute

const (
	// podRequeue is the delay while kubelets update files in Pods, or members restart.
	podRequeue = time.Second
	// userRequeue is the delay while a user has to correct something. Changes of the spec and of Secrets also start a reconcile.
	userRequeue = 10 * time.Second
	// settledRequeue is the longest delay between two reconciles.
	settledRequeue = 5 * time.Minute
)

// Metrics publishes when certificates expire. All methods are safe for concurrent use.
type Metrics interface {
	// SetExpiry sets when the first certificate of a kind (leaf, ca, operator or application) on a plane expires. A zero time means that
	// there is none.
	SetExpiry(key types.NamespacedName, plane, kind string, at time.Time)
}

// Reconciler brings the certificates and CAs of a cluster in line with its spec. Each reconcile writes the status and at most one other
// object of the cluster. Before that, it refuses the requests from namespaces that the spec does not list.
type Reconciler struct {
	Client client.Client
	// APIReader reads from the API server. The cache of Client lacks Secrets without the cluster's labels.
	APIReader client.Reader
	// SecretNames lists the metadata of all Secrets, to find the Secrets in which applications request certificates.
	SecretNames client.Reader
	// CertificateReader reads by handshake which certificate a member presents.
	CertificateReader etcd.CertificateReader
	Recorder          events.EventRecorder
	Metrics           Metrics
	Now               func() time.Time
	Random            io.Reader
	// ClientURL returns the URL at which clients connect to a member.
	ClientURL func(*v1alpha2.EtcdMember) string
	// ClusterDomain is the DNS domain of the Kubernetes cluster.
	ClusterDomain string
	// Grace is how long clients have to load new CAs and certificates.
	Grace time.Duration

	warnings warnings
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/finalizers,verbs=update
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=pods;persistentvolumeclaims,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=secrets,verbs=get;list;watch;create;update;delete
// +kubebuilder:rbac:groups="",resources=configmaps,verbs=get;list;watch;create;update;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile reads the state, decides, takes at most one step, and publishes the result.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	r.refuseUnlistedNamespaces(ctx, req.NamespacedName)
	s, err := r.readState(ctx, r.Client, r.SecretNames, req.NamespacedName)
	if apierrors.IsNotFound(err) {
		r.warnings.forget(req.NamespacedName)
		return r.reportMissingCluster(ctx, req.NamespacedName)
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read the state of the cluster: %w", err)
	}
	if s.isIdle() {
		return reconcile.Result{}, nil
	}
	planes := r.buildPlanes(s)
	decideAll(planes)
	if unsettled := slices.DeleteFunc(slices.Clone(planes), (*plane).isSettled); len(unsettled) > 0 {
		r.readPresentedCertificates(ctx, s, unsettled)
		planes = r.buildPlanes(s) // again, because what members present can change which certificates are needed
		decideAll(planes)
	}
	next := nextStep(s, planes)
	if next == nil {
		return r.finishReconcile(ctx, s, planes, nil, nil)
	}
	return r.confirmStep(ctx, req, s, next)
}

// confirmStep decides again from a live read, because the cache may be stale, and takes the step only if it is still the next one.
func (r *Reconciler) confirmStep(
	ctx context.Context, req reconcile.Request, before *clusterState, planned *step,
) (reconcile.Result, error) {
	from, names := r.APIReader, r.APIReader
	if planned.onlyRecords || (planned.onlyAdds && before.awaitsFirstMember()) {
		from = kube.ReaderByType(r.Client, r.APIReader, &v1alpha2.EtcdCluster{})
		names = r.SecretNames
	}
	s, err := r.readState(ctx, from, names, req.NamespacedName)
	if apierrors.IsNotFound(err) {
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read the state of the cluster again: %w", err)
	}
	if s.isIdle() {
		return reconcile.Result{}, nil
	}
	s.copyPresentedCertificates(before)
	planes := r.buildPlanes(s)
	decideAll(planes)
	confirmed := nextStep(s, planes)
	if confirmed == nil || confirmed.description != planned.description {
		log.FromContext(ctx).V(1).Info("skipping step: the cache is stale", "cached", planned.description)
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	taken, err := r.takeStep(ctx, s, planes, confirmed)
	if err == nil && s.canSkipStatus(taken) {
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	return r.finishReconcile(ctx, s, planes, taken, err)
}

// awaitsFirstMember reports whether nothing uses certificates yet, so that the cache is enough to confirm a step that adds one.
// After each write, a live list waits up to 100 ms for the API server's own cache, and the first members wait for all these steps.
func (s *clusterState) awaitsFirstMember() bool {
	exists := func(m *member) bool { return m.object != nil }
	return intent.IsFirstBootstrap(s.cluster) && len(s.pods) == 0 && !s.hasOrphans && !slices.ContainsFunc(s.members, exists)
}

// canSkipStatus reports whether the status can wait for a later reconcile: a new cluster already reports that its certificates are not
// ready.
func (s *clusterState) canSkipStatus(taken *step) bool {
	st := &s.cluster.Status
	return taken != nil && !taken.updatesStatus && st.ClusterID == "" && len(s.pods) == 0 &&
		meta.IsStatusConditionFalse(st.Conditions, v1alpha2.ConditionTLSReady)
}

// takeStep runs a step and returns it. If the step cannot write the Secret of an application, takeStep runs and returns the next step
// instead: users can protect these Secrets, and that must not stop all other work.
func (r *Reconciler) takeStep(ctx context.Context, s *clusterState, planes []*plane, first *step) (taken *step, err error) {
	for taken = first; taken != nil; taken = nextStep(s, planes) {
		err = taken.run(ctx, r)
		if err != nil {
			log.FromContext(ctx).Info("step failed", "step", taken.description, "error", err.Error())
		} else {
			log.FromContext(ctx).Info("step succeeded", "step", taken.description)
		}
		if err == nil || taken.application == nil || kube.IsConflict(err) || apierrors.IsNotFound(err) {
			return taken, err
		}
		taken.application.writeErr = err
	}
	return taken, nil
}

func decideAll(planes []*plane) {
	for _, p := range planes {
		p.decide()
	}
}

// finishReconcile publishes the status, Events and metrics, and returns when the next reconcile is due. stepErr is the result of the step.
func (r *Reconciler) finishReconcile(
	ctx context.Context, s *clusterState, planes []*plane, taken *step, stepErr error,
) (reconcile.Result, error) {
	if kube.IsConflict(stepErr) {
		return reconcile.Result{}, stepErr // the object has changed since it was read: decide again
	}
	var problems []problem
	if conflict, ok := errors.AsType[*nameConflict](stepErr); ok {
		problems = []problem{conflict.problem()}
		stepErr = nil
		taken = nil
	}
	if kube.IsBlocked(stepErr) || errors.As(stepErr, new(*rejection)) {
		problems = []problem{{v1alpha2.ReasonCertificatePending, stepErr.Error() + s.defaultPeerTLSAdvice()}}
	}
	problems = append(problems, s.applicationProblems()...)
	r.updateMetrics(s, planes)
	err := r.updateStatus(ctx, s, planes, taken != nil && taken.updatesStatus && stepErr == nil, problems)
	if err := cmp.Or(stepErr, err); err != nil { // a conflict of the status must not hide the error of the step
		return reconcile.Result{}, err
	}
	if taken != nil {
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	hasProblem := len(problems) > 0
	return reconcile.Result{RequeueAfter: requeueAfter(planes, hasProblem)}, nil
}

// defaultPeerTLSAdvice returns a suffix for a refusal that blocks a new cluster. Its spec may not show why it needs certificates.
func (s *clusterState) defaultPeerTLSAdvice() string {
	c := s.cluster
	isDefault := intent.PeerTLSOf(c) != nil && (c.Spec.TLS == nil || c.Spec.TLS.Peer == nil)
	if !isDefault || !intent.IsFirstBootstrap(c) || intent.StageOf(c, identity.PeerPlane) != v1alpha2.TLSPlain {
		return ""
	}
	return "; TLS between members needs a ConfigMap, a Secret for the CA and one for each member: allow them, or set spec.tls.plaintextPeers"
}

// requeueAfter returns the delay until the next reconcile if no watched object changes.
func requeueAfter(planes []*plane, hasProblem bool) time.Duration {
	wait := settledRequeue
	if hasProblem {
		wait = userRequeue
	}
	for _, p := range planes {
		wait = min(wait, p.requeueAfter())
	}
	return wait
}

func (p *plane) requeueAfter() time.Duration {
	wait := settledRequeue
	switch {
	case !p.decided, len(p.source.problems) > 0:
		wait = userRequeue
	case p.decision.Phase != trust.PhaseSettled:
		wait = max(p.decision.RequeueAfter, podRequeue)
	}
	for _, at := range p.dueTimes() {
		if left := at.Sub(p.now); left > 0 {
			wait = min(wait, left)
		}
	}
	return max(wait, podRequeue)
}
