package cluster

import (
	"context"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/history"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// maxMessageBytes leaves space for the rule in the note of an Event, which is limited to 1024 bytes.
const maxMessageBytes = 960

// eventNote returns the message of a decision, followed by its rule. docs/reference/rules.md lists the rules.
func eventNote(d model.Decision) string { return fitEvent(d.Message) + " [rule: " + d.Rule + "]" }

func fitEvent(message string) string {
	if len(message) > maxMessageBytes {
		return strings.ToValidUTF8(message[:maxMessageBytes], "") + "…"
	}
	return message
}

func logStep(ctx context.Context, d model.Decision, stepErr error) {
	logger := log.FromContext(ctx).WithValues("rule", d.Rule, "step", model.StepName(d.Step), "reason", d.Reason, "detail", d.Message)
	if stepErr != nil {
		logger.Info("step failed", "error", stepErr) // not Error: conflicts and retries are routine, and Reconcile returns the others
		return
	}
	logger.Info("step succeeded")
}

// recordStepEvent records an Event for a step.
func (r *Reconciler) recordStepEvent(c *v1alpha2.EtcdCluster, d model.Decision) {
	eventType := corev1.EventTypeNormal
	switch d.Step.(type) {
	case model.RecordFailure, model.WithdrawRecommendation, model.RelieveLeader:
		eventType = corev1.EventTypeWarning
	case model.WithholdClients, model.FreeClients, model.BeginRestart:
		if d.Reason != v1alpha2.ReasonDefragmenting {
			eventType = corev1.EventTypeWarning
		}
	default:
	}
	r.Recorder.Eventf(c, nil, eventType, d.Reason, model.StepName(d.Step), "%s", eventNote(d))
}

// recordTimedOutStep records the Event of a step that has timed out. If it has taken effect, no later reconcile would report it.
func (r *Reconciler) recordTimedOutStep(c *v1alpha2.EtcdCluster, d model.Decision, stepErr error) {
	if errors.Is(stepErr, etcd.ErrAmbiguous) && d.Advances() && !d.CausesOutage {
		d.Message += "; the request to etcd timed out, but may have taken effect"
		r.recordStepEvent(c, d)
	}
}

// recordConditionEvents records an Event when a volume turns out too small for the quota or the WAL, or cannot grow, when etcd has run out
// of space, and when a downgrade lacks consent.
func (r *Reconciler) recordConditionEvents(before, after *v1alpha2.EtcdCluster) {
	newMessage := func(kind, reason string) (string, bool) {
		now := meta.FindStatusCondition(after.Status.Conditions, kind)
		was := meta.FindStatusCondition(before.Status.Conditions, kind)
		if now == nil || now.Reason != reason || (was != nil && was.Reason == reason) {
			return "", false
		}
		return now.Message, true
	}
	if message, ok := newMessage(v1alpha2.ConditionQuotaNearVolumeSize, v1alpha2.ReasonQuotaLeavesNoRoom); ok {
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, v1alpha2.ConditionQuotaNearVolumeSize, "Observe", "%s", message)
	}
	if message, ok := newMessage(v1alpha2.ConditionSmallVolume, v1alpha2.ReasonNoRoomForLog); ok {
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, v1alpha2.ConditionSmallVolume, "Observe", "%s", message)
	}
	for _, reason := range []string{
		v1alpha2.ReasonVolumeLimitReached, v1alpha2.ReasonVolumeCannotGrow, v1alpha2.ReasonGrowthNeedsRestart, v1alpha2.ReasonVolumeNotModified,
	} {
		if message, ok := newMessage(v1alpha2.ConditionVolumeGrowthBlocked, reason); ok {
			r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, reason, "Observe", "%s", message)
		}
	}
	if message, ok := newMessage(v1alpha2.ConditionUpgradeReady, reasons.DowngradeNotAllowed); ok {
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, reasons.DowngradeNotAllowed, "Observe", "%s", message)
	}
	if message, ok := newMessage(v1alpha2.ConditionAvailable, v1alpha2.ReasonNoSpaceAlarm); ok {
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, v1alpha2.ReasonNoSpaceAlarm, "Observe", "%s", message)
	}
}

// recordTransition records an Event when the cluster becomes ready, stalls, or starts to wait for something that
// needs attention.
func (r *Reconciler) recordTransition(ctx context.Context, before, after *v1alpha2.EtcdCluster, d model.Decision) {
	was := meta.FindStatusCondition(before.Status.Conditions, v1alpha2.ConditionReady)
	switch {
	case was != nil && was.Reason == d.Reason:
	case d.Status == progress.Ready:
		r.Recorder.Eventf(after, nil, corev1.EventTypeNormal, d.Reason, "Observe", "%s", eventNote(d))
	case d.Status == progress.Stalled || d.NeedsAttention():
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, d.Reason, "Observe", "%s", eventNote(d))
		log.FromContext(ctx).Info("cluster needs attention", "rule", d.Rule, "reason", d.Reason, "detail", d.Message)
	}
}

// historyReasons has the reason of the Events for each kind of entry.
var historyReasons = map[v1alpha2.HistoryKind]string{
	v1alpha2.HistoryOutage: reasons.Outage, v1alpha2.HistoryQuorumGone: reasons.QuorumGone, v1alpha2.HistoryReplacement: reasons.Replacement,
	v1alpha2.HistoryRollout: reasons.Rollout, v1alpha2.HistoryRestore: reasons.Restore, v1alpha2.HistoryKeyRestore: reasons.KeyRestore,
}

// recordHistory records an Event and a log line for each entry of the history that is new or has changed.
func (r *Reconciler) recordHistory(ctx context.Context, before, after *v1alpha2.EtcdCluster) {
	for _, e := range history.Changed(before.Status.History, after.Status.History) {
		eventType := corev1.EventTypeNormal
		if e.Kind == v1alpha2.HistoryQuorumGone || (e.Kind == v1alpha2.HistoryOutage && e.EndedAt == nil) {
			eventType = corev1.EventTypeWarning
		}
		text := history.Describe(e)
		r.Recorder.Eventf(after, nil, eventType, historyReasons[e.Kind], "Record", "%s", fitEvent(text))
		log.FromContext(ctx).Info("recorded in the history", "kind", e.Kind, "since", e.StartedAt, "ended", e.EndedAt != nil, "detail", text)
	}
}
