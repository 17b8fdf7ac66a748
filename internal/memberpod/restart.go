package memberpod

import (
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The operator writes a deadline into an annotation of the Pod, and the kubelet copies it to RestartFile. The launcher then stops etcd,
// and exits with restartMessage. The kubelet starts the container again, with its startup probe.
const (
	RestartFile     = "restart-before"
	RestartArg      = "--restart-request=" + AddressesDir + "/" + RestartFile
	restartMessage  = "the operator has restarted etcd"
	withdrawnPrefix = "withdrawn: "
)

// ContainerRestartObstacle returns why the container of etcd must not restart in this Pod, or "".
func ContainerRestartObstacle(pod *corev1.Pod) string {
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return slices.Contains(c.Args, RestartArg) })
	switch {
	case i < 0:
		return "its Pod is from an earlier release of the operator, and cannot restart in place"
	case pod.Spec.Containers[i].ImagePullPolicy == corev1.PullAlways:
		return "its Pod has imagePullPolicy Always, so a restart would depend on the registry"
	}
	return ""
}

// RequestContainerRestart asks the launcher of a Pod to restart its container before the deadline.
func RequestContainerRestart(pod *corev1.Pod, deadline time.Time) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationRestartBefore, deadline.UTC().Format(time.RFC3339))
	pod.Annotations[v1alpha2.AnnotationRestartRequests] = strconv.Itoa(int(restartRequests(pod)) + 1)
}

// CancelContainerRestart cancels the request. The launcher may already have read it.
func CancelContainerRestart(pod *corev1.Pod) {
	pod.Annotations[v1alpha2.AnnotationRestartBefore] = withdrawnPrefix + pod.Annotations[v1alpha2.AnnotationRestartBefore]
}

// ContainerRestartRequest returns the deadline of a Pod's last request, or the zero time.
func ContainerRestartRequest(pod *corev1.Pod) (deadline time.Time, isWithdrawn bool) {
	text, isWithdrawn := strings.CutPrefix(pod.Annotations[v1alpha2.AnnotationRestartBefore], withdrawnPrefix)
	deadline, _ = time.Parse(time.RFC3339, text)
	return deadline, isWithdrawn
}

// IsRequestedExit reports whether a container exited because of RequestContainerRestart. The launcher marks that only in the message.
func IsRequestedExit(end *corev1.ContainerStateTerminated) bool {
	return end.ExitCode == 0 && strings.HasPrefix(end.Message, restartMessage)
}

// LacksEtcdutl reports whether the launcher said at its last exit that the image has no etcdutl.
func LacksEtcdutl(pod *corev1.Pod) bool {
	etcd := EtcdStatus(pod)
	if etcd == nil {
		return false
	}
	end := etcd.LastTerminationState.Terminated
	return end != nil && IsRequestedExit(end) && strings.Contains(end.Message, "lacks etcdutl")
}

// Crashes counts the restarts of a container that the operator has not requested.
func Crashes(pod *corev1.Pod, c corev1.ContainerStatus) int32 {
	if c.Name != EtcdContainer {
		return c.RestartCount
	}
	return max(c.RestartCount-restartRequests(pod), 0)
}

func restartRequests(pod *corev1.Pod) int32 {
	n, _ := strconv.ParseUint(pod.Annotations[v1alpha2.AnnotationRestartRequests], 10, 31)
	return int32(n)
}
