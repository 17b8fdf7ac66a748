package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

const (
	// AnnotationRestartBefore on a member Pod asks its launcher to stop the container. Its value is the time when the request expires, in
	// RFC 3339.
	AnnotationRestartBefore = "etcd-operator.cozystack.io/restart-before"
	// AnnotationRestartRequests on a member Pod counts these requests. These restarts do not count as crashes.
	AnnotationRestartRequests = "etcd-operator.cozystack.io/restart-requests"
)

// ContainerRestart is a restart of etcd's container, which closes the connections of its clients. The Pod stays.
type ContainerRestart struct {
	// Member is the name of the member.
	Member string `json:"member"`
	// Time of the decision.
	Time metav1.Time `json:"time"`
	// PodUID is the UID of the member's Pod.
	PodUID string `json:"podUID"`
	// RestartCount of the container before this restart.
	RestartCount int32 `json:"restartCount"`
}
