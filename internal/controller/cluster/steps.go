package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// applyStep makes the write of one step. Every step can be repeated: if its write was made before, it succeeds.
//
// The switch has no default, so that lint reports a missing step.
//
//nolint:cyclop,funlen,gocyclo // one case for each step, without decisions
func (r *Reconciler) applyStep(ctx context.Context, s *observe.State, observed plan.Cluster, step plan.Step) error {
	rollout := s.Rollout(observed.RolloutChoice)
	switch step := step.(type) {
	case plan.Nothing:
		return nil

	// Objects of the cluster.
	case plan.Apply:
		return r.applyObject(ctx, s, observed, step.Object)
	case plan.CreateInitialMember:
		return r.createInitialMember(ctx, s, observed, step.Name)
	case plan.CreateMember:
		return r.createMember(ctx, s, observed, resource.MemberIntent{Ordinal: s.LastOrdinal + 1, Avoid: observe.AvoidedPlaces(observed)})
	case plan.CreateSpare:
		avoid := observe.PlacesAvoidedBySpare(observe.BuildCluster(s, r.Now()))
		return r.createMember(ctx, s, observed, resource.MemberIntent{Ordinal: s.LastOrdinal + 1, Avoid: avoid, Spare: true})
	case plan.DeleteMember:
		return r.deleteMember(ctx, s.Find(step.Name).Object)
	case plan.DeleteCopy:
		return r.deleteCopy(ctx, s.FindCopy(plan.Copy(step)))
	case plan.StopPreviousMember:
		return r.deleteMember(ctx, s.FindPreviousMember(step.Name))
	case plan.StartStartupCheck:
		return r.createStartupCheck(ctx, s, observed)
	case plan.EndStartupCheck:
		return r.deleteStartupCheck(ctx, s, step.Forced)
	case plan.TakeSnapshotNow:
		return r.takeSnapshot(ctx, s)

	// The status of the EtcdCluster.
	case plan.NameInitialMembers:
		return r.nameInitialMembers(ctx, s, step.Count)
	case plan.RecordCluster:
		return r.recordCluster(ctx, s, step)
	case plan.RecordStandbyMember:
		return r.recordStandbyMember(ctx, s, s.Find(step.Name).Object)
	case plan.RecordPromotion:
		return r.recordPromotion(ctx, s, step)
	case plan.BeginJoin:
		return r.beginJoin(ctx, s)
	case plan.FinishJoin:
		return r.finishJoin(ctx, s)
	case plan.RecordReplacement:
		return r.recordReplacement(ctx, s, step)
	case plan.GiveUpMove:
		return r.giveUpMove(ctx, s, step)
	case plan.RecordTemplate:
		return r.recordTemplate(ctx, s)
	case plan.RecordFailure:
		return r.recordFailure(ctx, s, step)
	case plan.ForgetFailure:
		return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) { rollout.Failed = nil })
	case plan.CheckRefusal:
		return r.checkRefusal(ctx, s, observed)
	case plan.TakeRecommendation:
		return r.takeRecommendation(ctx, s, step)
	case plan.WithdrawRecommendation:
		return r.withdrawRecommendation(ctx, s, step.Why)
	case plan.RecordStartupCheck:
		return r.recordStartupCheck(ctx, s, observed, step)
	case plan.RecordDowngrade:
		return r.recordDowngrade(ctx, s, step.Downgrade)

	// Recoveries.
	case plan.BeginRecovery:
		if observed.Restore.FromVolumes && !observed.Recovery.Requested {
			return r.beginInitialRestore(ctx, s)
		}
		return r.beginRecovery(ctx, s, step.Phase)
	case plan.RecordRecovery:
		return r.abortOrRestartRecovery(ctx, s, step)
	case plan.ReadData:
		return r.createInspectionPod(ctx, s, observed, step.Source)
	case plan.SendData:
		return r.createSenderPod(ctx, s, step.Source)
	case plan.DeleteLeftover:
		return r.deleteLeftover(ctx, s.Recovery().FindLeftover(plan.Leftover(step)))
	case plan.NameSuccessor:
		return r.nameSuccessor(ctx, s, observed, step)
	case plan.SwitchSettings:
		return r.changeRecovery(ctx, s, func(recovery *v1alpha2.RecoveryStatus) {
			recovery.ProvenSettings = step.ToProven
			recovery.Successor = nil
		})
	case plan.CreateSuccessorVolume:
		return r.createSuccessorVolume(ctx, s, observed)
	case plan.CreateSuccessorPod:
		return r.createSuccessorPod(ctx, s, step.Source)
	case plan.RecordSuccessor:
		return r.recordSuccessor(ctx, s)
	case plan.ConnectSuccessor:
		return r.connectSuccessor(ctx, s, step.Source)
	case plan.SavePresentData:
		return r.createOnce(ctx, s.Recovery().SafetySnapshot())
	case plan.BeginStop:
		return r.beginStop(ctx, s)
	case plan.ChooseData:
		return r.commitToSource(ctx, s, step.Source)
	case plan.RetireMember:
		return r.retireMember(ctx, s, step.Name)
	case plan.FormAgain:
		return r.rebootstrap(ctx, s)
	case plan.RecordReuse:
		return r.changeRecovery(ctx, s, func(recovery *v1alpha2.RecoveryStatus) { recovery.ReusesVolumes = true })
	case plan.CreateHeir: // a new member that reuses a set-aside PVC
		avoid := observe.AvoidedPlaces(observed)
		intent := resource.MemberIntent{Ordinal: s.LastOrdinal + 1, Avoid: avoid, ReusableVolume: s.FindPVC(step.Volume)}
		return r.createMember(ctx, s, observed, intent)
	case plan.SweepData:
		return r.createVolumeHelper(ctx, s, resource.CleanupPod(s.Cluster, step.Volume, step.Directory, r.agentIntent()))
	case plan.ForgetData:
		return r.forgetData(ctx, s, step)

	case plan.RecordTakeOver:
		return r.recordLegacyAdoption(ctx, s, v1alpha2.TakeOverPhase(step.Phase))

	// EtcdMembers.
	case plan.ConvertMember:
		return r.convertMember(ctx, s, s.Find(step.Name))
	case plan.ReleaseMember:
		return r.patchMember(ctx, s.Find(step.Name).Object, resource.RemoveLegacyFinalizer)
	case plan.RecordMember:
		return r.recordMember(ctx, s.Find(step.Member.Name), step)
	case plan.GrantEmptyStart:
		return r.grantEmptyStart(ctx, s, s.Find(step.Member.Name))
	case plan.AdmitMember:
		return r.admitMember(ctx, s, step.Member)
	case plan.EnlistSpare:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Spare = false })
	case plan.MarkLeaving:
		removal := &v1alpha2.MemberRemoval{Reason: step.Reason, KeepVolume: step.Keep}
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Removal = removal })
	case plan.ConfirmRemoval:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Removal.Confirmed = true })
	case plan.PauseMember:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Dormant = true })
	case plan.ResumeMember:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Dormant = false })
	case plan.WithholdClients:
		without := &v1alpha2.WithoutClients{Reason: step.Reason, Since: metav1.NewTime(r.Now())}
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.WithoutClients = without })
	case plan.ReturnClients:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.WithoutClients = nil })
	case plan.FreeClients:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(m *v1alpha2.EtcdMember) { resource.RestartForClients(m, step.Times, r.Now()) })
	case plan.KeepPod:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.ClientsFreed.Withdrawn = true })
	case plan.ExpandVolumeOf:
		size := rollout.Target().Spec.Storage.Size
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Storage.Size = size })
	case plan.GrowVolumeOf:
		growth := resource.Growth(step.Requested, step.Reached)
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.VolumeGrowth = growth })
	case plan.UpdateMember:
		m := s.Find(step.Name)
		return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) {
			resource.UpdateForRestart(resource.TargetFor(rollout.Target(), o), o, observe.NextPeerURL(s.Cluster, m), step.ByHand)
		})
	case plan.RenewStandby:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(o *v1alpha2.EtcdMember) { resource.RenewStandby(rollout.Target(), o) })
	case plan.BeginResize:
		m := s.Find(step.Name)
		return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) {
			resource.BeginResize(resource.TargetFor(rollout.Target(), o), o, m.Pod)
		})
	case plan.AddMemory:
		m := s.Find(step.Name)
		return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) { resource.AddMemory(s.Cluster, o, m.Pod) })
	case plan.UnmarkMemory:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(o *v1alpha2.EtcdMember) { delete(o.Annotations, v1alpha2.AnnotationKeepMemory) })
	case plan.ResizePod:
		return r.resizePod(ctx, s.Find(step.Name))
	case plan.FinishResize:
		return r.finishResize(ctx, s.Find(step.Name))
	case plan.UpdateLiveFields:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(m *v1alpha2.EtcdMember) { resource.UpdateLive(s.Cluster, m) })

	// Restarts of containers.
	case plan.BeginRestart:
		return r.beginRestart(ctx, s, s.Find(step.Name))
	case plan.RequestRestart:
		return r.annotatePod(ctx, s.Find(step.Name).Pod, func(pod *corev1.Pod) { resource.RequestContainerRestart(pod, s.RestartDeadline()) })
	case plan.WithdrawRestart:
		return r.annotatePod(ctx, s.Find(step.Name).Pod, resource.CancelContainerRestart)
	case plan.EndRestart:
		return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.ContainerRestart = nil })

	// Volumes.
	case plan.ShareVolume:
		return r.shareVolume(ctx, s, s.Find(step.Name).PVC)
	case plan.AdoptVolume:
		return r.adoptVolume(ctx, s, observed, step.Name)
	case plan.RestoreRecord:
		return r.restoreRecord(ctx, s.Find(step.Name))
	case plan.SetAside:
		return r.setAside(ctx, s, s.Recovery().FindPVC(step.Volume))
	case plan.InheritVolume:
		return r.inheritVolume(ctx, s, s.FindRetainedVolume(step.Volume))
	case plan.SetVolumeRetention:
		return r.setRetention(ctx, s, step)
	case plan.DropVolume:
		return r.deleteVolume(ctx, s.FindPVC(step.Volume))

	// etcd.
	case plan.AddLearner:
		return addLearner(ctx, s, s.Find(step.Name).Object)
	case plan.Nudge:
		return nudgeLearner(ctx, s, step.Member)
	case plan.Promote:
		return r.recordAndPromote(ctx, s, step.Member)
	case plan.UpdatePeerURL:
		return updatePeerURL(ctx, s, step.Member, step.URL)
	case plan.MoveLeader:
		return moveLeader(ctx, s, step.From, step.To)
	case plan.LeadForHash:
		return moveLeader(ctx, s, step.From, step.To)
	case plan.RelieveLeader:
		return r.relieveLeader(ctx, s, step)
	case plan.Remove:
		return removeMember(ctx, s, step.Member.ID, step.Member.Name)
	case plan.RemoveUnknownMember:
		return removeMember(ctx, s, step.ID, "member "+observe.FormatID(step.ID))
	case plan.DisarmAlarm:
		return disarmAlarm(ctx, s, step.Alarm)
	case plan.Defragment:
		return defragment(ctx, s, step.Member)
	case plan.DefragmentOnRequest:
		return r.defragmentOnRequest(ctx, s, step.Member)
	case plan.RecordDefragmentation:
		return r.recordDefragmentation(ctx, s.Find(step.Member.Name), step.Reason)
	case plan.CompactEarly:
		return r.compactHistory(ctx, s, step.Revision)
	case plan.ScheduleCompaction:
		return r.planCompaction(ctx, s)
	case plan.Compact:
		return r.compactHistory(ctx, s, step.Revision)
	case plan.CompactTwice:
		return compactTwice(ctx, s, step.Revision)
	case plan.EnableDowngrade:
		return enableDowngrade(ctx, s, step.Target)
	case plan.CancelDowngrade:
		return cancelDowngrade(ctx, s)
	}
	return nil
}

func (r *Reconciler) applyObject(ctx context.Context, s *observe.State, observed plan.Cluster, kind plan.ObjectKind) error {
	want := s.Desired(kind, observed)
	have := s.Objects[kind]
	if have == nil {
		if err := r.Client.Create(ctx, want); err != nil {
			return fmt.Errorf("create %s: %w", kind, err)
		}
		return nil
	}
	if err := r.Client.Update(ctx, resource.ApplyDesired(want, have)); err != nil {
		return fmt.Errorf("update %s: %w", kind, err)
	}
	return nil
}
