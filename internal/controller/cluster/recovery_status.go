package cluster

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// setRecovery sets the parts of the status that describe a quorum loss and a recovery.
func setRecovery(s *observe.State, observed model.Cluster, d model.Decision, st *v1alpha2.EtcdClusterStatus, now metav1.Time) {
	st.HighestRevision = highestRevision(s, st.HighestRevision)
	st.Recovery = recoveryProgress(st, observed, now)
	if r, leader := st.Recovery, s.Leader(); r != nil && r.Phase == v1alpha2.RecoveryStopping && leader != nil && leader.PVC != nil {
		r.LeaderVolume = leader.PVC.Name
	}
	st.QuorumLoss = quorumLoss(s, observed, d, st, now)
	if st.Recovery != nil {
		_, obstacle := recovery.Recovering(observed, d)
		st.Recovery.Obstacle = cmp.Or(v1alpha2.RecoveryObstacle(obstacle), v1alpha2.RecoveryUnhindered)
	}
}

// recoveryAfterStatusLoss returns the value for status.recovery, which is usually the current one. If the whole status was lost, the
// recovery in the spec may have happened already and must not run again. It is then recorded as failed, until a new token requests it.
func recoveryAfterStatusLoss(c *v1alpha2.EtcdCluster, now metav1.Time) *v1alpha2.RecoveryStatus {
	asked := c.Spec.Recovery
	if c.Status.ObservedGeneration != 0 || c.Status.Recovery != nil || asked == nil {
		return c.Status.Recovery.DeepCopy()
	}
	return &v1alpha2.RecoveryStatus{
		Request: *asked.DeepCopy(), Phase: v1alpha2.RecoveryFailed, StartedAt: now,
		Message: "the status of the cluster was lost, so this recovery may have happened already; " +
			"to run it, request it again with a new spec.recovery.token",
	}
}

// recoveryProgress returns status.recovery with the phase that the cluster has reached. During the re-bootstrap, it changes nothing.
func recoveryProgress(st *v1alpha2.EtcdClusterStatus, observed model.Cluster, now metav1.Time) *v1alpha2.RecoveryStatus {
	r := st.Recovery
	if r == nil || st.ClusterID == "" {
		return r
	}
	// observed is from before the step of this reconcile, which may have changed the phase and the cluster ID.
	observed.Recovery.Phase = model.RecoveryPhase(r.Phase)
	observed.ClusterID = observe.ParseID(st.ClusterID)
	r = r.DeepCopy()
	r.Phase = v1alpha2.RecoveryPhase(recovery.ReachedPhase(observed))
	switch {
	case r.Phase == v1alpha2.RecoveryChecking, r.Phase == v1alpha2.RecoveryStopping:
		r.ExpiresAt = intent.RecoveryDeadline(r, recovery.ConfirmationTimeout, now.Time)
	case r.Phase == v1alpha2.RecoveryGrowing && r.Phase != st.Recovery.Phase:
		r.ServingSince = &now
	}
	return r
}

// revisionStep is the unit to which status.highestRevision is rounded up, so that the status is not written after every write to etcd.
const revisionStep = 1_000_000

func highestRevision(s *observe.State, before int64) int64 {
	switch now := s.Revision(); {
	case now <= before:
		return before
	case now == backup.EmptyRevision: // not rounded, so that schedules see when the cluster gets data
		return now
	default:
		return (now/revisionStep + 1) * revisionStep
	}
}

var remainingStates = map[model.Remains]v1alpha2.RemainingState{
	model.Running: v1alpha2.MemberRunning, model.Startable: v1alpha2.MemberStartable, model.Gone: v1alpha2.MemberLost,
}

// quorumLoss returns status.quorumLoss, or nil if the quorum is not lost.
func quorumLoss(
	s *observe.State, observed model.Cluster, d model.Decision, st *v1alpha2.EtcdClusterStatus, now metav1.Time,
) *v1alpha2.QuorumLossStatus {
	active := intent.ActiveRecovery(s.Cluster)
	if active == nil && observed.Recovery.Phase == model.RecoveryStopping { // this reconcile has aborted it, so observed is outdated
		return st.QuorumLoss
	}
	if !recovery.ReportsQuorumLoss(observed, d, st.QuorumLoss != nil) || (active != nil && active.Phase != v1alpha2.RecoveryChecking) {
		return nil
	}
	loss := &v1alpha2.QuorumLossStatus{Since: now}
	if st.QuorumLoss != nil {
		loss = st.QuorumLoss.DeepCopy()
	}
	loss.Permanent = observed.IsQuorumGone()
	loss.Members = remainingVoters(observed)
	_, number, isValid := intent.ParseRecoveryToken(loss.Token, s.Cluster.UID)
	used := intent.LastRecoveryNumber(s.Cluster)
	if active == nil && observed.Recovery.Phase != model.RecoveryChecking { // a request has its own sources
		isValid = setPlannedData(s, observed, loss) && number > used
		loss.Preparation = preparation(intent.PreparationOf(st), recovery.PreparationAfter(observed, d))
	}
	if !isValid {
		loss.Token = intent.RecoveryToken(intent.QuorumToken, s.Cluster.UID, max(now.Unix(), used+1, number+1))
	}
	return loss
}

func remainingVoters(observed model.Cluster) (all []v1alpha2.RemainingMember) {
	for _, m := range observed.Members {
		if m.Role == model.Voter {
			all = append(all, v1alpha2.RemainingMember{Name: m.Name, State: remainingStates[observed.RemainsOf(m)], Message: m.Problem})
		}
	}
	return all
}

func preparation(recorded v1alpha2.RecoveryPreparation, p model.Preparation) *v1alpha2.RecoveryPreparation {
	if p.State == "" {
		return nil
	}
	if !p.KeepsSuccessor {
		recorded = v1alpha2.RecoveryPreparation{}
	}
	recorded.State = v1alpha2.PreparationState(p.State)
	recorded.Message = p.Message
	return &recorded
}

// setPlannedData lists the data sources in loss. It reports whether the best source is as good as the one that the status showed
// before. If not, the token must change, so that the user has to confirm the larger data loss.
func setPlannedData(s *observe.State, observed model.Cluster, loss *v1alpha2.QuorumLossStatus) bool {
	shown := observe.LossBoundOf(loss.Data)
	planned, ok := safety.PlannedData(observed)
	loss.Data = nil
	loss.Others = nil
	if ok {
		loss.Data = observe.DescribeData(planned, safety.LossBoundOf(observed.Recovery, planned).Complete)
	}
	for _, source := range observed.Recovery.Sources {
		if source.Name != planned.Name {
			loss.Others = append(loss.Others, *observe.DescribeData(source, false))
		}
	}
	loss.Others = append(loss.Others, s.Recovery().OtherSnapshots...)
	return safety.IsWithinLossBound(observed.Recovery, shown, planned)
}
