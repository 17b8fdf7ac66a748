package observe

import (
	"cmp"
	"fmt"
	"net"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// This file observes the Pods that inspect a volume, and send its data to the successor.

// findInspectionPod adds the progress of these Pods to source.
func (ro *RecoveryObserver) findInspectionPod(source *RecoverySource) {
	if source.Restore == nil || source.Restore.Source.PVC == nil {
		return
	}
	if own := ro.ownPVCOfSuccessor(); own != nil && own.Name == source.Name && !source.MightBeEmpty { // etcd has opened it there
		source.State = model.Read
		return
	}
	source.senderPod = ro.findPod(resource.InspectionPodName(ro.cluster, source.Name, source.InUse))
	source.inspectionPod = cmp.Or(source.senderPod, ro.currentPreview(source))
	if intent.HasSpeculativeSuccessor(ro.cluster) {
		source.senderPod = ro.findPod(resource.SenderPodName(ro.cluster, source.Name))
	}
	source.setDelay(source.senderPod)
	source.setDelay(source.inspectionPod)
	source.isOutdated = ro.isPreviewOutdated(source)
	switch {
	case source.isOutdated: // until another Pod has read the volume
		source.State = model.Reading
	case source.inspectionPod != nil && source.Kind == model.OnVolume:
		source.setInspection(source.inspectionPod)
		ro.checkChosenVolume(source)
	}
	ro.setSender(source)
	awaited := source.senderPod
	if source.State == model.Reading {
		awaited = source.inspectionPod
	}
	source.IsNodeFull = awaited != nil && shortageOf(awaited) == model.LacksNodeCapacity
}

// currentPreview returns the inspection Pod from before the request, if it still counts.
func (ro *RecoveryObserver) currentPreview(source *RecoverySource) *corev1.Pod {
	r := intent.ActiveRecovery(ro.cluster)
	pod := ro.findPod(resource.PreviewPodName(ro.cluster, source.Name))
	m := findMember(ro.membersAndSpares, source.Member)
	if r == nil || pod == nil || m == nil || !source.InUse {
		return nil
	}
	var result RecoverySource
	result.setInspection(pod)
	preview := recovery.Preview{
		State:            result.State,
		AgeAtRequest:     r.StartedAt.Sub(pod.CreationTimestamp.Time),
		MemberResponds:   cmp.Or(m.Probe.Status, m.survivorStatus) != nil,
		IsOfSpare:        intent.IsSpare(m.Object),
		IsOtherConfirmed: r.Data != nil && r.Data.Name != source.Name,
	}
	if !preview.IsCurrent() {
		return nil
	}
	return pod
}

// isPreviewOutdated reports whether the volume was damaged after its inspection. A request needs no such check: it inspects the volume
// again when the member has stopped.
func (ro *RecoveryObserver) isPreviewOutdated(source *RecoverySource) bool {
	m := findMember(ro.membersAndSpares, source.Member)
	if intent.ActiveRecovery(ro.cluster) != nil || source.inspectionPod == nil || m == nil {
		return false
	}
	f := m.Object.Status.Failure
	return f != nil && f.Since != nil && recovery.IsInspectionOutdated(source.inspectionPod.CreationTimestamp.Time, f.Reason, f.Since.Time)
}

func (s *RecoverySource) setDelay(pod *corev1.Pod) {
	if pod == nil || memberpod.HasEnded(pod) {
		return
	}
	if why := podDelay(pod, resource.LastInspectionContainer(pod)); why != "" {
		s.Why = ": " + why
	}
}

func (ro *RecoveryObserver) setSender(source *RecoverySource) {
	source.Sender = model.NoSender
	pod := source.senderPod
	if pod == nil {
		return
	}
	source.Sender = model.SenderStarting
	if kube.ResultOf(pod, resource.SenderContainer).State != kube.Running || pod.Status.PodIP == "" || pod.DeletionTimestamp != nil {
		return
	}
	source.Sender = model.SenderReady
	source.Address = task.Sender{
		Name: pod.Name, Address: net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(identity.PeerPort)), Source: source.Name,
		InUse: source.InUse && !intent.HasSpeculativeSuccessor(ro.cluster),
	}
	if to := ro.SuccessorPod(); to != nil && resource.SenderOf(to) == source.Address {
		source.Sender = model.SenderKnown
	}
}

func (s *RecoverySource) setInspection(pod *corev1.Pod) {
	switch report, ok := inspectionOf(pod); {
	case !ok:
		s.State = model.Reading
	case report.Reason == task.SnapshotDamaged: // the volume has no snapshot
		s.reject(OneLine(report.Message))
	case report.Member == nil:
		s.reject(OneLine(fmt.Sprintf("%s: %s", report.Reason, report.Message)))
	default:
		m := report.Member
		s.State = model.Read
		s.Bytes = max(s.Bytes, m.Bytes)
		s.LogBytes = m.LogBytes
		s.isLocked = m.Revision == 0
		if s.Original == "" {
			s.ClusterID = m.ClusterID
			s.Term = m.Term
			s.Index = m.Index
			s.Revision = max(s.Revision, m.Revision)
		}
	}
}

// inspectionOf returns the report of an inspection Pod, and false if there is none yet.
func inspectionOf(pod *corev1.Pod) (task.Report, bool) {
	agent := kube.ResultOf(pod, resource.AgentContainer)
	report := task.ParseReport(agent.Exit.Message)
	return report, agent.State == kube.Ended && report.Reason != task.Interrupted
}

// podDelay returns what keeps a container from starting, or an empty string.
func podDelay(pod *corev1.Pod, container string) string {
	why := cmp.Or(OneLine(kube.Unscheduled(pod)), waitingReason(kube.ResultOf(pod, container)))
	if why == "" && pod.Spec.NodeName != "" && pod.Status.PodIP == "" {
		return "the Pod " + pod.Name + " waits for its volumes or its network on the node " + pod.Spec.NodeName
	}
	return why
}
