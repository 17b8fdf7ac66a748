package lifecycle

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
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
