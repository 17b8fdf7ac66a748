package authentication

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

const statusAttempts = 5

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
	err := r.patchStatus(ctx, s, d)
	for attempt := 1; attempt < statusAttempts && apierrors.IsConflict(err) && r.catchUp(ctx, s); attempt++ {
		err = r.patchStatus(ctx, s, d)
	}
	if err == nil {
		r.recordEvents(before, d, acted)
	}
	return err
}

// catchUp reads the cluster again. It reports whether others have changed only parts that no step depends on. The record may hold many
// steps by now, which would otherwise be repeated whenever another controller has written its part of the status.
func (r *Reconciler) catchUp(ctx context.Context, s *authState) bool {
	relevant := func(c *v1alpha2.EtcdCluster) []any {
		st := &c.Status
		return []any{c.UID, c.Generation, c.Annotations, st.ClusterID, st.Recovery, st.Promotion, st.AuthEnabled, st.Auth, st.AuthHistory}
	}
	now := &v1alpha2.EtcdCluster{}
	err := r.APIReader.Get(ctx, client.ObjectKeyFromObject(s.cluster), now)
	if err != nil || !equality.Semantic.DeepEqual(relevant(now), relevant(s.cluster)) {
		return false
	}
	s.cluster = now
	return true
}

func (r *Reconciler) patchStatus(ctx context.Context, s *authState, d auth.Decision) error {
	after := s.cluster.DeepCopy()
	conditions := condition.NewWriter(&after.Status.Conditions, after.Generation, r.Now())
	if s.hasNoRecord { // nothing is left to manage
		after.Status.Auth = recordWithoutSpec(s.cluster)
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
	if equality.Semantic.DeepEqual(s.cluster.Status, after.Status) {
		return nil
	}
	if err := kube.PatchStatus(ctx, r.Client, s.cluster, after); err != nil {
		return err
	}
	s.cluster = after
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
	case acted && !auth.ChangesOnlyRecord(d.Step):
		r.Recorder.Eventf(c, nil, corev1.EventTypeNormal, d.Reason, "Authenticate", "%s", d.Message)
	case acted, d.Reason == "", was != nil && was.Reason == d.Reason:
	case d.Status == progress.Ready:
		r.Recorder.Eventf(c, nil, corev1.EventTypeNormal, reasons.AuthAsDesired, "Authenticate", "%s", d.Message)
	case d.Status == progress.Stalled, d.Reason == v1alpha2.ReasonCredentialsMissing:
		r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, d.Reason, "Authenticate", "%s", d.Message)
	}
}
