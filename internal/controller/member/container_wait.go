package member

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// usualWaits are the kubelet's reasons for a waiting container that are no failure by themselves: the container is about to start, or
// its last exit shows the real cause.
var usualWaits = []string{"", "ContainerCreating", "PodInitializing", "CrashLoopBackOff"}

// imageWaits are the kubelet's reasons that concern the image although they do not contain the word "Image".
var imageWaits = []string{"RegistryUnavailable", "SignatureValidationFailed"}

// waitingFailure returns why the node does not create a container, with the message of the kubelet. Both are empty if
// nothing is wrong.
func waitingFailure(c corev1.ContainerStatus) (reason, message string) {
	w := c.State.Waiting
	switch {
	case w == nil || slices.Contains(usualWaits, w.Reason):
		return "", ""
	case strings.Contains(w.Reason, "Image") || slices.Contains(imageWaits, w.Reason):
		message = fmt.Sprintf("the image %s cannot be pulled", c.Image)
		if cause := pullProblem(w); cause != "" {
			message += ": " + cause
		}
		return v1alpha2.FailureImage, message
	}
	return v1alpha2.FailureContainerNotCreated, fmt.Sprintf("the node cannot create the container %s: %s: %s", c.Name, w.Reason,
		observe.OneLine(w.Message))
}

// pullProblem returns why an image cannot be pulled. Between two attempts (ImagePullBackOff), the kubelet wraps the cause in other
// text or leaves it out. pullProblem drops that text, so that the message of the failure stays the same.
func pullProblem(w *corev1.ContainerStateWaiting) string {
	_, cause, found := strings.Cut(w.Message, "ErrImagePull: ")
	switch {
	case found:
		return observe.OneLine(cause)
	case w.Reason == "ImagePullBackOff":
		return ""
	}
	return observe.OneLine(w.Message)
}

// keepPullProblem keeps the recorded message about an image that cannot be pulled if the new message only lacks the cause.
func (f *finding) keepPullProblem(before *v1alpha2.MemberFailure) {
	if (f.Reason == v1alpha2.FailureImage || f.Reason == v1alpha2.FailureSidecarFailing) && strings.HasPrefix(before.Message, f.Message) {
		f.Message = before.Message
	}
}

// sidecarFailure finds a container, not added by the operator, that keeps a Pod from being ready. Such a failure says nothing about
// etcd and its data.
func sidecarFailure(all []corev1.ContainerStatus) *finding {
	for _, c := range all {
		if c.Ready || memberpod.IsOwnContainer(c.Name) {
			continue
		}
		_, why := waitingFailure(c)
		if end := lastTermination(c); why == "" && end != nil {
			why = fmt.Sprintf("the container %s exits with code %d", c.Name, end.ExitCode)
		}
		if why != "" {
			return &finding{
				Reason: v1alpha2.FailureSidecarFailing, Message: "a container that the operator did not add to the Pod is not ready: " + why,
			}
		}
	}
	return nil
}

func lastTermination(c corev1.ContainerStatus) *corev1.ContainerStateTerminated {
	if c.State.Terminated != nil {
		return c.State.Terminated
	}
	return c.LastTerminationState.Terminated
}
