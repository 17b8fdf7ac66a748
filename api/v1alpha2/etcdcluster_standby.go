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
	// Message says why it cannot.
	// +optional
	Message string `json:"message,omitempty"`
}

const (
	// AnnotationPromoted on the Pod of a standby tells it to stop following, and to start etcd.
	AnnotationPromoted = "etcd-operator.cozystack.io/promoted"

	// ReasonStandby: the cluster follows an archive, and serves no clients until it is promoted.
	ReasonStandby = "Standby"
	// ReasonStandbyBehind: a standby cannot follow its archive.
	ReasonStandbyBehind = "StandbyBehind"
)
