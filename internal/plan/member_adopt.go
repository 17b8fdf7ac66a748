package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// adoptVolumes handles volumes whose EtcdMember is gone. If the volume belongs to a voter, the EtcdMember is created again. Otherwise the
// volume is set aside: taken out of use, but kept for a while. etcd's member list decides which case applies. Without the list, only a
// volume that is known to be a voter's is adopted, and the others are left unchanged.
func adoptVolumes(c Cluster) (Decision, bool) {
	if !c.isFormed() {
		return noDecision()
	}
	for _, o := range c.Orphans {
		if c.wasRefused(AdoptVolume{o.Member}) || c.wasRefused(SetAside{o.Volume}) {
			continue
		}
		listed := slices.ContainsFunc(c.UnknownMembers, func(s UnknownMember) bool { return !s.Learner && s.Member == o.Member })
		switch {
		case listed, c.isOfVoter(o) && !c.HasMemberList:
			return takeStep(AdoptVolume{o.Member}, reasons.AdoptingVolume,
				fmt.Sprintf("recreating the EtcdMember of the voter %s, because PVC %s has its data", o.Member, o.Volume))
		case c.HasMemberList:
			return takeStep(SetAside{o.Volume}, reasons.SettingVolumeAside,
				fmt.Sprintf("setting PVC %s aside (retained, but unused): it has no EtcdMember, and etcd does not list %s as a voter", o.Volume,
					o.Member))
		}
	}
	return inheritVolumes(c)
}

// inheritVolumes sets aside the volumes of a previous cluster that c was restored from. From then on, they can expire or be reused.
func inheritVolumes(c Cluster) (Decision, bool) {
	for _, volume := range c.Origin.RestoredVolumes {
		if step := (InheritVolume{volume}); !c.wasRefused(step) {
			return takeStep(step, reasons.SettingVolumeAside, fmt.Sprintf("setting PVC %s aside: its data is restored, "+
				"and it expires after %s, once the cluster has all its members", volume, c.KeepSetAsideFor))
		}
	}
	return noDecision()
}

// isOfVoter reports whether a volume belongs to a voter. A sole initial member is a voter even before its volume is annotated.
func (c Cluster) isOfVoter(o Orphan) bool {
	isOnlyVolume := len(c.Members) == 0 && len(c.Orphans) == 1
	wasOnlyMember := slices.Equal(c.InitialMembers, []string{o.Member})
	return o.Voter || (isOnlyVolume && wasOnlyMember)
}

// restoreRecords fills in the status of a voter that lacks its member ID, from the annotation of its volume. This is needed, for example,
// after adoptVolumes has created the EtcdMember again.
func restoreRecords(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return m.VolumeRecordsVote && !m.Recorded && !m.Leaving() })
	if !ok {
		return noDecision()
	}
	return takeStep(RestoreRecord{m.Name}, reasons.RecordingMember,
		fmt.Sprintf("restoring the member ID and voter role in the status of %s from its PVC annotation", m.Name))
}

// grantLateMember lets an initial member start on an empty volume although the others have formed the cluster without it. That is safe
// because etcd reports that the member has never served, so it has no data to lose.
func grantLateMember(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool {
		hasNoData := m.NeverServed && !m.StartGranted && !m.Recorded
		return m.InitialMember && m.Role == Voter && hasNoData && !m.Leaving()
	})
	if !ok {
		return noDecision()
	}
	return takeStep(GrantEmptyStart{m.Ref()}, reasons.AdmittingMember,
		fmt.Sprintf("%s has never served: allowing it to start once on an empty volume", m.Name))
}

// removeUnknownMember handles an entry of etcd's member list that has no EtcdMember. It removes the entry only if the operator once added
// that member, and its volume is gone.
func removeUnknownMember(c Cluster) (Decision, bool) {
	if len(c.UnknownMembers) == 0 {
		return noDecision()
	}
	s := c.UnknownMembers[0]
	id := fmt.Sprintf("%x (%s)", s.ID, s.PeerURL)
	switch {
	case s.External:
		return stall(reasons.UnknownMember, fmt.Sprintf("etcd still lists the external member %s, but spec.join was removed: set it again, or "+
			"run etcd-migrate join with --finish or --undo", id))
	case s.Member == "":
		return stall(reasons.UnknownMember, fmt.Sprintf("etcd lists member %s, which has no EtcdMember and was not created by this operator: "+
			"the membership is not changed until you remove it from etcd (etcdctl member remove)", id))
	case c.awaitsRemains(s):
		return waitFor(reasons.UnknownMember,
			fmt.Sprintf("etcd lists member %s, which has no EtcdMember: waiting until its Pod and volume are gone", id), progress.RetryDelay)
	case s.Name != "" && !s.Learner && c.ManualReplacement:
		return stall(reasons.UnknownMember, fmt.Sprintf("etcd lists member %s, whose EtcdMember and volume are gone: "+
			"remove it from etcd, or set spec.memberReplacement.mode to Automatic", id))
	}
	if refusal := MayRemove(c, s.asMember()); !refusal.Allowed() {
		return waitForInvariant(reasons.RemovalRefused,
			fmt.Sprintf("cannot remove member %s, whose EtcdMember and volume are gone: %s", id, refusal), refusal, progress.RetryDelay)
	}
	return askEtcd(RemoveUnknownMember{s.ID}, reasons.RemovingStranger,
		fmt.Sprintf("removing member %s from etcd: its EtcdMember and volume are gone", id))
}

// awaitsRemains reports whether the removal of s from etcd must wait until its Pod or volume is gone. A learner's Pod is ignored: on a dead
// node, it would block all repairs.
func (c Cluster) awaitsRemains(s UnknownMember) bool {
	return s.Remains && (!s.Learner || slices.ContainsFunc(c.Orphans, func(o Orphan) bool { return o.Member == s.Member }))
}

// deleteExpiredVolumes deletes a volume that was set aside for KeepSetAsideFor, but only while the cluster has all desired voters.
func deleteExpiredVolumes(c Cluster) (Decision, bool) {
	if c.count(isVoter) < c.Want {
		return noDecision()
	}
	for _, a := range c.SetAside {
		if a.Since >= c.KeepSetAsideFor {
			return takeStep(DropVolume{a.Volume}, reasons.DeletingVolume,
				fmt.Sprintf("deleting PVC %s: it was set aside (taken out of use) more than %s ago", a.Volume, c.KeepSetAsideFor))
		}
	}
	return noDecision()
}
