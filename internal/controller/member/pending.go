package member

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
)

// +kubebuilder:rbac:groups="",resources=events,verbs=list

// pendingInterval is how old a Pod is when its Events are first read, and how often they are read again.
const pendingInterval = 10 * time.Second

// isPending reports whether Kubernetes has yet to start the member's Pod.
func (s *memberState) isPending() bool {
	return s.ownsPod() && (kube.IsBeingPrepared(s.pod) || unscheduledCondition(s.pod) != nil)
}

// readWait returns why the Pod is pending. Kubelets and autoscalers report that only in Events. If Events cannot be read, the previous
// explanation is kept.
func (r *Reconciler) readWait(ctx context.Context, s *memberState) provision.Wait {
	if !s.isPending() || r.Now().Sub(s.pod.CreationTimestamp.Time) < pendingInterval {
		return provision.Wait{}
	}
	var events corev1.EventList
	ofPod := client.MatchingFields{"involvedObject.uid": string(s.pod.UID)}
	if err := r.APIReader.List(ctx, &events, client.InNamespace(s.pod.Namespace), ofPod); err != nil {
		log.FromContext(ctx).V(1).Info("cannot read the Events of the Pod", "error", err.Error())
		if c := meta.FindStatusCondition(s.member.Status.Conditions, v1alpha2.ConditionPodPending); c != nil && s.isRecordedPod() {
			return provision.Wait{Reason: c.Reason, Message: c.Message}
		}
	}
	return provision.ExplainWait(s.pendingPod(events.Items, r.Now()))
}

// pendingPod converts the Pod and its Events into the input of the planner.
func (s *memberState) pendingPod(events []corev1.Event, now time.Time) provision.PendingPod {
	step := lastEvent(events, "FailedAttachVolume", "SuccessfulAttachVolume", "FailedMount", "NetworkNotReady", sandboxEvent, "Pulling")
	p := provision.PendingPod{
		Age: now.Sub(s.pod.CreationTimestamp.Time), Node: s.pod.Spec.NodeName, Unschedulable: unscheduledCondition(s.pod) != nil,
		ScaleUp:  quoteEvent(lastEvent(events, "TriggeredScaleUp", "Nominated")),
		LastStep: quoteEvent(step), SandboxFailed: step.Reason == sandboxEvent,
	}
	if strings.Contains(s.schedulingProblem, "unbound immediate PersistentVolumeClaims") {
		p.Unbound = s.schedulingProblem
	}
	return p
}

const sandboxEvent = "FailedCreatePodSandBox"

// lastEvent returns the newest Event with one of the reasons, or the zero value.
func lastEvent(events []corev1.Event, reasons ...string) (last corev1.Event) {
	for i := range events {
		if e := &events[i]; slices.Contains(reasons, e.Reason) && !e.LastTimestamp.Before(&last.LastTimestamp) {
			last = *e
		}
	}
	return last
}

func quoteEvent(e corev1.Event) string {
	if e.Reason == "" {
		return ""
	}
	return ": " + e.Reason + ": " + observe.OneLine(e.Message)
}
