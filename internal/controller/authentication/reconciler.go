package authentication

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// etcdTimeout limits a check that takes one request to etcd.
const etcdTimeout = 5 * time.Second

// Reconciler keeps the authentication of a cluster as declared.
type Reconciler struct {
	Client client.Client
	// APIReader reads from the API server. It also reads the Secrets that specs name, which the cache does not hold.
	APIReader client.Reader
	// Names has the metadata of all Secrets. If it is nil, APIReader reads them.
	Names    client.Reader
	Observer *observe.Observer
	Dialer   etcd.Dialer
	Recorder events.EventRecorder
	Now      func() time.Time
	Random   io.Reader

	idle idleCache
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/finalizers,verbs=update
// +kubebuilder:rbac:groups="",resources=secrets,verbs=get;list;watch;create;update;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile takes the next step. It queries etcd only if the inputs have changed or a periodic check is due, because each read of users and
// roles adds entries to etcd's raft log.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	cluster := &v1alpha2.EtcdCluster{}
	if err := r.Client.Get(ctx, req.NamespacedName, cluster); err != nil {
		r.idle.forget(req.NamespacedName)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if isIdle(cluster) {
		if mightHideAuthEnabled(cluster) {
			return r.detectAuthEnabled(ctx, cluster)
		}
		r.idle.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	inputs, err := r.readInputs(ctx, cluster)
	if err != nil {
		return reconcile.Result{}, err
	}
	if left := r.idle.idleFor(ctx, req.NamespacedName, inputs, r.Now()); left > 0 {
		return reconcile.Result{RequeueAfter: left}, nil
	}
	r.idle.forget(req.NamespacedName)
	next, err := r.reconcileLive(ctx, req.NamespacedName)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if next >= progress.CacheDelay {
		r.idle.remember(req.NamespacedName, inputs, r.Now().Add(next))
	}
	return reconcile.Result{RequeueAfter: max(next, progress.CacheDelay)}, nil
}

// isIdle reports whether there is nothing to do: the cluster has not formed, is stopped, or has no spec.auth and nothing to clean up.
func isIdle(c *v1alpha2.EtcdCluster) bool {
	unformed := c.Status.ClusterID == "" && !intent.StartsWithData(c) && !mightStartWithAuth(c)
	isUnmanaged := isUndeclared(c) && isCleanedUp(c)
	return unformed || isStopped(c) || isUnmanaged
}

// isCleanedUp reports whether nothing is left of an earlier spec.auth. The condition is removed last, with the operator's Secret.
func isCleanedUp(c *v1alpha2.EtcdCluster) bool {
	hasCondition := c.Status.Auth != nil && meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAuthReady) != nil
	return equality.Semantic.DeepEqual(c.Status.Auth, recordWithoutSpec(c)) && !hasCondition
}

// isStopped reports whether the cluster is being deleted, is paused or joins an external etcd.
func isStopped(c *v1alpha2.EtcdCluster) bool {
	isPaused := c.Spec.Replicas != nil && *c.Spec.Replicas == 0 && !intent.IsStandby(c) // a standby Pod keeps running
	return !c.DeletionTimestamp.IsZero() || isPaused || intent.IsJoining(c) || intent.IsJoinGivenUp(c)
}

// isUndeclared reports whether spec.auth is unset and authentication is off.
func isUndeclared(c *v1alpha2.EtcdCluster) bool { return c.Spec.Auth == nil && !c.Status.AuthEnabled }

// recordWithoutSpec returns status.auth for a cluster without spec.auth: usually nil. The operator adopts existing users and roles only
// right after a restore or a join. Such a cluster keeps Adopted, so that a spec.auth that is added later adopts nothing.
func recordWithoutSpec(c *v1alpha2.EtcdCluster) *v1alpha2.AuthStatus {
	adopted := c.Status.Auth != nil && c.Status.Auth.Adopted // spec.bootstrap may have been removed since
	hasImportedData := intent.IsRestored(c) || intent.HasJoined(c) || adopted
	if !hasImportedData || c.Status.ClusterID == "" {
		return nil
	}
	return &v1alpha2.AuthStatus{Adopted: true}
}

// reconcileLive reads from the API server, takes the next steps, and reports them. It returns the time until the next reconcile.
func (r *Reconciler) reconcileLive(ctx context.Context, key types.NamespacedName) (time.Duration, error) {
	// The cache is good enough for these kinds: no step depends on Services or the PDB, and CA bundles are named after their content.
	from := kube.ReaderByType(r.Observer.APIReader, r.Observer.Cached, &corev1.Service{}, &policyv1.PodDisruptionBudget{}, &corev1.ConfigMap{})
	observed, seen, err := r.Observer.ObserveFrom(ctx, from, key)
	if err != nil {
		return 0, fmt.Errorf("read the state of the cluster: %w", err)
	}
	defer observed.Close()
	if isIdle(observed.Cluster) {
		return progress.CacheDelay, nil
	}
	connects, prepares := chooseWork(observed, seen.LacksAccess())
	if !connects && !prepares {
		return progress.RepairDelay, nil
	}
	if isUndeclared(observed.Cluster) && observed.Cluster.Status.Auth == nil { // restored from a snapshot: only record Adopted
		return progress.CacheDelay, r.updateStatus(ctx, &authState{cluster: observed.Cluster, hasNoRecord: true}, auth.Decision{}, false)
	}
	s, err := r.readState(ctx, observed, seen.IsWhole())
	if err != nil {
		return 0, err
	}
	return r.advance(ctx, s, observed, prepares)
}

// advance makes sure that the Secret <cluster>-operator-root exists, and then takes the next step.
func (r *Reconciler) advance(ctx context.Context, s *authState, observed *observe.State, prepares bool) (time.Duration, error) {
	switch owned, foreign := s.ownsSecret(); {
	case foreign:
		return r.finishReconcile(ctx, s, waitForName(s.secret.Name), false)
	case !owned || len(s.root.Digest) == 0:
		return r.ensureSecret(ctx, s)
	case !bytes.Equal(s.root.Declared, s.declaredAccess()):
		root := s.root
		root.Declared = s.declaredAccess()
		return 0, r.writeSecret(ctx, s, root)
	case prepares:
		return r.prepareFirstStart(ctx, s, observed)
	}
	member, err := r.openEtcd(ctx, s, r.Observer.VoterTargets(observed))
	if err != nil {
		return r.finishReconcile(ctx, s, waitForMembers(err), false)
	}
	defer member.Close()
	return r.applyStep(ctx, s, member)
}

// ensureSecret creates or completes the operator's own Secret, or reports that Kubernetes rejects it.
func (r *Reconciler) ensureSecret(ctx context.Context, s *authState) (time.Duration, error) {
	err := r.ensureDigestKey(ctx, s)
	if kube.IsBlocked(err) {
		return r.finishReconcile(ctx, s, waitForPermission(err), false)
	}
	return 0, err
}

// openEtcd reads users and roles into s.auth.Observed through the first voter that responds, and returns the client for that voter.
func (r *Reconciler) openEtcd(ctx context.Context, s *authState, voters []etcd.Target) (etcd.Client, error) {
	err := errNoVoterResponds
	for _, target := range voters {
		s.connection = etcdauth.Connection{Dialer: r.Dialer, Target: target, Passwords: s.passwords}
		var member etcd.Client
		if s.auth.Observed, member, err = s.connection.Observe(ctx, s.auth); err == nil {
			return member, nil
		}
	}
	return nil, err
}

var errNoVoterResponds = errors.New("no voting member responds")

// waitForMembers returns the decision to wait until a member responds.
func waitForMembers(err error) auth.Decision {
	return auth.Decision{
		Step: auth.Nothing{}, Status: progress.Waiting, Reason: v1alpha2.ReasonAwaitingWholeCluster, RequeueAfter: progress.RepairDelay,
		Message: "cannot read users and roles from etcd: " + err.Error(),
	}
}

// waitForPermission returns the decision to wait until a user changes the quota or policy that rejects the operator's own Secret.
func waitForPermission(err error) auth.Decision {
	return auth.Decision{
		Step: auth.Nothing{}, Status: progress.Stalled, Reason: v1alpha2.ReasonSecretRefused, RequeueAfter: progress.RepairDelay,
		Message: "Kubernetes rejects the Secret with the operator's credentials for etcd: " + err.Error(),
	}
}

// waitForName returns the decision to wait while a Secret of another owner has the name that the operator needs for its own.
func waitForName(name string) auth.Decision {
	return auth.Decision{
		Step: auth.Nothing{}, Status: progress.Stalled, Reason: v1alpha2.ReasonNameTaken, RequeueAfter: progress.RepairDelay,
		Message: "Secret " + name + " exists, but does not belong to this cluster: delete the Secret, or use another name for the cluster",
	}
}

// applyStep takes the next steps, or reports that there is none.
func (r *Reconciler) applyStep(ctx context.Context, s *authState, member etcd.Client) (time.Duration, error) {
	d := auth.Next(s.auth)
	if _, isNothing := d.Step.(auth.Nothing); !isNothing {
		return r.takeSteps(ctx, s, member, d)
	}
	if d.Status == progress.Ready && s.canDeleteRecord() {
		return 0, r.deleteRecord(ctx, s)
	}
	if d.Status == progress.Ready {
		r.allowQuickCheck(s)
	}
	return r.finishReconcile(ctx, s, d, false)
}

// allowQuickCheck lets later reconciles only check that etcd's auth revision is unchanged.
func (r *Reconciler) allowQuickCheck(s *authState) {
	connection, observed := s.connection, s.auth.Observed
	r.idle.allowQuickCheck(client.ObjectKeyFromObject(s.cluster), r.Now(), func(ctx context.Context) bool {
		return connection.Recheck(ctx, observed)
	})
}
