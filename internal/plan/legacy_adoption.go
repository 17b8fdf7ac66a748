package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// LegacyAdoption is the state of a cluster that version 0.5 of the operator created, until this operator manages it like any other. Such a
// cluster keeps its Pods, volumes, names and settings. Only its records and labels change.
//
// The operator first records the state of the members, and changes labels last. It takes each step for all members before the next one
// begins. Every step can be repeated, and none affects version 0.5, which can manage the cluster again until the first new member joins.
type LegacyAdoption struct {
	InProgress      bool                // a member is not converted yet, or the status does not say that the legacy adoption is complete
	Unstarted       bool                // no member has ever had a Pod
	Phase           LegacyAdoptionPhase // as recorded in status; empty before the first step
	PhaseFor        time.Duration       // how long ago that phase began
	HasCertificates bool                // the certificates and CAs that the next Pods of the members mount exist
	Conflict        string              // why the cluster cannot be adopted until a user has repaired it; empty if it can
}

// AwaitsCertificates reports whether the operator cannot query the members yet.
func (a LegacyAdoption) AwaitsCertificates() bool { return a.InProgress && !a.HasCertificates }

// LegacyAdoptionPhase is the progress of a legacy adoption.
type LegacyAdoptionPhase string

// Phases of a legacy adoption.
const (
	LegacyAdoptionPreparing LegacyAdoptionPhase = "Preparing" // members get records and labels
	LegacyAdoptionSettling  LegacyAdoptionPhase = "Settling"  // all Pods have their labels; see settlingTime
	LegacyAdoptionComplete  LegacyAdoptionPhase = "Complete"
)

// settlingTime is how long Services keep their old selectors after all Pods have the new labels. The endpoints controller watches Pods and
// Services separately. If it saw the new selector before the new labels, the Service would have no endpoints.
const settlingTime = 10 * time.Second

const allLabelled = "all member Pods and PVCs have the labels of this operator version"

// isInherited reports whether version 0.5 of the operator created m, and m still lacks the status and annotations that this version needs.
func isInherited(m Member) bool { return m.Inherited }

// isVoterOnRecord reports whether m is known to vote, by etcd's member list or by its records while that cannot be read.
func isVoterOnRecord(m Member) bool { return m.Role == Voter && m.ID != 0 }

// adoptLegacyCluster decides the next step of a legacy adoption, and blocks all other rules until it is complete. To those rules,
// members without the new labels would seem to be missing, and their volumes would seem foreign.
func adoptLegacyCluster(c Cluster) (Decision, bool) {
	t := c.LegacyAdoption
	switch {
	case !t.InProgress:
		return noDecision()
	case len(c.WrongOwners) > 0 && c.WrongOwners[0].Retain: // first, because a user may delete a cluster that cannot be adopted
		return ensureVolumeRetention(c)
	case t.Unstarted:
		return startAgain(c)
	case t.Conflict != "":
		return stall(reasons.MadeByEarlierOperator, "cannot adopt this cluster, which an earlier operator version created: "+
			t.Conflict+"; the operator changes nothing until that is fixed")
	case t.Phase == "" || t.Phase == LegacyAdoptionComplete: // after an operator rollback, version 0.5 may have created more members
		return beginLegacyAdoption(c)
	case c.count(isInherited) > 0:
		return replaceRecords(c)
	}
	return finishLegacyAdoption(c)
}

// replaceRecords converts the voters that version 0.5 created, and removes its other members. First the certificates have to be copied,
// and the cluster ID recorded.
func replaceRecords(c Cluster) (Decision, bool) {
	switch {
	case !c.LegacyAdoption.HasCertificates:
		return waitFor(reasons.TakingOver, "waiting until the certificates of the members are copied"+prefixed(": ", c.TLSProblem),
			progress.RetryDelay)
	case !c.isFormed() && c.ObservedID != 0:
		return takeStep(RecordCluster{c.ObservedID}, reasons.TakingOver, fmt.Sprintf("recording the cluster ID %x", c.ObservedID))
	case !c.isFormed():
		return waitFor(reasons.TakingOver, "the cluster ID is not recorded: waiting until a member responds"+memberProblems(c.Members),
			progress.RetryDelay)
	}
	if d, ok := convertMembers(c); ok {
		return d, ok
	}
	return removeUnfinishedMembers(c)
}

// beginLegacyAdoption records the first phase. If all members are converted, the adoption was done before, and only its status was lost.
func beginLegacyAdoption(c Cluster) (Decision, bool) {
	if c.count(isInherited) == 0 && c.count(lacksLabels) == 0 {
		return takeStep(RecordTakeOver{LegacyAdoptionSettling}, reasons.TakingOver, allLabelled)
	}
	return takeStep(RecordTakeOver{LegacyAdoptionPreparing}, reasons.TakingOver,
		"adopting a cluster that an earlier operator version created; its Pods, volumes and settings are unchanged")
}

// startAgain deletes the EtcdMembers of a cluster that has never started. Then the operator creates it like any other. The volumes stay.
func startAgain(c Cluster) (Decision, bool) {
	const why = "the cluster has never started, so the operator creates new members"
	m := c.Members[0]
	switch {
	case c.LegacyAdoption.Phase != LegacyAdoptionComplete:
		return takeStep(RecordTakeOver{LegacyAdoptionComplete}, reasons.TakingOver, why)
	case !m.VolumeShared:
		return takeStep(ShareVolume{m.Name}, reasons.TakingOver, "making the cluster an owner of the volume of "+m.Name)
	case m.BeingDeleted:
		return takeStep(ReleaseMember{m.Name}, reasons.TakingOver, "deleting the EtcdMember of "+m.Name+": "+why)
	}
	return takeStep(DeleteMember{m.Name}, reasons.TakingOver, "deleting the EtcdMember of "+m.Name+": "+why)
}

func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

// convertMembers makes the cluster an owner of the volumes of inherited voters, and writes their member IDs, volumes and settings into
// their EtcdMembers. From then on, this operator creates their missing Pods.
func convertMembers(c Cluster) (Decision, bool) {
	voters := c.membersThat(func(m Member) bool { return isInherited(m) && isVoterOnRecord(m) })
	for _, m := range voters {
		if !m.VolumeShared {
			return takeStep(ShareVolume{m.Name}, reasons.TakingOver, "making the cluster an owner of the volume of "+m.Name)
		}
	}
	for _, m := range voters {
		if !m.Recorded {
			message := fmt.Sprintf("recording the volume of %s and its member ID %x", m.Name, m.ID)
			return takeStep(RecordMember{m.Ref(), true}, reasons.TakingOver, message)
		}
	}
	for _, m := range voters {
		return takeStep(ConvertMember{m.Name}, reasons.TakingOver, "recording the address, the data directory and the settings of "+m.Name)
	}
	return noDecision()
}

// removeUnfinishedMembers removes members that were about to join, or that have left. They have no vote. If members are missing afterwards,
// the operator adds new ones.
func removeUnfinishedMembers(c Cluster) (Decision, bool) {
	m, _ := c.firstMember(isInherited)
	switch {
	case !c.HasMemberList:
		return waitFor(reasons.TakingOver, fmt.Sprintf("waiting for etcd's member list, to find out whether %s is a member%s", m.Name,
			memberProblems(c.Members)), progress.RetryDelay)
	case m.Role == Unlisted && m.BeingDeleted:
		return takeStep(ReleaseMember{m.Name}, reasons.TakingOver, "deleting the EtcdMember of "+m.Name+": etcd does not list it")
	case m.Role == Unlisted:
		return takeStep(DeleteMember{m.Name}, reasons.TakingOver, "deleting the EtcdMember of "+m.Name+": it has not joined the cluster")
	}
	if refusal := MayRemove(c, m); !refusal.Allowed() {
		return waitForInvariant(reasons.TakingOver, fmt.Sprintf("cannot remove %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	return removeMember(c, m)
}

func lacksLabels(m Member) bool { return !m.Labelled }

// finishLegacyAdoption waits until all Pods and volumes have their labels, and then for settlingTime. It needs neither etcd nor
// certificates, because users may pause the cluster or change its settings meanwhile.
func finishLegacyAdoption(c Cluster) (Decision, bool) {
	m, unlabelled := c.firstMember(lacksLabels)
	switch t := c.LegacyAdoption; {
	case t.Phase == LegacyAdoptionPreparing && unlabelled:
		return waitFor(reasons.TakingOver,
			"waiting until the Pod and PVC of "+m.Name+" have the labels of this operator version", etcdDelay)
	case t.Phase == LegacyAdoptionPreparing:
		return takeStep(RecordTakeOver{LegacyAdoptionSettling}, reasons.TakingOver, allLabelled)
	case t.PhaseFor < settlingTime:
		return waitFor(reasons.TakingOver, "waiting until the Services' endpoints reflect the new labels of the Pods", settlingTime-t.PhaseFor)
	}
	return takeStep(RecordTakeOver{LegacyAdoptionComplete}, reasons.TakingOver, "adopted the cluster from the earlier operator version")
}
