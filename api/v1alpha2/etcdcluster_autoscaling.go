package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// AnnotationKeepMemory on an EtcdMember records that the member got more memory after an OOM kill. A rollback then does not lower its
	// memory.
	AnnotationKeepMemory = "etcd-operator.cozystack.io/keep-memory"
	// AnnotationResize on an EtcdMember records that an in-place resize of its Pod is pending.
	AnnotationResize = "etcd-operator.cozystack.io/resize"
	// AnnotationResizedTemplate on a Pod is the hash of its settings after a resize. AnnotationTemplate keeps the original hash.
	AnnotationResizedTemplate = "etcd-operator.cozystack.io/resized-template"
)

// AutoscalingStatus records the VerticalPodAutoscaler recommendations that the operator has applied.
type AutoscalingStatus struct {
	// Autoscaler names the VerticalPodAutoscaler that the operator follows. While it is unset, members keep their current resources.
	// +optional
	Autoscaler string `json:"autoscaler,omitempty"`
	// Message names the autoscaler that the operator follows, or says why it follows none.
	// +optional
	Message string `json:"message,omitempty"`
	// Current is the recommendation that members get.
	// +optional
	Current Recommendation `json:"current,omitzero"`
	// Previous is the recommendation that members return to if the current one fails.
	// +optional
	Previous Recommendation `json:"previous,omitzero"`
	// Method is how the recommendation is applied: InPlaceOrRestart, InPlace or NextPod.
	// +optional
	Method string `json:"method,omitempty"`
	// Time is when the operator last applied or rolled back a recommendation.
	// +optional
	Time *metav1.Time `json:"time,omitempty"`
	// PolicyHash is a hash of the autoscaler's spec when a recommendation was last applied or rolled back.
	// Internal: the operator's record, not an API.
	// +optional
	PolicyHash string `json:"policyHash,omitempty"`
	// ResourcesHash is a hash of spec.resources at the same time as policyHash. It is unset once spec.resources has changed.
	// Internal: the operator's record, not an API.
	// +optional
	ResourcesHash string `json:"resourcesHash,omitempty"`
	// Failure says why the last recommendation was rolled back.
	// +optional
	Failure string `json:"failure,omitempty"`
	// Failures counts consecutive rollbacks.
	// +optional
	Failures int32 `json:"failures,omitempty"`
}

// Recommendation overrides a part of spec.resources.
type Recommendation struct {
	// Requests of the etcd container.
	// +optional
	Requests corev1.ResourceList `json:"requests,omitempty"`
	// ScalesLimits is true if limits keep the ratio to requests that they have in spec.resources.
	// +optional
	ScalesLimits bool `json:"scalesLimits,omitempty"`
}
