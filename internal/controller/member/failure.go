package member

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// findFailure returns why the member cannot serve, nil if nothing is wrong. The same failure always has the same
// text.
//
// A problem of the volume or the node explains a problem of the Pod, so it is reported first, unless the Pod shows
// that the data is lost.
func (s *memberState) findFailure(next provision.Decision) *finding {
	switch {
	case next.Failure != "":
		return &finding{Reason: next.Failure, Message: next.Message}
	case s.podRefusal != "":
		return &finding{Reason: v1alpha2.FailurePodRefused, Message: s.podRefusal}
	case s.webhookProblem != "":
		return &finding{Reason: v1alpha2.FailureWebhookUnavailable, Message: s.webhookProblem}
	}
	f := s.blameCustomization(podFailure(s.pod))
	if node := s.nodeFailure(); node != nil && !requiresReplacement(f) {
		return node
	}
	if f != nil {
		if f.Reason == v1alpha2.FailureUnschedulable {
			f.Message = s.unscheduledMessage()
		}
		f.Message += s.configurationHint(f.Reason)
		if f.accessDenied {
			f.Message += s.accessHint()
		}
	}
	return f
}

// requiresReplacement reports whether the failure alone proves that the member has to be replaced, whatever happens
// to its node.
func requiresReplacement(f *finding) bool {
	return f != nil && safety.Judge(model.Finding{Reason: f.Reason, Conclusive: f.Proven}).Lost
}

// finding is a failure as this reconcile observes it, before it is merged with the recorded one. Its field Times counts the exits that the
// status of the container shows, which are at most two.
type finding struct {
	v1alpha2.MemberFailure
	previousDiffers bool // the exit before the last one is known, and had another reason
	isStoreFailure  bool // the store does not deliver the snapshot
	accessDenied    bool // the store denies access to the snapshot
}

// mergeFailure combines the failure that was found now with the recorded one. The result shows since when the failure
// lasts, and how often it occurred in a row. now is the time of the observation.
//
// Kubernetes shows only the last two exits of a container. So each reconcile adds the exits since the last recorded restart.
// Example: status.failure counts 3 exits up to restart 5, and the container has restarted 6 times now: that makes 4.
func (s *memberState) mergeFailure(found *finding, now metav1.Time) *v1alpha2.MemberFailure {
	before := s.member.Status.Failure
	switch {
	case found == nil && s.isUnresolved(before):
		unresolved := before.DeepCopy()
		if !s.isRecordedPod() {
			unresolved.RestartCount = noExitCounted
		}
		return unresolved
	case found == nil:
		return nil
	case before == nil, before.Reason != found.Reason, before.Since == nil,
		// The spec has changed since the recorded rejection, so this rejection is a new failure.
		found.Reason == v1alpha2.FailurePodRefused && s.member.Status.ObservedGeneration != s.member.Generation:
		found.Since = &now
		return &found.MemberFailure
	}
	found.keepPullProblem(before)
	found.Since = before.Since.DeepCopy()
	if !now.IsZero() {
		intent.ClampFuture(now, found.Since)
	}
	if found.Times == 0 || found.previousDiffers {
		return &found.MemberFailure
	}
	countedRestarts := int32(noExitCounted)
	if s.isRecordedPod() {
		countedRestarts = before.RestartCount
	}
	found.Times = before.Times + max(0, min(found.RestartCount-countedRestarts, found.Times))
	return &found.MemberFailure
}

// noExitCounted takes the place of the recorded restart count while no exit of the current Pod has been counted.
const noExitCounted = -1

// isRecordedPod reports whether the recorded status is about the current Pod.
func (s *memberState) isRecordedPod() bool {
	return s.pod != nil && string(s.pod.UID) == s.member.Status.PodUID
}

// isUnresolved reports whether a recorded exit of etcd still describes the state of the data. It does until etcd has
// started again, even if the Pod that exited is gone.
func (s *memberState) isUnresolved(before *v1alpha2.MemberFailure) bool {
	return before != nil && before.Times > 0 && !s.member.Spec.Dormant && !hasEtcdStarted(s.pod)
}

// podFailure returns why a Pod cannot serve, nil if nothing is wrong.
func podFailure(pod *corev1.Pod) *finding {
	if pod == nil || !pod.DeletionTimestamp.IsZero() {
		return nil
	}
	if c := unscheduledCondition(pod); c != nil {
		return &finding{Reason: v1alpha2.FailureUnschedulable, Message: c.Message}
	}
	all := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	for _, c := range all {
		if f := containerFailure(c); f != nil && memberpod.IsOwnContainer(c.Name) {
			if f.Reason == v1alpha2.FailureCrashing && memberpod.Crashes(pod, c) < crashLoopRestarts {
				continue
			}
			if f.Reason == v1alpha2.FailureCrashing && memberpod.HidesFailures(pod) {
				f.Times = 0 // this Pod does not show the cause, which may be a full volume: do not replace the member for it
			}
			return f
		}
	}
	return sidecarFailure(all)
}

// unscheduledMessage returns why no node accepts the Pod.
func (s *memberState) unscheduledMessage() string {
	if s.placement.cordonedNode == "" {
		return s.schedulingProblem
	}
	return fmt.Sprintf("the member's volume is on the node %s, which is cordoned: uncordon the node, or replace the member with "+
		"\"kubectl -n %s annotate etcdmember %s %s=true\"",
		s.placement.cordonedNode, s.member.Namespace, s.member.Name, v1alpha2.AnnotationReplace)
}

// unscheduledCondition returns the condition that reports that no node can run the Pod, nil if there is none.
func unscheduledCondition(pod *corev1.Pod) *corev1.PodCondition {
	if pod == nil {
		return nil
	}
	for i, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable {
			return &pod.Status.Conditions[i]
		}
	}
	return nil
}

func containerFailure(c corev1.ContainerStatus) *finding {
	reason, message := waitingFailure(c)
	switch {
	case reason == v1alpha2.FailureImage, reason != "" && !isFetchContainer(c):
		return &finding{Reason: reason, Message: message}
	case isFetchContainer(c):
		return fetchFailure(c)
	}
	return exitFailure(c)
}

// minimumStorage is the smallest volume on which etcd starts: two WAL files of 64 MB each, and some space for the
// database.
var minimumStorage = apiresource.MustParse("192Mi")

// configurationHint returns advice for a failure that may come from the configuration of the member.
func (s *memberState) configurationHint(reason string) string {
	size := intent.UsableSize(s.member)
	switch {
	case reason == v1alpha2.FailureDiskFull && size.Cmp(minimumStorage) < 0:
		return fmt.Sprintf(" (etcd allocates two WAL files of 64 MB each before it writes data: spec.storage.size is %s and "+
			"should be at least %s)", size.String(), minimumStorage.String())
	case reason == v1alpha2.FailureOutOfMemory && s.inMemory():
		return " (with storage.medium Memory, the data also counts towards this limit)"
	case reason == v1alpha2.FailureOutOfMemory:
		return " (etcd keeps recent Raft entries in memory, whatever their size: raise the limit, or lower options.snapshotCatchUpEntries)"
	case reason == v1alpha2.FailureDiskFull:
		return " (the volume holds the database, the WAL, and any file that was saved there, as by etcdctl: raise spec.storage.size, " +
			"and with large values lower options.snapshotCount; replacing the member removes other files)"
	case reason == v1alpha2.FailureUnschedulable && !s.member.Spec.Bootstrap && !s.member.Status.IsVoter && !s.member.Spec.Spare:
		return " (a new member starts before the member that it replaces is removed: the cluster needs capacity for one more member, " +
			"and one more node if members must not share a node)"
	default:
		return ""
	}
}
