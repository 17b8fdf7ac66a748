package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// This file has the steps and the status of a recovery. After a lost quorum, or to go back to a snapshot, the operator stops all members,
// and forms the cluster again with one new member that starts from a copy of the data.

// beginRecovery records the request, so that a later change of the spec does not stop it halfway. Before that, it checks that Kubernetes
// accepts the volume of the first new member.
func (r *Reconciler) beginRecovery(ctx context.Context, s *observe.State, phase plan.RecoveryPhase) error {
	if err := r.checkRoomForCopy(ctx, s); err != nil {
		return err
	}
	recovery := &v1alpha2.RecoveryStatus{
		Request: *s.Cluster.Spec.Recovery.DeepCopy(), Phase: v1alpha2.RecoveryPhase(phase), StartedAt: metav1.NewTime(r.Now()),
		PreviousClusterID: s.Cluster.Status.ClusterID,
	}
	if before := s.Cluster.Status.Recovery; before != nil && recovery.PreviousClusterID == "" { // the last recovery formed no cluster
		recovery.PreviousClusterID = before.PreviousClusterID
	}
	if loss := s.Cluster.Status.QuorumLoss; loss != nil {
		recovery.LostSince, recovery.Data = &loss.Since, loss.Data
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.Recovery, st.QuorumLoss = recovery, nil })
}

var errNoClass = errors.New("the StorageClass does not exist")

// checkRoomForCopy returns an error if a quota, a policy or a missing StorageClass would keep a new member from getting its volume.
func (r *Reconciler) checkRoomForCopy(ctx context.Context, s *observe.State) error {
	m := resource.Member(s.Target(), resource.MemberIntent{Ordinal: s.LastOrdinal + 1})
	if m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return nil
	}
	claim := resource.Claim(m)
	if err := r.Client.Create(ctx, claim, client.DryRunAll); err != nil {
		return fmt.Errorf("the recovery cannot get a volume for a copy of the data, so no member was stopped: %w", err)
	}
	name := ptr.Deref(claim.Spec.StorageClassName, "")
	if name == "" {
		return nil
	}
	if err := r.Observer.Live.Get(ctx, types.NamespacedName{Name: name}, &storagev1.StorageClass{}); apierrors.IsNotFound(err) {
		return fmt.Errorf("the recovery cannot get a volume for a copy of the data, so no member was stopped: %w: %s", errNoClass, name)
	}
	return nil
}

func (r *Reconciler) recordRecovery(ctx context.Context, s *observe.State, step plan.RecordRecovery) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Recovery.Phase, st.Recovery.Message = v1alpha2.RecoveryPhase(step.Phase), step.Why
		if restore := st.Recovery.Restore; restore != nil && step.Phase == plan.RecoveryReplacing {
			// The recovery starts over. Clients may have seen revisions of the previous attempt, so the next one begins above them.
			restore.RevisionBump += revisionGap
			st.HighestRevision += revisionGap
		}
	})
}

// readData creates the Pod that examines one possible source of the recovery: a member's volume or a snapshot.
func (r *Reconciler) readData(ctx context.Context, s *observe.State, name string) error {
	pod := resource.Reader(s.Cluster, name, s.FindRecoverySource(name).Restore, resource.AgentIntent{
		OperatorImage: r.OperatorImage, PlatformUserIDs: r.PlatformUserIDs, Proxy: r.Proxy,
	})
	if err := r.Client.Create(ctx, pod); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create Pod %s: %w", pod.Name, err)
	}
	return nil
}

// endReading deletes a Pod that readData created.
func (r *Reconciler) endReading(ctx context.Context, s *observe.State, name string) error {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: s.Cluster.Namespace, Name: name}}
	if err := r.Client.Delete(ctx, pod); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete Pod %s: %w", name, err)
	}
	return nil
}

// revisionGap is added to the highest revision that the operator has seen, so that clients never see revisions go back after a recovery.
// The cluster may have had more writes since, but not a billion.
const revisionGap = 1_000_000_000

// chooseData records from which copy of the data the cluster forms again, and how the first member gets it.
func (r *Reconciler) chooseData(ctx context.Context, s *observe.State, name string) error {
	source := s.FindRecoverySource(name)
	restore := source.Restore.DeepCopy()
	first := max(s.Cluster.Status.HighestRevision, source.Revision) + revisionGap
	restore.RevisionBump = first - source.Revision
	var err error
	if restore.Access, err = r.restoredAccess(ctx, s); err != nil {
		return err
	}
	data := s.DescribeData(source)
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Recovery.Phase, st.Recovery.Data, st.Recovery.Restore = v1alpha2.RecoveryReplacing, data, restore
		st.HighestRevision = first
	})
}

// restoredAccess returns how the restore has to change the authentication settings in the data, which may be older than the spec, so that
// the operator has access afterwards. The empty value changes nothing.
func (r *Reconciler) restoredAccess(ctx context.Context, s *observe.State) (v1alpha2.RestoredAccess, error) {
	auth := s.Cluster.Spec.Auth
	if auth == nil {
		return "", nil
	}
	var secret corev1.Secret
	key := types.NamespacedName{Namespace: s.Cluster.Namespace, Name: resource.OperatorRootName(s.Cluster.Name)}
	if err := r.Observer.Live.Get(ctx, key, &secret); client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("get the operator's credentials for etcd: %w", err)
	}
	knowsRoot := resource.ParseRoot(&secret).Password != ""
	return v1alpha2.RestoredAccess(plan.RestoredAccess(auth.Enabled, s.Cluster.Status.AuthEnabled, knowsRoot)), nil
}

// retireMember marks a member as removed, and lets the member controller set its volume aside.
func (r *Reconciler) retireMember(ctx context.Context, s *observe.State, name string) error {
	return r.changeSpec(ctx, s, name, func(spec *v1alpha2.EtcdMemberSpec) {
		spec.Removal = &v1alpha2.MemberRemoval{Reason: v1alpha2.SetAsideRecovered, KeepVolume: true, Confirmed: true}
	})
}

// formAgain gives the cluster a new identity: a new token, one new initial member, and no cluster ID yet. It takes one write, so that a
// crash cannot leave a mix of the old and the new identity.
func (r *Reconciler) formAgain(ctx context.Context, s *observe.State) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		s.LastOrdinal++
		st.ClusterID, st.LastOrdinal, st.Recovery.Phase = "", s.LastOrdinal, v1alpha2.RecoveryForming
		st.ClusterToken = fmt.Sprintf("%s-%d", resource.ClusterToken(s.Cluster.Namespace, s.Cluster.Name, s.Cluster.UID), s.LastOrdinal)
		st.InitialMembers = []string{resource.MemberName(s.Cluster.Name, s.Cluster.UID, s.LastOrdinal)}
		// These describe the previous members.
		st.Auth, st.Consistency, st.CorruptSince, st.Compaction, st.Replacements = nil, nil, nil, nil, nil
	})
}

// forgottenRecovery returns the value for status.recovery, which is usually the current one. If the whole status was lost, the recovery in
// the spec may have happened already and must not run again. It is then recorded as failed, until a new token requests it.
func forgottenRecovery(c *v1alpha2.EtcdCluster, now metav1.Time) *v1alpha2.RecoveryStatus {
	asked := c.Spec.Recovery
	if c.Status.ObservedGeneration != 0 || c.Status.Recovery != nil || asked == nil {
		return c.Status.Recovery
	}
	return &v1alpha2.RecoveryStatus{
		Request: *asked.DeepCopy(), Phase: v1alpha2.RecoveryFailed, StartedAt: now,
		Message: "the status of the cluster was lost, so this recovery may have happened already; " +
			"to run it, request it again with a new spec.recovery.token",
	}
}

// recoveryProgress returns the recovery with its current phase, once the cluster has formed again.
func recoveryProgress(st *v1alpha2.EtcdClusterStatus, observed plan.Cluster, now metav1.Time) *v1alpha2.RecoveryStatus {
	r := st.Recovery
	if r == nil || st.ClusterID == "" {
		return r
	}
	switch r = r.DeepCopy(); {
	case r.Phase == v1alpha2.RecoveryForming:
		r.Phase, r.ServingSince = v1alpha2.RecoveryGrowing, &now
	case r.Phase == v1alpha2.RecoveryGrowing && observed.IsWhole():
		r.Phase = v1alpha2.RecoveryComplete
	}
	return r
}

// revisionStep is the unit to which status.highestRevision is rounded up, so that the status is not written after every write to etcd.
const revisionStep = 1_000_000

func highestRevision(s *observe.State, before int64) int64 {
	if now := s.Revision(); now > before {
		return (now/revisionStep + 1) * revisionStep
	}
	return before
}

// quorumLossReasons are the reasons that the planner reports while the cluster has no quorum.
var quorumLossReasons = []string{v1alpha2.ReasonQuorumLost, v1alpha2.ReasonClusterUnreachable}

var remainingStates = map[plan.Remains]v1alpha2.RemainingState{
	plan.Running: v1alpha2.MemberRunning, plan.Startable: v1alpha2.MemberStartable, plan.Gone: v1alpha2.MemberLost,
}

// quorumLoss returns status.quorumLoss, or nil if the quorum is not lost. Its token, which users copy into spec.recovery to permit a
// recovery, stays the same until the quorum is back.
func quorumLoss(
	s *observe.State, observed plan.Cluster, d plan.Decision, st *v1alpha2.EtcdClusterStatus, now metav1.Time,
) *v1alpha2.QuorumLossStatus {
	isReportedLost := observed.HasLostQuorum() && slices.Contains(quorumLossReasons, d.Reason) // false while the members are just starting
	if observed.Recovery.HasStopped() || !observed.IsQuorumGone() && !isReportedLost {
		return nil
	}
	loss := &v1alpha2.QuorumLossStatus{Since: unavailableSince(st, now), Permanent: observed.IsQuorumGone()}
	if before := st.QuorumLoss; before != nil {
		loss.Since, loss.Token = before.Since, before.Token
	} else {
		number := max(loss.Since.Unix(), resource.LastRecoveryNumber(s.Cluster)+1)
		loss.Token = resource.RecoveryToken(resource.QuorumToken, s.Cluster.UID, number)
	}
	for _, m := range observed.Members {
		if m.Role == plan.Voter {
			loss.Members = append(loss.Members, v1alpha2.RemainingMember{
				Name: m.Name, State: remainingStates[observed.RemainsOf(m)], Message: m.Problem,
			})
		}
	}
	if newest, ok := observed.Recovery.NewestData(); ok {
		loss.Data = s.DescribeData(s.FindRecoverySource(newest.Name))
	}
	return loss
}

// unavailableSince returns when the condition Available turned False.
func unavailableSince(st *v1alpha2.EtcdClusterStatus, now metav1.Time) metav1.Time {
	for _, c := range st.Conditions {
		if c.Type == v1alpha2.ConditionAvailable && c.Status == metav1.ConditionFalse {
			return c.LastTransitionTime
		}
	}
	return metav1.Time{Time: now.Rfc3339Copy().Time}
}
