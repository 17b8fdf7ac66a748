package member

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// updateStatus writes the status of the member if it has changed, and records Events for a new failure and for the expansion of the volume.
// stepErr is the error of this reconcile's step, if any.
func (r *Reconciler) updateStatus(ctx context.Context, s *memberState, next provision.Decision, stepErr error) error {
	if !s.member.DeletionTimestamp.IsZero() {
		return nil
	}
	changed := s.member.DeepCopy()
	now := metav1.NewTime(r.Now())
	changed.Status.Failure = s.mergeFailure(s.findFailure(next), now)
	s.setFacts(&changed.Status)
	conditions := condition.NewWriter(&changed.Status.Conditions, changed.Generation, now.Time)
	conditions.Put(s.readyCondition(&changed.Status, next, stepErr))
	conditions.Put(s.joinedCondition())
	conditions.Put(s.driftedCondition(&changed.Status))
	s.setExpanding(conditions)
	s.setModifying(conditions)
	conditions.SetWhile(v1alpha2.ConditionPodPending, s.wait.Reason != "", s.wait.Reason, s.wait.Message)
	intent.ClampFutureConditions(now, changed.Status.Conditions)
	if equality.Semantic.DeepEqual(s.member.Status, changed.Status) {
		return nil
	}
	if err := client.IgnoreNotFound(kube.PatchStatus(ctx, r.Client, s.member, changed)); err != nil {
		return err
	}
	r.recordFailureEvent(s.member, changed.Status.Failure)
	r.recordExpansionEvent(s, changed)
	return nil
}

// recordFailureEvent warns of a failure that the member's status did not have before.
func (r *Reconciler) recordFailureEvent(m *v1alpha2.EtcdMember, found *v1alpha2.MemberFailure) {
	removedByOperator := m.Spec.Removal != nil && m.Spec.Removal.Reason != reasons.RemovedFromEtcd
	switch before := m.Status.Failure; {
	case found == nil, before != nil && before.Reason == found.Reason:
	case found.Reason == v1alpha2.FailureRemovedFromEtcd && removedByOperator: // expected, so no warning
	default:
		r.Recorder.Eventf(m, nil, corev1.EventTypeWarning, found.Reason, "Observe", "%s", found.Message)
	}
}

// setFacts sets the fields that follow from the observed objects. It leaves the fields of the cluster controller
// unchanged.
func (s *memberState) setFacts(st *v1alpha2.EtcdMemberStatus) {
	st.ObservedGeneration = s.member.Generation
	st.Selector = identity.MemberSelector(s.member)
	st.NodeName = s.lastNodeName()
	st.PVCName = ""
	st.VolumeUID = string(s.volumeUID())
	if s.ownsPVC() && !s.inMemory() {
		st.PVCName = s.pvc.Name
	}
	st.PodName = ""
	st.PodUID = ""
	st.Version = ""
	st.Replicas = 0
	if s.ownsPod() {
		st.PodName = s.pod.Name
		st.PodUID = string(s.pod.UID)
		st.Version = memberpod.VersionOf(s.pod)
		st.Replicas = 1
	}
}

func (s *memberState) readyCondition(st *v1alpha2.EtcdMemberStatus, next provision.Decision, stepErr error) metav1.Condition {
	c := metav1.Condition{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse}
	spec := s.member.Spec
	switch {
	case spec.Removal != nil:
		c.Reason = v1alpha2.ReasonMemberLeaving
		c.Message = "the member is being removed from the cluster: " + spec.Removal.Reason
	case spec.Dormant:
		c.Reason = v1alpha2.ReasonMemberDormant
		c.Message = "the member is paused and keeps its volume"
	case s.isServing(st):
		c.Status = metav1.ConditionTrue
		c.Reason = v1alpha2.ReasonMemberServing
		c.Message = s.servingMessage()
	case st.Failure != nil:
		c.Reason = st.Failure.Reason
		c.Message = strings.TrimSuffix(st.Failure.Message+"; "+s.deletionObstacle, "; ")
	case stepErr != nil:
		c.Reason = v1alpha2.ReasonMemberStarting
		c.Message = stepErr.Error()
	case next.Message != "":
		c.Reason = v1alpha2.ReasonMemberStarting
		c.Message = cmp.Or(s.deletionObstacle, next.Message)
	case !hasEtcdStarted(s.pod):
		c.Reason = v1alpha2.ReasonMemberStarting
		c.Message = cmp.Or(s.wait.Message, s.fetchProgress, "etcd is starting")
	case !s.member.Status.IsVoter:
		c.Reason = v1alpha2.ReasonMemberStarting
		c.Message = "etcd is running, but the member is not a voter yet"
	default:
		c.Reason = v1alpha2.ReasonMemberNotServing
		c.Message = "etcd is running, but does not serve linearizable reads"
	}
	if len(s.labelsRefused) > 0 {
		c.Message += "; Kubernetes refuses to correct labels or annotations: " + strings.Join(slices.Sorted(maps.Values(s.labelsRefused)), "; ")
	}
	return c
}

// isServing reports whether the Pod is ready and has no failure. If Kubernetes only rejects the next Pod, the current
// one still serves.
func (s *memberState) isServing(st *v1alpha2.EtcdMemberStatus) bool {
	return kube.IsReady(s.pod) && (st.Failure == nil || concernsNextPod(st.Failure.Reason))
}

// concernsNextPod reports whether a failure only prevents the creation of the next Pod, and leaves the running one unaffected.
func concernsNextPod(reason string) bool {
	return reason == v1alpha2.FailurePodRefused || reason == v1alpha2.FailureWebhookUnavailable
}

func (s *memberState) servingMessage() string {
	text := "etcd serves linearizable reads"
	if s.podRefusal != "" {
		text += "; the Pod is not restarted, because Kubernetes rejects the Pod that would replace it: " + s.podRefusal
	}
	if s.deletionObstacle != "" {
		text += "; " + s.deletionObstacle
	}
	return text
}

func (s *memberState) joinedCondition() metav1.Condition {
	if s.member.Status.IsVoter {
		return metav1.Condition{
			Type: v1alpha2.ConditionJoined, Status: metav1.ConditionTrue, Reason: v1alpha2.ReasonMemberVoter,
			Message: fmt.Sprintf("the member is a voter with the ID %s", s.member.Status.MemberID),
		}
	}
	return metav1.Condition{
		Type: v1alpha2.ConditionJoined, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonMemberNotYetVoter,
		Message: "the member is not recorded as a voter yet",
	}
}

func (s *memberState) driftedCondition(st *v1alpha2.EtcdMemberStatus) metav1.Condition {
	if st.Version != "" && st.Version != s.member.Spec.Version {
		return metav1.Condition{
			Type: v1alpha2.ConditionVersionDrifted, Status: metav1.ConditionTrue, Reason: v1alpha2.ReasonMemberVersionDiffers,
			Message: fmt.Sprintf("the Pod runs version %s, but the spec asks for %s", st.Version, s.member.Spec.Version),
		}
	}
	return metav1.Condition{
		Type: v1alpha2.ConditionVersionDrifted, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonMemberVersionAsDesired,
		Message: "no version drift between the spec and the Pod",
	}
}

func hasEtcdStarted(pod *corev1.Pod) bool {
	c := memberpod.EtcdStatus(pod)
	return c != nil && c.Started != nil && *c.Started
}

func isEtcdRunning(pod *corev1.Pod) bool {
	c := memberpod.EtcdStatus(pod)
	return c != nil && c.State.Running != nil
}
