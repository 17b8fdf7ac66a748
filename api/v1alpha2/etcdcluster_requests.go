package v1alpha2

// AnnotationAllowDowngrade on an EtcdCluster lets its members go back to the previous minor version. Set it to the target version, for
// example "3.6.18". Each value allows one downgrade, so an old manifest that is applied again cannot cause another. To downgrade again, add
// a suffix: "3.6.18-2".
const AnnotationAllowDowngrade = "etcd-operator.cozystack.io/allow-downgrade"

// RecordedRequests are copies of the annotations restartedAt, skip-patches and allow-downgrade of an EtcdCluster. They keep a request in
// force if its annotation is removed, for example by "kubectl replace".
type RecordedRequests struct {
	// RestartedAt is the value of the annotation kubectl.kubernetes.io/restartedAt, until all members have restarted for it. It can be any
	// string.
	// +optional
	RestartedAt string `json:"restartedAt,omitempty"`
	// SkippedPatches is the last value of the annotation skip-patches.
	// +listType=atomic
	// +optional
	SkippedPatches []string `json:"skippedPatches,omitempty"`
	// Downgrade is the minor version, such as 3.6, that allow-downgrade has allowed. It is cleared when the spec asks for another one.
	// +optional
	Downgrade string `json:"downgrade,omitempty"`
	// UsedConsents are the last values of the annotation allow-downgrade that have allowed a downgrade. They allow no further one.
	// +listType=atomic
	// +optional
	UsedConsents []string `json:"usedConsents,omitempty"`
}
