package lifecycle

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// AdoptVolumes handles volumes whose EtcdMember is gone. If the volume belongs to a voter, the EtcdMember is created again. Otherwise the
// volume is set aside: taken out of use, but kept for a while. etcd's member list decides which case applies. Without the list, only a
// volume that is known to be a voter's is adopted, and the others are left unchanged.
func AdoptVolumes(c model.Cluster) (model.Decision, bool) {
	if !c.IsFormed() {
		return model.NoDecision()
	}
	for _, o := range c.Orphans {
		if c.WasRefused(model.AdoptVolume{Name: o.Member}) || c.WasRefused(model.SetAside{Volume: o.Volume}) {
			continue
		}
		listed := slices.ContainsFunc(c.UnknownMembers, func(s model.UnknownMember) bool { return !s.Learner && s.Member == o.Member })
		switch {
		case listed, isOfVoter(c, o) && !c.HasMemberList:
			return model.TakeStep(model.AdoptVolume{Name: o.Member}, reasons.AdoptingVolume,
				fmt.Sprintf("recreating the EtcdMember of the voter %s, because PVC %s has its data", o.Member, o.Volume))
		case c.HasMemberList:
			return model.TakeStep(model.SetAside{Volume: o.Volume}, reasons.SettingVolumeAside,
				fmt.Sprintf("setting PVC %s aside (retained, but unused): it has no EtcdMember, and etcd does not list %s as a voter", o.Volume,
					o.Member))
		}
	}
	return inheritVolumes(c)
}

// inheritVolumes sets aside the volumes of a previous cluster that c was restored from. From then on, they can expire or be reused.
func inheritVolumes(c model.Cluster) (model.Decision, bool) {
	for _, volume := range c.Origin.RestoredVolumes {
		if step := (model.InheritVolume{Volume: volume}); !c.WasRefused(step) {
			return model.TakeStep(step, reasons.SettingVolumeAside, fmt.Sprintf("setting PVC %s aside: its data is restored, "+
				"and it expires after %s, once the cluster has all its members", volume, c.KeepSetAsideFor))
		}
	}
	return model.NoDecision()
}

// isOfVoter reports whether a volume belongs to a voter. A sole initial member is a voter even before its volume is annotated.
func isOfVoter(c model.Cluster, o model.Orphan) bool {
	isOnlyVolume := len(c.Members) == 0 && len(c.Orphans) == 1
	wasOnlyMember := slices.Equal(c.InitialMembers, []string{o.Member})
	return o.Voter || (isOnlyVolume && wasOnlyMember)
}

// RestoreRecords fills in the status of a voter that lacks its member ID, from the annotation of its volume. This is needed, for example,
// after AdoptVolumes has created the EtcdMember again.
func RestoreRecords(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return m.VolumeRecordsVote && !m.Recorded && !m.Leaving() })
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.RestoreRecord{Name: m.Name}, reasons.RecordingMember,
		fmt.Sprintf("restoring the member ID and voter role in the status of %s from its PVC annotation", m.Name))
}

// GrantLateMember lets an initial member start on an empty volume although the others have formed the cluster without it. That is safe
// because etcd reports that the member has never served, so it has no data to lose.
func GrantLateMember(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool {
		hasNoData := m.NeverServed && !m.StartGranted && !m.Recorded
		return m.InitialMember && m.Role == model.Voter && hasNoData && !m.Leaving()
	})
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.GrantEmptyStart{Member: m.Ref()}, reasons.AdmittingMember,
		fmt.Sprintf("%s has never served: allowing it to start once on an empty volume", m.Name))
}

// RemoveUnknownMember handles an entry of etcd's member list that has no EtcdMember. It removes the entry only if the operator once added
// that member, and its volume is gone.
func RemoveUnknownMember(c model.Cluster) (model.Decision, bool) {
	if len(c.UnknownMembers) == 0 {
		return model.NoDecision()
	}
	s := c.UnknownMembers[0]
	id := fmt.Sprintf("%x (%s)", s.ID, s.PeerURL)
	switch {
	case s.External:
		return model.Stall(reasons.UnknownMember,
			fmt.Sprintf("etcd still lists the external member %s, but spec.join was removed: set it again, or "+
				"run etcd-migrate join with --finish or --undo", id))
	case s.Member == "":
		return model.Stall(reasons.UnknownMember,
			fmt.Sprintf("etcd lists member %s, which has no EtcdMember and was not created by this operator: "+
				"the membership is not changed until you remove it from etcd (etcdctl member remove)", id))
	case awaitsRemains(c, s):
		return model.WaitFor(reasons.UnknownMember,
			fmt.Sprintf("etcd lists member %s, which has no EtcdMember: waiting until its Pod and volume are gone", id), progress.RetryDelay)
	case s.Name != "" && !s.Learner && c.ManualReplacement:
		return model.Stall(reasons.UnknownMember, fmt.Sprintf("etcd lists member %s, whose EtcdMember and volume are gone: "+
			"remove it from etcd, or set spec.memberReplacement.mode to Automatic", id))
	}
	if refusal := safety.MayRemove(c, s.AsMember()); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.RemovalRefused,
			fmt.Sprintf("cannot remove member %s, whose EtcdMember and volume are gone: %s", id, refusal), refusal, progress.RetryDelay)
	}
	return model.AskEtcd(model.RemoveUnknownMember{ID: s.ID}, reasons.RemovingStranger,
		fmt.Sprintf("removing member %s from etcd: its EtcdMember and volume are gone", id))
}

// awaitsRemains reports whether the removal of s from etcd must wait until its Pod or volume is gone. A learner's Pod is ignored: on a dead
// node, it would block all repairs.
func awaitsRemains(c model.Cluster, s model.UnknownMember) bool {
	return s.Remains && (!s.Learner || slices.ContainsFunc(c.Orphans, func(o model.Orphan) bool { return o.Member == s.Member }))
}

// DeleteExpiredVolumes deletes a volume that was set aside for KeepSetAsideFor, but only while the cluster has all desired voters.
func DeleteExpiredVolumes(c model.Cluster) (model.Decision, bool) {
	if c.Count(model.IsVoter) < c.Want {
		return model.NoDecision()
	}
	for _, a := range c.SetAside {
		if a.Since >= c.KeepSetAsideFor {
			return model.TakeStep(model.DropVolume{Volume: a.Volume}, reasons.DeletingVolume,
				fmt.Sprintf("deleting PVC %s: it was set aside (taken out of use) more than %s ago", a.Volume, c.KeepSetAsideFor))
		}
	}
	return model.NoDecision()
}

// RecordMembers writes the member ID and the volume of a member that responds into its EtcdMember's status, and later also that it votes.
func RecordMembers(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool {
		isConfirmed := c.HasMemberList && m.Responded() && m.Role != model.Unlisted
		isNewVoter := m.Role == model.Voter && !m.RecordedVoter
		return isConfirmed && !m.Leaving() && (!m.Recorded || isNewVoter)
	})
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.RecordMember{Member: m.Ref(), Voter: m.Role == model.Voter}, reasons.RecordingMember,
		fmt.Sprintf("recording the volume of %s and its member ID %x", m.Name, m.ID))
}

// EnsureVolumeRetention corrects the owner reference of a volume, which decides whether the volume is deleted with the cluster. It comes
// before members are recorded, and so before the client Service exists: the cluster may be deleted at any moment.
func EnsureVolumeRetention(c model.Cluster) (model.Decision, bool) {
	if len(c.WrongOwners) == 0 {
		return model.NoDecision()
	}
	o := c.WrongOwners[0]
	if o.Retain {
		return model.TakeStep(model.SetVolumeRetention(o), reasons.RetainingVolume,
			fmt.Sprintf("marking PVC %s to be kept when the cluster is deleted", o.Volume))
	}
	return model.TakeStep(model.SetVolumeRetention(o), reasons.OwningVolume,
		fmt.Sprintf("marking PVC %s to be deleted with the cluster", o.Volume))
}
