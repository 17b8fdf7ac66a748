package observe

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// limitCustomization replaces a custom image, flags and variables that members may not get by the recorded ones, in the observed spec.
// No later step sees them, and all other changes go on.
func (s *State) limitCustomization(allowed bool) {
	s.allowsCustomization = allowed
	if reason, message := resource.CustomizationObstacle(s.Cluster, s.Cluster.Spec.Customization, allowed); reason != "" {
		s.ignored = plan.Condition{Holds: true, Reason: reason, Message: message}
		s.Cluster.Spec.Customization = resource.RecordedCustomization(s.Cluster)
	}
}

// hasForbiddenCustomization reports whether an EtcdMember asks for what its Pod does not get. A record of its template would permit it.
func (ro *RolloutObserver) hasForbiddenCustomization() bool {
	return slices.ContainsFunc(ro.members, func(m *Member) bool {
		reason, _ := resource.CustomizationObstacle(ro.cluster, m.Object.Spec.Customization, ro.allowsCustomization)
		return reason != ""
	})
}
