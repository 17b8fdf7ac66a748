package authentication

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// finishReconcile writes the status and returns the time until the next reconcile. It adds what is wrong or unusual about the Secrets of
// the spec to the message of the decision.
func (r *Reconciler) finishReconcile(ctx context.Context, s *authState, d auth.Decision, acted bool) (time.Duration, error) {
	if d.Reason == v1alpha2.ReasonCredentialsMissing || d.Reason == v1alpha2.ReasonAuthRequired || d.Reason == v1alpha2.ReasonRootRefused {
		d.Message = strings.Join(slices.Concat([]string{d.Message}, s.problems, s.remarks), "; ")
	}
	if s.auth.Want.Enabled && s.observedEtcd() && !s.auth.Observed.Enabled && !acted {
		d.Message = "authentication is off, so every client that can connect has full access: " + d.Message
	}
	if d.Status == progress.Ready {
		d.Message = strings.Join(append([]string{d.Message}, s.remarks...), "; ")
	}
	return d.RequeueAfter, r.updateStatus(ctx, s, d, acted)
}

// updateStatus writes status.auth (the operator's record of users, roles and passwords), status.authEnabled and the condition AuthReady,
// and records Events. acted is true if the step of d was taken. The rest of status belongs to other controllers.
func (r *Reconciler) updateStatus(ctx context.Context, s *authState, d auth.Decision, acted bool) error {
	before := s.cluster
	after := before.DeepCopy()
	conditions := condition.NewWriter(&after.Status.Conditions, before.Generation, r.Now())
	if s.hasNoRecord { // nothing is left to manage
		after.Status.Auth = recordWithoutSpec(before)
		after.Status.AuthEnabled = false
		conditions.Remove(v1alpha2.ConditionAuthReady)
	} else {
		after.Status.Auth = s.statusRecord()
		after.Status.AuthHistory = s.statusHistory()
		if s.observedEtcd() {
			after.Status.AuthEnabled = s.auth.Observed.Enabled
		}
		conditions.Set(v1alpha2.ConditionAuthReady, d.Status == progress.Ready, d.Reason, d.Message)
	}
	if !equality.Semantic.DeepEqual(before.Status, after.Status) {
		if err := kube.PatchStatus(ctx, r.Client, before, after); err != nil {
			return err
		}
		s.cluster = after
	}
	r.recordEvents(before, d, acted)
	return nil
}

// observedEtcd reports whether etcd was observed in this reconcile.
func (s *authState) observedEtcd() bool {
	return s.auth.Observed.Authenticated || s.auth.Observed.Enabled
}

// recordEvents records an Event for every change in etcd, when AuthReady turns True, and for a new problem that a user has to solve. Steps
// that only change the operator's record in status.auth or in its Secret get no Event.
func (r *Reconciler) recordEvents(c *v1alpha2.EtcdCluster, d auth.Decision, acted bool) {
	was := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAuthReady)
	switch {
	case acted && !changesOnlyRecord(d.Step):
		r.Recorder.Eventf(c, nil, corev1.EventTypeNormal, d.Reason, "Authenticate", "%s", d.Message)
	case acted, d.Reason == "", was != nil && was.Reason == d.Reason:
	case d.Status == progress.Ready:
		r.Recorder.Eventf(c, nil, corev1.EventTypeNormal, reasons.AuthAsDesired, "Authenticate", "%s", d.Message)
	case d.Status == progress.Stalled, d.Reason == v1alpha2.ReasonCredentialsMissing:
		r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, d.Reason, "Authenticate", "%s", d.Message)
	}
}
