package consistency

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

// Metrics receives the result of the last comparison of each cluster. A zero time means that there is no result. All methods are safe for
// concurrent use.
type Metrics interface {
	SetComparison(key types.NamespacedName, agreement consistency.Agreement, at time.Time)
}

// Reconciler compares the data of a cluster's voters when a comparison is due.
type Reconciler struct {
	Client   client.Client
	Observer *observe.Observer
	Recorder events.EventRecorder
	Metrics  Metrics
	Now      func() time.Time
	// Period is the time between regular comparisons of a small database; 0 disables them.
	Period time.Duration

	scans scans
	took  sync.Map // how long the last comparison of a cluster took, by its types.NamespacedName
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=pods;persistentvolumeclaims,verbs=get;list;watch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile runs a comparison if one is due. It decides that from Kubernetes objects alone, and queries etcd only for the comparison
// itself.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	var known consistency.Comparisons
	for _, from := range []client.Reader{r.Client, r.Observer.APIReader} { // the cache may not show the last comparison yet
		cluster := &v1alpha2.EtcdCluster{}
		var err error
		if known, err = r.readComparisons(ctx, from, req.NamespacedName, cluster); apierrors.IsNotFound(err) {
			r.scans.end(req.NamespacedName)
			r.took.Delete(req.NamespacedName)
			r.Metrics.SetComparison(req.NamespacedName, "", time.Time{})
			return reconcile.Result{}, nil
		}
		if err != nil {
			return reconcile.Result{}, err
		}
		if delay, due := known.Due(); !due || delay > 0 {
			r.scans.end(req.NamespacedName)
			return reconcile.Result{RequeueAfter: delay}, nil
		}
		if isPaged(cluster) && !r.scans.hasSlot(req.NamespacedName, known) {
			return r.postpone(ctx, cluster, progress.IdleDelay)
		}
	}
	return r.runComparison(ctx, req.NamespacedName, known)
}

// readComparisons reads the objects that show whether a comparison is due, and sets the metrics to the last recorded result.
func (r *Reconciler) readComparisons(
	ctx context.Context, from client.Reader, key types.NamespacedName, cluster *v1alpha2.EtcdCluster,
) (consistency.Comparisons, error) {
	if err := from.Get(ctx, key, cluster); err != nil {
		return consistency.Comparisons{}, fmt.Errorf("get EtcdCluster: %w", err)
	}
	// The metrics follow the status, so that an operator that has just started reports the result from before its restart.
	last := ptr.Deref(cluster.Status.Consistency, v1alpha2.ConsistencyCheck{})
	if len(last.Groups) > 0 {
		last.Verdict = v1alpha2.ConsistencyDiverged // the alert has to fire without a majority too
	}
	r.Metrics.SetComparison(key, consistency.Agreement(last.Verdict), last.CheckedAt.Time)
	var members v1alpha2.EtcdMemberList
	if err := from.List(ctx, &members, client.InNamespace(key.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: key.Name}); err != nil {
		return consistency.Comparisons{}, fmt.Errorf("list EtcdMembers: %w", err)
	}
	return r.knownComparisons(cluster, members.Items), nil
}

// runComparison observes the cluster, compares its voters, and records the result.
func (r *Reconciler) runComparison(ctx context.Context, key types.NamespacedName, known consistency.Comparisons) (reconcile.Result, error) {
	state, observed, err := r.Observer.Observe(ctx, key)
	if apierrors.IsNotFound(err) {
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read the state of the cluster: %w", err)
	}
	defer state.Close()
	if !safety.MayInterrupt(observed, model.Member{}, model.Comparison).Allowed() {
		return r.postpone(ctx, state.Cluster, consistency.CompareRetry)
	}
	r.Observer.ReadRaftSnapshots(ctx, state)
	outcome, begun := r.compare(hang.Ignore(ctx), state, observed, known) // stay on the worker: workers limit concurrent comparisons
	if ctx.Err() != nil {
		return reconcile.Result{}, fmt.Errorf("compare the data of the members: %w", ctx.Err())
	}
	if begun.IsZero() {
		return r.postpone(ctx, state.Cluster, scanPause)
	}
	r.scans.end(key)
	known.Last = begun
	known.Took = r.Now().Sub(begun)
	r.took.Store(key, known.Took)
	if err := r.updateStatus(ctx, state, outcome, begun); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	next, _ := known.Due()
	return reconcile.Result{RequeueAfter: next}, nil
}

// knownComparisons collects what Kubernetes objects show about the comparisons of a cluster.
func (r *Reconciler) knownComparisons(c *v1alpha2.EtcdCluster, members []v1alpha2.EtcdMember) consistency.Comparisons {
	isPaused := ptr.Deref(c.Spec.Replicas, 1) == 0 && c.Status.ReadyMembers == 0
	known := consistency.Comparisons{
		Off: c.Status.ClusterID == "" || isPaused || !c.DeletionTimestamp.IsZero() ||
			intent.IsDisabled(c) || intent.IsLearning(c),
		Period: r.comparisonPeriod(c),
		Now:    r.Now(),
		Last:   c.CreationTimestamp.Time,

		Awaited:   isAwaited(c) || hasDivergedLeft(c) || hasDisputeChanged(c),
		Requested: (isRequested(c) && observe.IsComparisonPending(c, r.Now())) || isDivergedReplaced(c),
	}
	if known.Period > 0 {
		known.Phase = comparisonPhase(c.UID, known.Period)
	}
	if last := c.Status.Consistency; last != nil {
		known.Last = last.CheckedAt.Time
		known.CoversVoters = coversVoters(last, c.Status.Members)
	}
	if took, ok := r.took.Load(client.ObjectKeyFromObject(c)); ok {
		known.Took = took.(time.Duration)
	}
	if c.Status.CorruptSince != nil {
		known.SuspectSince = c.Status.CorruptSince.Time
	}
	if since := inconsistentSince(members); since.After(known.SuspectSince) {
		known.SuspectSince = since
	}
	return known
}

// coversVoters reports whether check still covers the current voters, so that repeating it would compare the same members. A voter that is
// down may be missing from check, unless the verdict is Unclear without it.
func coversVoters(check *v1alpha2.ConsistencyCheck, members []v1alpha2.MemberSummary) bool {
	var voters []string
	for _, m := range members {
		if m.Role != v1alpha2.MemberRoleVoter {
			continue
		}
		voters = append(voters, m.MemberID)
		needed := m.Healthy || check.Verdict == v1alpha2.ConsistencyUnclear
		if needed && !slices.Contains(check.Compared, m.MemberID) {
			return false
		}
	}
	hasLeft := func(id string) bool { return !slices.Contains(voters, id) }
	return !slices.ContainsFunc(check.Compared, hasLeft) && !slices.ContainsFunc(check.Diverged, hasLeft)
}

// isAwaited reports whether a change of the minor version, or the deletion of an empty volume, waits for a comparison. While a
// member is down, the change of the version waits for that member first, so no comparison is needed yet.
func isAwaited(c *v1alpha2.EtcdCluster) bool {
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	if ready != nil && ready.Reason == reasons.AwaitingComparison && !isRequested(c) {
		return true
	}
	if ready != nil && ready.Reason == reasons.AwaitingTurn {
		return false // the result would expire during the wait
	}
	fails := func(name string) bool {
		return c.Status.Rollout != nil && slices.ContainsFunc(c.Status.Rollout.Checks, func(check v1alpha2.RolloutCheck) bool {
			return check.Name == name && !check.OK
		})
	}
	return fails(upgrade.DataAgree) && !fails(upgrade.MembersHealthy)
}

// hasDivergedLeft reports whether a member whose data differed is no longer a voter. The recorded verdict is then outdated, and only a new
// comparison corrects it.
func hasDivergedLeft(c *v1alpha2.EtcdCluster) bool {
	return c.Status.Consistency != nil && slices.ContainsFunc(c.Status.Consistency.Diverged, func(id string) bool {
		return !slices.ContainsFunc(c.Status.Members, func(m v1alpha2.MemberSummary) bool {
			return m.MemberID == id && m.Role == v1alpha2.MemberRoleVoter
		})
	})
}

// isDivergedReplaced reports whether a new voter has replaced a diverged member. One comparison then corrects the verdict.
func isDivergedReplaced(c *v1alpha2.EtcdCluster) bool {
	return hasDivergedLeft(c) && slices.ContainsFunc(c.Status.Members, func(m v1alpha2.MemberSummary) bool {
		return m.Role == v1alpha2.MemberRoleVoter && m.Healthy && !slices.Contains(c.Status.Consistency.Compared, m.MemberID)
	})
}

// inconsistentSince returns since when a member has refused to start because its data differs from that of its peers.
// If there are several, the latest time counts; without any, it is zero.
func inconsistentSince(members []v1alpha2.EtcdMember) (since time.Time) {
	for i := range members {
		f := members[i].Status.Failure
		if f != nil && f.Reason == v1alpha2.FailureDataInconsistent && f.Since != nil && f.Since.After(since) {
			since = f.Since.Time
		}
	}
	return since
}

// hasDisputeChanged reports whether the data differed without a majority, and the set of voters has changed since.
func hasDisputeChanged(c *v1alpha2.EtcdCluster) bool {
	last := c.Status.Consistency
	return last != nil && len(last.Groups) > 0 && !coversVoters(&v1alpha2.ConsistencyCheck{Compared: last.Compared}, c.Status.Members)
}

func isRequested(c *v1alpha2.EtcdCluster) bool {
	return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionComparisonRequested)
}

// isPaged reports whether the database is too large for one HashKV call, and needs a paginated scan.
func isPaged(c *v1alpha2.EtcdCluster) bool {
	return !safety.MayHashAtOnce(observe.BytesInUse(c)).Allowed()
}

// comparisonPeriod returns the time between regular comparisons, or 0 if there are none.
// A voter that has not been compared does not wait for the longer period of a large database.
func (r *Reconciler) comparisonPeriod(c *v1alpha2.EtcdCluster) time.Duration {
	last := c.Status.Consistency
	if last == nil || (len(last.Compared) > 0 && !coversVoters(last, c.Status.Members)) {
		return r.Period
	}
	return consistency.Period(r.Period, isPaged(c))
}

// comparisonPhase returns a cluster's fixed offset within the period, which spreads the comparisons of all clusters evenly.
func comparisonPhase(uid types.UID, period time.Duration) time.Duration {
	h := fnv.New64a()
	_, _ = h.Write([]byte(uid))
	return time.Duration(h.Sum64() % uint64(period))
}
