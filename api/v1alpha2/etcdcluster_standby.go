package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// StandbyStatus says how far a standby has followed its archive.
type StandbyStatus struct {
	// Reached is the newest point of the primary's archive that the standby has applied.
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
	// Since is when the timeline (etcd cluster ID) that the standby follows began.
	// Internal: the operator's record, not an API.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Ancestors are the points of earlier timelines from which that timeline was restored, directly or indirectly.
	// Internal: the operator's record, not an API.
	// +listType=atomic
	// +optional
	Ancestors []ArchivePoint `json:"ancestors,omitempty"`
	// Newer has the last point of each timeline (etcd cluster ID) that is newer than the one the standby follows, as after a restore of the
	// primary. The standby lacks their writes. They are found in the archive and, once spec.standby is removed, also in the EtcdSnapshots
	// of this cluster.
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
	// PromoteForce as the value of AnnotationPromote promotes a standby as soon as spec.standby is removed, even if writes may be lost.
	PromoteForce = "force"
	// AnnotationOverwriteAccess on a standby or a promoted cluster lets spec.auth overwrite the users and roles that came from the primary.
	// "root-<uid>" overwrites root's password, "all-<uid>" all that spec.auth declares. <uid> is the UID of the EtcdCluster.
	AnnotationOverwriteAccess = "etcd-operator.cozystack.io/overwrite-access"
	// AnnotationPromoted on the Pod of a standby tells it to stop following, and to start etcd.
	AnnotationPromoted = "etcd-operator.cozystack.io/promoted"

	// ConditionTwoPrimaries of a promoted standby is True in a split brain: the former primary still runs. The operator sees that in the
	// primary's archive, which spec.bootstrap.restore names, so the condition is absent once spec.bootstrap is removed.
	ConditionTwoPrimaries = "TwoPrimaries"
)
