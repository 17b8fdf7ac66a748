package observe

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// limitCustomization replaces a forbidden custom image, flags and environment variables in the observed spec by the recorded ones. No later
// step sees the forbidden values, and all other changes still roll out.
func (s *State) limitCustomization(allowed bool) {
	s.allowsCustomization = allowed
	if reason, message := intent.CustomizationObstacle(s.Cluster, s.Cluster.Spec.Customization, allowed); reason != "" {
		s.ignored = model.Condition{Holds: true, Reason: reason, Message: message}
		intent.RevertCustomization(s.Cluster)
	}
}

// hasForbiddenCustomization reports whether an EtcdMember has a customization that is not allowed. Its template must not be recorded,
// because a recorded customization counts as allowed.
func (ro *RolloutObserver) hasForbiddenCustomization() bool {
	return slices.ContainsFunc(ro.members, func(m *Member) bool {
		reason, _ := intent.CustomizationObstacle(ro.cluster, m.Object.Spec.Customization, ro.allowsCustomization)
		return reason != ""
	})
}
