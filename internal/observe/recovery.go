package observe

import (
	"context"
	"fmt"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// clockSkew is how far in the future the Unix time in spec.recovery.token may be. Each token must have a later time than the last one, so a
// time in the far future would make all later tokens invalid.
const clockSkew = 24 * time.Hour

// recoveryState is what an observation reads only for recoveries.
type recoveryState struct {
	// Sources are the data sources from which the cluster can be rebuilt. They are read only if a recovery may need them.
	Sources []*RecoverySource
	// OtherSnapshots have data of another cluster ID. A recovery uses one only if the user names it.
	OtherSnapshots []v1alpha2.RecoveryData

	recoveryPods  []*corev1.Pod // inspection, cleanup and successor Pods
	successorPVCs []*corev1.PersistentVolumeClaim
	chosenPVCs    []*corev1.PersistentVolumeClaim // that a new cluster starts from
	successor     successorState
	marks         inventory.Marks
	// volumeTopology has the node or zone that each PVC is bound to, by name. It is read only if a new member reuses a volume.
	volumeTopology map[string]model.Topology
}

// RecoveryObserver finds the data sources of a recovery, and follows its successor: the member that bootstraps the new cluster.
// It writes only to recoveryState. The other fields are inputs, copied from State.
type RecoveryObserver struct {
	*recoveryState

	cluster                   *v1alpha2.EtcdCluster
	members, membersAndSpares []*Member
	memberList                *etcd.MemberList
	voters                    int

	memberPods              []string
	previousPods            []*corev1.Pod
	previousMembers         []*v1alpha2.EtcdMember
	pvcs, orphans, setAside []*corev1.PersistentVolumeClaim

	snapshots []*v1alpha2.EtcdSnapshot
	schedules []*v1alpha2.EtcdSnapshotSchedule

	rootVersion string
	loginError  error
	imageList   etcdversion.Images
}

// Recovery returns the recovery observer for what has been read so far.
func (s *State) Recovery() *RecoveryObserver {
	return &RecoveryObserver{
		recoveryState: &s.recovery, cluster: s.Cluster,
		members: s.Members, membersAndSpares: s.membersAndSpares(), memberList: s.MemberList, voters: s.countVoters(),
		memberPods: s.Pods, previousPods: s.PreviousPods, pvcs: s.pvcs(), orphans: s.Orphans, setAside: s.SetAside,
		previousMembers: s.previousMembers, snapshots: s.snapshots, schedules: s.schedules,
		rootVersion: s.rootVersion, loginError: s.loginError, imageList: s.imageList,
	}
}

// readRecovery reads what only a recovery needs.
func (o *Observer) readRecovery(ctx context.Context, from client.Reader, s *State) error {
	s.recovery.marks = s.Marks()
	o.readVolumeTopology(ctx, s)
	if err := o.readSuccessor(ctx, from, s.Recovery()); err != nil {
		return err
	}
	return s.readRecoverySources(ctx, from)
}

// buildRecovery returns the input for the decisions about a recovery.
func (ro *RecoveryObserver) buildRecovery(now time.Time) model.Recovery {
	r := model.Recovery{
		Voters: ro.possibleVoters(), Leftovers: ro.leftovers(now), Reuse: ro.buildReuse(), UnusedDirectories: ro.unusedData(now),
		Prepared: ro.preparedCopies(), IsInitial: intent.IsInitialRestore(ro.cluster),
	}
	r.Requested, r.Inactive = ro.validateRequest(now)
	for _, source := range ro.Sources {
		data := source.DataSource
		if source.inspectionPod != nil {
			data.ReadingFor = timeSince(source.inspectionPod.CreationTimestamp.Time, now)
		}
		r.Sources = append(r.Sources, data)
	}
	if last := ro.cluster.Status.Recovery; last != nil {
		r.Phase = model.RecoveryPhase(last.Phase)
	}
	for _, m := range ro.membersAndSpares {
		if cannotPause(m) {
			r.Unpausable = append(r.Unpausable, m.Object.Name)
		}
	}
	r.Successor = ro.buildSuccessor(now)
	active := intent.ActiveRecovery(ro.cluster)
	if active == nil {
		recorded := intent.PreparationOf(&ro.cluster.Status)
		r.Preparation = model.Preparation{State: model.PreparationState(recorded.State), Message: recorded.Message}
		return r
	}
	r.Confirmation = ro.buildConfirmation(active, now)
	r.HadQuorum = active.LostSince == nil // the cluster still had a quorum
	r.SafetySnapshot = ro.buildSafetySnapshot()
	hasMember := func(name string) bool { return findMember(ro.membersAndSpares, name) != nil }
	r.StrayPods = slices.DeleteFunc(slices.Sorted(slices.Values(ro.memberPods)), hasMember)
	return r
}

// validateRequest reports whether spec.recovery has a valid, unused token. Otherwise inactive may explain why the request has no effect.
func (ro *RecoveryObserver) validateRequest(now time.Time) (requested bool, inactive model.Condition) {
	asked := ro.cluster.Spec.Recovery
	last := ro.cluster.Status.Recovery
	switch {
	case asked == nil:
		return false, model.Condition{}
	case last != nil && last.Request.Token == asked.Token:
		if last.Phase == v1alpha2.RecoveryFailed { // also if it was canceled or has expired
			inactive = model.Condition{Reason: v1alpha2.ReasonRecoveryFailed, Message: "the recovery did not take place: " + last.Message}
		}
		return false, inactive
	}
	if why := ro.tokenProblem(asked, now); why != "" {
		return false, model.Condition{Reason: v1alpha2.ReasonRecoveryRefused, Message: model.NoEffectPrefix + why}
	}
	return true, model.Condition{}
}

func (ro *RecoveryObserver) tokenProblem(asked *v1alpha2.RecoverySpec, now time.Time) string {
	kind, number, ok := intent.ParseRecoveryToken(asked.Token, ro.cluster.UID)
	switch loss := ro.cluster.Status.QuorumLoss; {
	case asked.Cancel:
		return "it is cancelled"
	case intent.IsStandby(ro.cluster):
		return "the cluster is a standby: remove the request, or it takes effect after the promotion"
	case !ok, kind == intent.InitialToken:
		return "its token is for an EtcdCluster with another UID"
	case kind == intent.QuorumToken && (loss == nil || loss.Token != asked.Token):
		return "its token is for an earlier loss of quorum, or for data that can no longer be used"
	case kind == intent.QuorumToken:
		return ""
	case ro.cluster.Status.ObservedGeneration == 0:
		return "the status may be lost, so its token may have been used"
	case number <= intent.LastRecoveryNumber(ro.cluster):
		return fmt.Sprintf("its token is older than the last request, so remove it; a number above %d would replace the data again",
			intent.LastRecoveryNumber(ro.cluster))
	case number > now.Add(clockSkew).Unix():
		return "the number in its token is a time more than a day ahead"
	}
	return ""
}

// RecoveryTimeout returns how long a request is valid.
func RecoveryTimeout(c *v1alpha2.EtcdCluster, request v1alpha2.RecoverySpec) time.Duration {
	if seconds := request.TimeoutSeconds; seconds != nil {
		return time.Duration(*seconds) * time.Second
	}
	return recovery.ConfirmationTimeout + ExtraRestoreTime(c)
}

// ExtraRestoreTime returns how much longer than usual a restore of c may take.
func ExtraRestoreTime(c *v1alpha2.EtcdCluster) time.Duration {
	quota := intent.Quota(intent.OptionsOf(c), intent.NewVolumeSize(c))
	return bootstrap.ExtraRestoreTime(quota - v1alpha2.DefaultQuotaBackendBytes)
}

// buildConfirmation returns what the user has confirmed for the active recovery, and whether that is still valid.
func (ro *RecoveryObserver) buildConfirmation(r *v1alpha2.RecoveryStatus, now time.Time) model.Confirmation {
	kind, _, _ := intent.ParseRecoveryToken(r.Request.Token, ro.cluster.UID)
	c := model.Confirmation{
		ConfirmedLoss:   LossBoundOf(intent.RecoveryDataOf(r)),
		AfterQuorumLoss: kind == intent.QuorumToken,
		HasDataSource:   intent.HasDataSource(r.Request),
		Expired:         now.After(intent.RecoveryDeadline(r, recovery.ConfirmationTimeout, now).Time),
	}
	c.NodesOff, c.Force = intent.RecoveryConfirmation(ro.cluster)
	asked := ro.cluster.Spec.Recovery
	isInSpec := asked != nil && asked.Token == r.Request.Token
	c.Canceled = !isInSpec || asked.Cancel || !intent.HasSameDataSource(*asked, r.Request)
	switch {
	case intent.AwaitsInitialRestore(ro.cluster): // the user may have chosen other volumes since
		c.ConfirmedLoss = model.LossBound{}
	case intent.IsIrreversible(r): // the chosen data is the only source now
		c.ConfirmedLoss.Complete = false
	}
	return c
}

// LossBoundOf returns what the status guarantees about a data source: how recent it is, and whether it is complete. data may be nil.
func LossBoundOf(data *v1alpha2.RecoveryData) (p model.LossBound) {
	if data == nil {
		return p
	}
	if data.WrittenAt != nil {
		p.CurrentAt = data.WrittenAt.Time
	}
	p.Name = data.Name
	p.Complete = data.Complete
	return p
}

// DescribeData returns what is known about a data source, for the status.
func DescribeData(source model.DataSource, complete bool) *v1alpha2.RecoveryData {
	data := &v1alpha2.RecoveryData{
		Name: source.Name, Kind: v1alpha2.RecoveryDataKind(source.Kind), ClusterID: source.ClusterID, Revision: source.Revision,
		Complete: complete, Trust: v1alpha2.DataTrust(source.Trust), Group: source.Group,
	}
	if !source.CurrentAt.IsZero() {
		data.WrittenAt = &metav1.Time{Time: source.CurrentAt}
	}
	if source.State == model.Unreadable {
		data.Problem = source.Why
	}
	return data
}

// possibleVoters returns an upper bound for the number of voters. Without etcd's member list, a learner may just have been promoted, and
// the EtcdMember of a voter may have been deleted.
func (ro *RecoveryObserver) possibleVoters() int {
	if ro.memberList != nil {
		return ro.voters
	}
	n := len(ro.orphans) + len(intent.ListedExternalMembers(ro.cluster))
	for _, m := range ro.members {
		if !isRemoved(m.Object) && (wasVoter(m) || m.Object.Status.Incarnation != nil) {
			n++
		}
	}
	if r := intent.ActiveRecovery(ro.cluster); r != nil && r.Phase == v1alpha2.RecoveryStopping && r.LostSince == nil {
		return n // the member list was readable until the members stopped, so every voter is known
	}
	return max(n, int(ro.cluster.Status.LastReplicas))
}

func wasVoter(m *Member) bool { return m.Object.Status.IsVoter || m.Object.Spec.Bootstrap }

// cannotPause reports whether m loses its data with its Pod: it is in memory, or its PVC was deleted.
func cannotPause(m *Member) bool {
	return m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory || (m.Pod != nil && m.PVC != nil && m.PVC.DeletionTimestamp != nil)
}

func (ro *RecoveryObserver) buildSafetySnapshot() model.SafetySnapshot {
	wanted := ro.SafetySnapshot()
	if wanted == nil {
		return model.SafetySnapshot{Problem: "no destination is known: the cluster has neither a schedule nor an earlier snapshot"}
	}
	i := slices.IndexFunc(ro.snapshots, func(o *v1alpha2.EtcdSnapshot) bool { return o.Name == wanted.Name })
	if i < 0 {
		return model.SafetySnapshot{}
	}
	found := snapshotSource(ro.snapshots[i])
	saving := model.SafetySnapshot{Begun: true, Complete: found.Complete}
	if found.Failed {
		saving.Problem = "EtcdSnapshot " + found.Name + " has failed: " + found.Message
	}
	return saving
}

// SafetySnapshot returns the EtcdSnapshot that saves the current data before the active recovery. It is stored with the cluster's other
// snapshots, or else beside the one that is restored. The result is nil if no destination is known.
func (ro *RecoveryObserver) SafetySnapshot() *v1alpha2.EtcdSnapshot {
	if spec, ok := usualSnapshotSpec(ro.snapshots, ro.schedules); ok {
		return resource.SafetySnapshot(ro.cluster, spec)
	}
	if len(ro.Sources) != 1 || !ro.Sources[0].IsBackup() || ro.Sources[0].Restore == nil {
		return nil
	}
	at := ro.Sources[0].Restore.Source
	folder, _ := path.Split(task.KeyOf(at))
	return resource.SafetySnapshot(ro.cluster, v1alpha2.EtcdSnapshotSpec{Destination: task.WithKey(at, folder)})
}
