package member

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// nextPod returns the Pod to create. Without the admission policy, users can write an EtcdMember, so its custom image, flags and
// variables need the same permission as in an EtcdCluster.
func (r *Reconciler) nextPod(s *memberState, grant memberpod.Grant) *corev1.Pod {
	m := s.member.DeepCopy()
	if reason, _ := intent.CustomizationObstacle(s.cluster, m.Spec.Customization, r.AllowCustomization); reason != "" {
		m.Spec.Customization = intent.RecordedCustomization(s.cluster)
	}
	return resource.Pod(m, r.podIntent(s, grant))
}

// ambiguousFailures look like damage, but a wrong image, flag or variable can cause them too. They would trigger a replacement or block a
// rollback.
var ambiguousFailures = []string{
	v1alpha2.FailureCrashing, v1alpha2.FailureCorruptDatabase, v1alpha2.FailureCorruptLog, v1alpha2.FailureDataInconsistent,
	v1alpha2.FailureDataLost, v1alpha2.FailureRemovedFromEtcd, v1alpha2.FailureAddressInUse,
}

// blameCustomization attributes an exit of etcd to a new image, flag or variable, so that the change is rolled back. Real damage shows
// again after the rollback. Failures that the launcher reports are kept, because it checks the volume without etcd.
func (s *memberState) blameCustomization(f *finding) *finding {
	if f == nil || f.ExitCode == nil || s.cluster == nil {
		return f
	}
	isFromLauncher := launcherExitCodes[*f.ExitCode] == f.Reason
	if isFromLauncher || !slices.Contains(ambiguousFailures, f.Reason) || !resource.HasUntestedCustomization(s.cluster, s.pod) {
		return f
	}
	f.Reason = v1alpha2.FailureConfigurationRefused
	f.Proven = false
	f.Message = "with the new image, flags or variables, " + f.Message
	return f
}
