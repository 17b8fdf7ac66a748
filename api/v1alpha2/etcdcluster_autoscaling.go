package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// AnnotationKeepMemory on an EtcdMember records that it got more memory after a kill, so that no rollback lowers it.
	AnnotationKeepMemory = "etcd-operator.cozystack.io/keep-memory"
	// AnnotationResize on an EtcdMember records that its running Pod has yet to get the member's CPU and memory.
	AnnotationResize = "etcd-operator.cozystack.io/resize"
	// AnnotationResizedTemplate on a Pod is the hash of its settings after a resize. AnnotationTemplate keeps those of its creation.
	AnnotationResizedTemplate = "etcd-operator.cozystack.io/resized-template"
)

// AutoscalingStatus is what the operator has taken from a VerticalPodAutoscaler.
type AutoscalingStatus struct {
	// Autoscaler is the name of the one that the operator follows. It is unset while members only keep what they have.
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
	// Method is how members get it: InPlaceOrRestart, InPlace or NextPod.
	// +optional
	Method string `json:"method,omitempty"`
	// Time is when the operator last took or withdrew a recommendation.
	// +optional
	Time *metav1.Time `json:"time,omitempty"`
	// PolicyHash identifies the spec of the autoscaler at that time.
	// +optional
	PolicyHash string `json:"policyHash,omitempty"`
	// ResourcesHash identifies spec.resources at that time. It is unset once they have changed.
	// +optional
	ResourcesHash string `json:"resourcesHash,omitempty"`
	// Failure says why the last recommendation was withdrawn.
	// +optional
	Failure string `json:"failure,omitempty"`
	// Failures counts the recommendations that were withdrawn in a row.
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
