package legacy

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// settlingTime is how long Services keep their old selectors after all Pods have the new labels. The endpoints controller watches Pods and
// Services separately. If it saw the new selector before the new labels, the Service would have no endpoints.
const settlingTime = 10 * time.Second

const allLabelled = "all member Pods and PVCs have the labels of this operator version"

// isInherited reports whether version 0.5 of the operator created m, and m still lacks the status and annotations that this version needs.
func isInherited(m model.Member) bool { return m.Inherited }

// isVoterOnRecord reports whether m is known to vote, by etcd's member list or by its records while that cannot be read.
func isVoterOnRecord(m model.Member) bool { return m.Role == model.Voter && m.ID != 0 }

// Adopt decides the next step of a legacy adoption, and blocks all other rules until it is complete. To those rules,
// members without the new labels would seem to be missing, and their volumes would seem foreign.
func Adopt(c model.Cluster) (model.Decision, bool) {
	t := c.LegacyAdoption
	switch {
	case !t.InProgress:
		return model.NoDecision()
	case len(c.WrongOwners) > 0 && c.WrongOwners[0].Retain: // first, because a user may delete a cluster that cannot be adopted
		return lifecycle.EnsureVolumeRetention(c)
	case t.Unstarted:
		return startAgain(c)
	case t.Conflict != "":
		return model.Stall(reasons.MadeByEarlierOperator, "cannot adopt this cluster, which an earlier operator version created: "+
			t.Conflict+"; the operator changes nothing until that is fixed")
	case t.Phase == "" || t.Phase == model.LegacyAdoptionComplete: // after an operator rollback, version 0.5 may have created more members
		return beginLegacyAdoption(c)
	case c.Count(isInherited) > 0:
		return replaceRecords(c)
	}
	return finishLegacyAdoption(c)
}

// replaceRecords converts the voters that version 0.5 created, and removes its other members. First the certificates have to be copied,
// and the cluster ID recorded.
func replaceRecords(c model.Cluster) (model.Decision, bool) {
	switch {
	case !c.LegacyAdoption.HasCertificates:
		return model.WaitFor(reasons.TakingOver, "waiting until the certificates of the members are copied"+prefixed(": ", c.TLSProblem),
			progress.RetryDelay)
	case !c.IsFormed() && c.ObservedID != 0:
		return model.TakeStep(model.RecordCluster{ClusterID: c.ObservedID}, reasons.TakingOver,
			fmt.Sprintf("recording the cluster ID %x", c.ObservedID))
	case !c.IsFormed():
		return model.WaitFor(reasons.TakingOver,
			"the cluster ID is not recorded: waiting until a member responds"+model.MemberProblems(c.Members),
			progress.RetryDelay)
	}
	if d, ok := convertMembers(c); ok {
		return d, ok
	}
	return removeUnfinishedMembers(c)
}

// beginLegacyAdoption records the first phase. If all members are converted, the adoption was done before, and only its status was lost.
func beginLegacyAdoption(c model.Cluster) (model.Decision, bool) {
	if c.Count(isInherited) == 0 && c.Count(lacksLabels) == 0 {
		return model.TakeStep(model.RecordTakeOver{Phase: model.LegacyAdoptionSettling}, reasons.TakingOver, allLabelled)
	}
	return model.TakeStep(model.RecordTakeOver{Phase: model.LegacyAdoptionPreparing}, reasons.TakingOver,
		"adopting a cluster that an earlier operator version created; its Pods, volumes and settings are unchanged")
}

// startAgain deletes the EtcdMembers of a cluster that has never started. Then the operator creates it like any other. The volumes stay.
func startAgain(c model.Cluster) (model.Decision, bool) {
	const why = "the cluster has never started, so the operator creates new members"
	m := c.Members[0]
	switch {
	case c.LegacyAdoption.Phase != model.LegacyAdoptionComplete:
		return model.TakeStep(model.RecordTakeOver{Phase: model.LegacyAdoptionComplete}, reasons.TakingOver, why)
	case !m.VolumeShared:
		return model.TakeStep(model.ShareVolume{Name: m.Name}, reasons.TakingOver, "making the cluster an owner of the volume of "+m.Name)
	case m.BeingDeleted:
		return model.TakeStep(model.ReleaseMember{Name: m.Name}, reasons.TakingOver, "deleting the EtcdMember of "+m.Name+": "+why)
	}
	return model.TakeStep(model.DeleteMember{Name: m.Name}, reasons.TakingOver, "deleting the EtcdMember of "+m.Name+": "+why)
}

func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

// convertMembers makes the cluster an owner of the volumes of inherited voters, and writes their member IDs, volumes and settings into
// their EtcdMembers. From then on, this operator creates their missing Pods.
func convertMembers(c model.Cluster) (model.Decision, bool) {
	voters := c.MembersThat(func(m model.Member) bool { return isInherited(m) && isVoterOnRecord(m) })
	for _, m := range voters {
		if !m.VolumeShared {
			return model.TakeStep(model.ShareVolume{Name: m.Name}, reasons.TakingOver, "making the cluster an owner of the volume of "+m.Name)
		}
	}
	for _, m := range voters {
		if !m.Recorded {
			message := fmt.Sprintf("recording the volume of %s and its member ID %x", m.Name, m.ID)
			return model.TakeStep(model.RecordMember{Member: m.Ref(), Voter: true}, reasons.TakingOver, message)
		}
	}
	for _, m := range voters {
		return model.TakeStep(model.ConvertMember{Name: m.Name}, reasons.TakingOver,
			"recording the address, the data directory and the settings of "+m.Name)
	}
	return model.NoDecision()
}

// removeUnfinishedMembers removes members that were about to join, or that have left. They have no vote. If members are missing afterwards,
// the operator adds new ones.
func removeUnfinishedMembers(c model.Cluster) (model.Decision, bool) {
	m, _ := c.FirstMember(isInherited)
	switch {
	case !c.HasMemberList:
		return model.WaitFor(reasons.TakingOver, fmt.Sprintf("waiting for etcd's member list, to find out whether %s is a member%s", m.Name,
			model.MemberProblems(c.Members)), progress.RetryDelay)
	case m.Role == model.Unlisted && m.BeingDeleted:
		return model.TakeStep(model.ReleaseMember{Name: m.Name}, reasons.TakingOver,
			"deleting the EtcdMember of "+m.Name+": etcd does not list it")
	case m.Role == model.Unlisted:
		return model.TakeStep(model.DeleteMember{Name: m.Name}, reasons.TakingOver,
			"deleting the EtcdMember of "+m.Name+": it has not joined the cluster")
	}
	if refusal := safety.MayRemove(c, m); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.TakingOver, fmt.Sprintf("cannot remove %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	return lifecycle.RemoveMember(c, m)
}

func lacksLabels(m model.Member) bool { return !m.Labelled }

// finishLegacyAdoption waits until all Pods and volumes have their labels, and then for settlingTime. It needs neither etcd nor
// certificates, because users may pause the cluster or change its settings meanwhile.
func finishLegacyAdoption(c model.Cluster) (model.Decision, bool) {
	m, unlabelled := c.FirstMember(lacksLabels)
	switch t := c.LegacyAdoption; {
	case t.Phase == model.LegacyAdoptionPreparing && unlabelled:
		return model.WaitFor(reasons.TakingOver,
			"waiting until the Pod and PVC of "+m.Name+" have the labels of this operator version", model.EtcdDelay)
	case t.Phase == model.LegacyAdoptionPreparing:
		return model.TakeStep(model.RecordTakeOver{Phase: model.LegacyAdoptionSettling}, reasons.TakingOver, allLabelled)
	case t.PhaseFor < settlingTime:
		return model.WaitFor(reasons.TakingOver, "waiting until the Services' endpoints reflect the new labels of the Pods",
			settlingTime-t.PhaseFor)
	}
	return model.TakeStep(model.RecordTakeOver{Phase: model.LegacyAdoptionComplete}, reasons.TakingOver,
		"adopted the cluster from the earlier operator version")
}
