package v1alpha2

// AnnotationAllowDowngrade on an EtcdCluster lets its members go back to the previous minor version. Its value begins with that minor
// version, as 3.6.18 does. Each value works once, so that a rollback to a manifest that has it downgrades nothing.
const AnnotationAllowDowngrade = "etcd-operator.cozystack.io/allow-downgrade"

// RecordedRequests are what annotations have asked for. They outlive those annotations, which "kubectl replace" removes.
type RecordedRequests struct {
	// RestartedAt is a restart that is not finished.
	// +optional
	RestartedAt string `json:"restartedAt,omitempty"`
	// SkippedPatches is the last value of the annotation skip-patches.
	// +listType=atomic
	// +optional
	SkippedPatches []string `json:"skippedPatches,omitempty"`
	// Downgrade is the minor version that members may go back to, until the spec asks for another one.
	// +optional
	Downgrade string `json:"downgrade,omitempty"`
	// UsedConsents are the values that the annotation allow-downgrade has had.
	// +listType=atomic
	// +optional
	UsedConsents []string `json:"usedConsents,omitempty"`
}
