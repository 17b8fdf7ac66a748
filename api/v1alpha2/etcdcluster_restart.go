package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

const (
	// AnnotationRestartBefore on the Pod of a member asks its launcher to end the container, unless this time has passed.
	AnnotationRestartBefore = "etcd-operator.cozystack.io/restart-before"
	// AnnotationRestartRequests on the Pod of a member counts these requests. That many of its restarts were no crashes.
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
	// RestartCount is that of the container before this restart.
	RestartCount int32 `json:"restartCount"`
}
