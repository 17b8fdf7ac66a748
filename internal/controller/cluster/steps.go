package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// applyStep makes the write of one step. Every step can be repeated: if its write was made before, it succeeds.
//
// The switch has no default, so that lint reports a missing step.
//
//nolint:cyclop,funlen,gocyclo // one case for each step, without decisions
func (r *Reconciler) applyStep(ctx context.Context, s *observe.State, observed model.Cluster, step model.Step) error {
	rollout := s.Rollout(observed.RolloutChoice)
	switch step := step.(type) {
	case model.Nothing:
		return nil

	// Objects of the cluster.
	case model.Apply:
		return r.applyObject(ctx, s, observed, step.Object)
	case model.CreateInitialMember:
		return r.createInitialMember(ctx, s, observed, step.Name)
	case model.CreateMember:
		return r.createMember(ctx, s, observed, resource.MemberIntent{Ordinal: s.LastOrdinal + 1, Avoid: observe.AvoidedPlaces(observed)})
	case model.CreateSpare:
		avoid := observe.PlacesAvoidedBySpare(observe.BuildCluster(s, r.Now()))
		return r.createMember(ctx, s, observed, resource.MemberIntent{Ordinal: s.LastOrdinal + 1, Avoid: avoid, Spare: true})
	case model.DeleteMember:
		return r.deleteMember(ctx, s.Find(step.Name).Object)
	case model.DeleteCopy:
		return r.deleteCopy(ctx, s.FindCopiedObject(model.CopiedObject(step)))
	case model.StopPreviousMember:
		return r.deleteMember(ctx, s.FindPreviousMember(step.Name))
	case model.StartStartupCheck:
		return r.createStartupCheck(ctx, s, observed)
	case model.EndStartupCheck:
		return r.deleteStartupCheck(ctx, s, step.Forced)
	case model.TakeSnapshotNow:
		return r.takeSnapshot(ctx, s)

	// The status of the EtcdCluster.
	case model.NameInitialMembers:
		return r.nameInitialMembers(ctx, s, step.Count)
	case model.RecordCluster:
		return r.recordCluster(ctx, s, step)
	case model.RecordStandbyMember:
		return r.recordStandbyMember(ctx, s, s.Find(step.Name).Object)
	case model.RecordPromotion:
		return r.recordPromotion(ctx, s, step)
	case model.BeginJoin:
		return r.beginJoin(ctx, s)
	case model.FinishJoin:
		return r.finishJoin(ctx, s)
	case model.RecordReplacement:
		return r.recordReplacement(ctx, s, step)
	case model.GiveUpMove:
		return r.giveUpMove(ctx, s, step)
	case model.RecordTemplate:
		return r.recordTemplate(ctx, s)
	case model.RecordFailure:
		return r.recordFailure(ctx, s, step)
	case model.ForgetFailure:
		return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) { rollout.Failed = nil })
	case model.CheckRefusal:
		return r.checkRefusal(ctx, s, observed)
	case model.TakeRecommendation:
		return r.takeRecommendation(ctx, s, step)
	case model.WithdrawRecommendation:
		return r.withdrawRecommendation(ctx, s, step.Why)
	case model.RecordStartupCheck:
		return r.recordStartupCheck(ctx, s, observed, step)
	case model.RecordDowngrade:
		return r.recordDowngrade(ctx, s, step.Downgrade)

	// Recoveries.
	case model.BeginRecovery:
		if observed.Restore.FromVolumes && !observed.Recovery.Requested {
			return r.beginInitialRestore(ctx, s)
		}
		return r.beginRecovery(ctx, s, step.Phase)
	case model.RecordRecovery:
		return r.abortOrRestartRecovery(ctx, s, step)
	case model.ReadData:
		return r.createInspectionPod(ctx, s, observed, step.Source)
	case model.SendData:
		return r.createSenderPod(ctx, s, step.Source)
	case model.DeleteLeftover:
		return r.deleteLeftover(ctx, s.Recovery().FindLeftover(model.Leftover(step)))
	case model.NameSuccessor:
		return r.nameSuccessor(ctx, s, observed, step)
	case model.SwitchSettings:
		return r.changeRecovery(ctx, s, func(recovery *v1alpha2.RecoveryStatus) {
			recovery.ProvenSettings = step.ToProven
			recovery.Successor = nil
		})
	case model.CreateSuccessorVolume:
		return r.createSuccessorVolume(ctx, s, observed)
	case model.CreateSuccessorPod:
		return r.createSuccessorPod(ctx, s, step.Source)
	case model.RecordSuccessor:
		return r.recordSuccessor(ctx, s)
	case model.ConnectSuccessor:
		return r.connectSuccessor(ctx, s, step.Source)
	case model.SavePresentData:
		return r.createNew(ctx, s.Recovery().SafetySnapshot())
	case model.BeginStop:
		return r.beginStop(ctx, s)
	case model.ChooseData:
		return r.commitToSource(ctx, s, step.Source)
	case model.RetireMember:
		return r.retireMember(ctx, s, step.Name)
	case model.FormAgain:
		return r.rebootstrap(ctx, s)
	case model.RecordReuse:
		return r.changeRecovery(ctx, s, func(recovery *v1alpha2.RecoveryStatus) { recovery.ReusesVolumes = true })
	case model.CreateHeir: // a new member that reuses a set-aside PVC
		avoid := observe.AvoidedPlaces(observed)
		wanted := resource.MemberIntent{Ordinal: s.LastOrdinal + 1, Avoid: avoid, ReusableVolume: s.FindPVC(step.Volume)}
		return r.createMember(ctx, s, observed, wanted)
	case model.SweepData:
		return r.createVolumeHelper(ctx, s, resource.CleanupPod(s.Cluster, step.Volume, step.Directory, r.agentIntent()))
	case model.ForgetData:
		return r.forgetData(ctx, s, step)

	case model.RecordTakeOver:
		return r.recordLegacyAdoption(ctx, s, v1alpha2.TakeOverPhase(step.Phase))

	// EtcdMembers.
	case model.ConvertMember:
		return r.convertMember(ctx, s, s.Find(step.Name))
	case model.ReleaseMember:
		return r.patchMember(ctx, s.Find(step.Name).Object, identity.RemoveLegacyFinalizer)
	case model.RecordMember:
		return r.recordMember(ctx, s.Find(step.Member.Name), step)
	case model.GrantEmptyStart:
		return r.grantEmptyStart(ctx, s, s.Find(step.Member.Name))
	case model.AdmitMember:
		return r.admitMember(ctx, s, step.Member)
	case model.EnlistSpare:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Spare = false })
	case model.MarkLeaving:
		removal := &v1alpha2.MemberRemoval{Reason: step.Reason, KeepVolume: step.Keep}
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Removal = removal })
	case model.ConfirmRemoval:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Removal.Confirmed = true })
	case model.PauseMember:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Dormant = true })
	case model.ResumeMember:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Dormant = false })
	case model.WithholdClients:
		without := &v1alpha2.WithoutClients{Reason: step.Reason, Since: metav1.NewTime(r.Now())}
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.WithoutClients = without })
	case model.ReturnClients:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.WithoutClients = nil })
	case model.FreeClients:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(m *v1alpha2.EtcdMember) { intent.RestartForClients(m, step.Times, r.Now()) })
	case model.KeepPod:
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.ClientsFreed.Withdrawn = true })
	case model.ExpandVolumeOf:
		size := rollout.Target().Spec.Storage.Size
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.Storage.Size = size })
	case model.GrowVolumeOf:
		growth := intent.Growth(step.Requested, step.Reached)
		return r.changeSpec(ctx, s, step.Name, func(spec *v1alpha2.EtcdMemberSpec) { spec.VolumeGrowth = growth })
	case model.UpdateMember:
		m := s.Find(step.Name)
		return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) {
			intent.UpdateForRestart(intent.RolloutTargetOfMember(rollout.Target(), o), o, observe.NextPeerURL(s.Cluster, m), step.ByHand)
		})
	case model.RenewStandby:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(o *v1alpha2.EtcdMember) { intent.RenewStandby(rollout.Target(), o) })
	case model.BeginResize:
		m := s.Find(step.Name)
		return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) {
			memberpod.BeginResize(intent.RolloutTargetOfMember(rollout.Target(), o), o, m.Pod)
		})
	case model.AddMemory:
		m := s.Find(step.Name)
		return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) { memberpod.AddMemory(s.Cluster, o, m.Pod) })
	case model.UnmarkMemory:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(o *v1alpha2.EtcdMember) { delete(o.Annotations, v1alpha2.AnnotationKeepMemory) })
	case model.ResizePod:
		return r.resizePod(ctx, s.Find(step.Name))
	case model.FinishResize:
		return r.finishResize(ctx, s.Find(step.Name))
	case model.UpdateLiveFields:
		return r.patchMember(ctx, s.Find(step.Name).Object, func(m *v1alpha2.EtcdMember) { intent.UpdateLive(s.Cluster, m) })

	// Restarts of containers.
	case model.BeginRestart:
		return r.beginRestart(ctx, s, s.Find(step.Name))
	case model.RequestRestart:
		return r.annotatePod(ctx, s.Find(step.Name).Pod, func(pod *corev1.Pod) { memberpod.RequestContainerRestart(pod, s.RestartDeadline()) })
	case model.WithdrawRestart:
		return r.annotatePod(ctx, s.Find(step.Name).Pod, memberpod.CancelContainerRestart)
	case model.EndRestart:
		return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.ContainerRestart = nil })

	// Volumes.
	case model.ShareVolume:
		return r.shareVolume(ctx, s, s.Find(step.Name).PVC)
	case model.AdoptVolume:
		return r.adoptVolume(ctx, s, observed, step.Name)
	case model.RestoreRecord:
		return r.restoreRecord(ctx, s.Find(step.Name))
	case model.SetAside:
		return r.setAside(ctx, s, s.Recovery().FindPVC(step.Volume))
	case model.InheritVolume:
		return r.inheritVolume(ctx, s, s.FindRetainedVolume(step.Volume))
	case model.SetVolumeRetention:
		return r.setRetention(ctx, s, step)
	case model.DropVolume:
		return r.deleteVolume(ctx, s.FindPVC(step.Volume))

	// etcd.
	case model.AddLearner:
		return r.addLearner(ctx, s, s.Find(step.Name).Object)
	case model.Nudge:
		return nudgeLearner(ctx, s, step.Member)
	case model.Promote:
		return r.recordAndPromote(ctx, s, step.Member)
	case model.UpdatePeerURL:
		return updatePeerURL(ctx, s, step.Member, step.URL)
	case model.MoveLeader:
		return moveLeader(ctx, s, step.From, step.To)
	case model.LeadForHash:
		return moveLeader(ctx, s, step.From, step.To)
	case model.RelieveLeader:
		return r.relieveLeader(ctx, s, step)
	case model.Remove:
		return removeMember(ctx, s, step.Member.ID, step.Member.Name)
	case model.RemoveUnknownMember:
		return removeMember(ctx, s, step.ID, "member "+observe.FormatID(step.ID))
	case model.DisarmAlarm:
		return disarmAlarm(ctx, s, step.Alarm)
	case model.Defragment:
		return defragment(ctx, s, step.Member)
	case model.DefragmentOnRequest:
		return r.defragmentOnRequest(ctx, s, step.Member)
	case model.RecordDefragmentation:
		return r.recordDefragmentation(ctx, s.Find(step.Member.Name), step.Reason)
	case model.CompactEarly:
		return r.compactHistory(ctx, s, step.Revision)
	case model.ScheduleCompaction:
		return r.planCompaction(ctx, s)
	case model.Compact:
		return r.compactHistory(ctx, s, step.Revision)
	case model.CompactTwice:
		return compactTwice(ctx, s, step.Revision)
	case model.EnableDowngrade:
		return enableDowngrade(ctx, s, step.Target)
	case model.CancelDowngrade:
		return cancelDowngrade(ctx, s)
	}
	return nil
}

func (r *Reconciler) applyObject(ctx context.Context, s *observe.State, observed model.Cluster, kind model.ObjectKind) error {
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
