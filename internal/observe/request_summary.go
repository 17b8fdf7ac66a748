package observe

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// RequestState is the progress of a request for a recovery or an in-place restore.
type RequestState string

// The values of RequestState.
const (
	RequestWaiting  RequestState = "Waiting"  // no member has stopped yet
	RequestRunning  RequestState = "Running"  // the members stop, or are replaced
	RequestFailed   RequestState = "Failed"   // it has failed, has expired or was canceled
	RequestNoEffect RequestState = "NoEffect" // the operator refuses it, at least for now
)

// RequestSummary describes the request for a recovery or an in-place restore to users.
type RequestSummary struct {
	State RequestState `json:"state"`
	// Message says what the operator does, or why it does not carry out the request.
	Message string `json:"message"`
	// CanCancel is true while the request can take effect, and can be canceled.
	CanCancel bool `json:"canCancel,omitempty"`
	// ExpiresAt is when the request times out, unless it has reached its next phase by then.
	ExpiresAt *metav1.Time `json:"expiresAt,omitempty"`
}

// UnrecordedRequest returns spec.recovery if its token is still unused and can start a recovery. Otherwise it returns nil.
func UnrecordedRequest(c *v1alpha2.EtcdCluster) *v1alpha2.RecoverySpec {
	asked := c.Spec.Recovery
	last := c.Status.Recovery
	loss := c.Status.QuorumLoss
	if asked == nil || asked.Cancel || (last != nil && last.Request.Token == asked.Token) {
		return nil
	}
	kind, number, _ := intent.ParseRecoveryToken(asked.Token, c.UID)
	if (loss != nil && loss.Token == asked.Token) || (kind == intent.RestoreToken && number > intent.LastRecoveryNumber(c)) {
		return asked
	}
	return nil
}

// CanCancel reports whether a recovery is in progress, and has not passed its point of no return.
func CanCancel(r *v1alpha2.RecoveryStatus) bool {
	return r != nil && (r.Phase == v1alpha2.RecoveryChecking || r.Phase == v1alpha2.RecoveryStopping)
}

// AwaitsOtherData reports whether a recovery is stuck after its point of no return, and needs a restore from another source. Before the
// operator reports that, it may still be setting the previous volumes aside.
func AwaitsOtherData(c *v1alpha2.EtcdCluster) bool {
	r := intent.ActiveRecovery(c)
	return r != nil && intent.IsIrreversible(r) && r.Obstacle == v1alpha2.RecoveryLacksData
}

// SummarizeRequest describes the request of a cluster, also if the operator has not seen it. It returns nil if there is none.
func SummarizeRequest(c *v1alpha2.EtcdCluster) *RequestSummary {
	active := intent.ActiveRecovery(c)
	if intent.IsInitialRestore(c) { // the condition Ready describes it
		return nil
	}
	unrecorded := UnrecordedRequest(c) != nil
	s := &RequestSummary{State: RequestWaiting, Message: "the operator has not processed the request yet"}
	s.CanCancel = unrecorded || CanCancel(active)
	if CanCancel(active) {
		s.ExpiresAt = active.ExpiresAt
	}
	if active != nil && active.Phase != v1alpha2.RecoveryChecking {
		s.State = RequestRunning
	}
	switch condition := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionRecovering); {
	case condition != nil:
		s.setFromCondition(c, condition)
	case active == nil && !unrecorded:
		return nil
	}
	return s
}

func (s *RequestSummary) setFromCondition(c *v1alpha2.EtcdCluster, condition *metav1.Condition) {
	hasNoEffect := c.Status.Recovery != nil && c.Status.Recovery.Obstacle == v1alpha2.RecoveryHasNoEffect
	switch seen := condition.ObservedGeneration; {
	case s.CanCancel && seen != 0 && seen < c.Generation: // the condition is about an earlier spec
	case condition.Reason == v1alpha2.ReasonRecoveryFailed:
		s.State = RequestFailed
		s.Message = condition.Message
	case condition.Reason == v1alpha2.ReasonRecoveryRefused, hasNoEffect:
		s.State = RequestNoEffect
		s.Message = strings.TrimPrefix(condition.Message, model.NoEffectPrefix) // the state says that already
	default:
		s.Message = condition.Message
	}
}
