package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// StandbyStatus says how far a standby has followed its archive.
type StandbyStatus struct {
	// Reached is the newest point that the standby has.
	// +optional
	Reached *ArchivePoint `json:"reached,omitempty"`
	// Ended is true if the primary has recorded that it stopped at that point.
	// +optional
	Ended bool `json:"ended,omitempty"`
	// LagSeconds is how far the standby is behind. It is 0 while the primary is idle.
	// +optional
	LagSeconds int64 `json:"lagSeconds"`
	// BehindSince is set while the standby cannot follow.
	// +optional
	BehindSince *metav1.Time `json:"behindSince,omitempty"`
	// Message says why the standby cannot follow.
	// +optional
	Message string `json:"message,omitempty"`
	// Comparison is how the standby differs from its primary.
	// +optional
	Comparison *StandbyComparison `json:"comparison,omitempty"`
}

// StandbyComparison lists the differences between a standby and its primary that matter for a promotion.
type StandbyComparison struct {
	// Obstacle says why the promoted standby could not serve the primary's clients, and how to fix that.
	// +optional
	Obstacle string `json:"obstacle,omitempty"`
	// Differences lists the differences that do not prevent a promotion.
	// +listType=atomic
	// +optional
	Differences []string `json:"differences,omitempty"`
	// AuthOff is true if authentication is disabled on the primary.
	// Internal: the operator's record, not an API.
	// +optional
	AuthOff bool `json:"authOff,omitempty"`
	// Since is when the followed timeline began.
	// Internal: the operator's record, not an API.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Ancestors are the points at which the followed timeline and its predecessors branched off.
	// Internal: the operator's record, not an API.
	// +listType=atomic
	// +optional
	Ancestors []ArchivePoint `json:"ancestors,omitempty"`
	// Newer are the ends of other timelines in the archive, with later writes that the standby lacks. Once spec.standby is
	// removed, timelines in the EtcdSnapshots of this cluster count too.
	// +listType=atomic
	// +optional
	Newer []ArchivePoint `json:"newer,omitempty"`
}

// PromotionStatus records that a standby was promoted. From then on, spec.standby has no effect.
type PromotionStatus struct {
	// Time of the promotion.
	Time metav1.Time `json:"time"`
	// KeepsAccess is true if the primary's users and roles take precedence over spec.auth: see status.auth.held.
	// Internal: the operator's record, not an API.
	// +optional
	KeepsAccess bool `json:"keepsAccess,omitempty"`
}

// Overwrite says which of the credentials that a standby inherited from its primary are replaced by spec.auth and its Secrets.
type Overwrite string

const (
	// OverwriteRoot replaces the password of root.
	OverwriteRoot Overwrite = "root"
	// OverwriteAll replaces all that spec.auth declares.
	OverwriteAll Overwrite = "all"
)

const (
	// AnnotationPromote on a standby promotes it, if the value is the UID of the EtcdCluster. A recreated cluster ignores it.
	AnnotationPromote = "etcd-operator.cozystack.io/promote"
	// PromoteForce as the value of AnnotationPromote lets the removal of spec.standby promote although writes may be lost.
	PromoteForce = "force"
	// AnnotationOverwriteAccess on a standby or a promoted cluster is "root-UID" or "all-UID": see Overwrite.
	AnnotationOverwriteAccess = "etcd-operator.cozystack.io/overwrite-access"
	// AnnotationPromoted on the Pod of a standby tells it to stop following, and to start etcd.
	AnnotationPromoted = "etcd-operator.cozystack.io/promoted"

	// ConditionTwoPrimaries is True in a split brain: the former primary still runs. It is absent without spec.bootstrap.
	ConditionTwoPrimaries = "TwoPrimaries"
)
