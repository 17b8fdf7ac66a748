package member

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func waitingFor(reason, message string) corev1.ContainerState {
	return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}
}

func TestEachReasonOfTheKubeletIsNamedWithItsMessage(t *testing.T) {
	startError := exited(128, "exec: no such file")
	startError.Terminated.Reason = "StartError"
	for name, tc := range map[string]struct {
		state        corev1.ContainerState
		reason, want string // of the member's failure, and a part of its message; empty for no failure
	}{
		"the container is being created": {waitingFor("ContainerCreating", ""), "", ""},
		"the Pod is being prepared":      {waitingFor("PodInitializing", ""), "", ""},
		"a Secret is missing": {
			waitingFor("CreateContainerConfigError", `secret "x" not found`), v1alpha2.FailureContainerNotCreated,
			`the container etcd: CreateContainerConfigError: secret "x" not found`,
		},
		"the kubelet fails": {waitingFor("RunContainerError", "no space"), v1alpha2.FailureContainerNotCreated, "RunContainerError: no space"},
		"the runtime fails": {startError, v1alpha2.FailureContainerNotCreated, "cannot start the container etcd: exec: no such file"},
		"the image is missing": {
			waitingFor("ErrImagePull", "manifest unknown"), v1alpha2.FailureImage, "the image etcd:v3.6.16 cannot be pulled: manifest unknown",
		},
		"the kubelet waits before it pulls again": {
			waitingFor("ImagePullBackOff", `Back-off pulling image "etcd": ErrImagePull: manifest unknown`), v1alpha2.FailureImage,
			"the image etcd:v3.6.16 cannot be pulled: manifest unknown",
		},
		"the signature is wrong": {waitingFor("SignatureValidationFailed", "no key"), v1alpha2.FailureImage, "cannot be pulled: no key"},
	} {
		reason, message := "", ""
		if f := podFailure(&corev1.Pod{Status: status(tc.state, noState, 1)}); f != nil {
			reason, message = f.Reason, f.Message
		}
		if reason != tc.reason || !strings.Contains(message, tc.want) {
			t.Errorf("%s: %s: %s", name, reason, message)
		}
	}
}

// Kubelets before Kubernetes 1.32 leave out the cause while they wait for the next attempt.
func TestTheCauseOfAFailedImagePullStaysInTheMessageDuringBackOff(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	for _, state := range []corev1.ContainerState{
		waitingFor("ErrImagePull", "manifest unknown"), waitingFor("ImagePullBackOff", `Back-off pulling image "etcd"`),
	} {
		edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(state, noState, 0) })
		w.settle()
		if f := w.member().Status.Failure; f == nil || !strings.HasSuffix(f.Message, "manifest unknown") {
			t.Errorf("%s: the failure is %+v", state.Waiting.Reason, f)
		}
	}
	for _, state := range []corev1.ContainerState{
		waitingFor("ErrImagePull", "no such mesh"), waitingFor("ImagePullBackOff", `Back-off pulling image "mesh"`),
	} {
		edit(w, w.pod(), func(p *corev1.Pod) {
			p.Status = status(running, noState, 0)
			p.Status.ContainerStatuses = append(p.Status.ContainerStatuses, corev1.ContainerStatus{Name: "mesh", Image: "mesh:1", State: state})
		})
		w.settle()
		if f := w.member().Status.Failure; f == nil || !strings.HasSuffix(f.Message, "no such mesh") {
			t.Errorf("%s of another container: the failure is %+v", state.Waiting.Reason, f)
		}
	}
}

// A service mesh or a mutating policy adds containers. Their failures never lead to the replacement of a member.
func TestAFailingSidecarIsNotReportedAsAFailureOfEtcd(t *testing.T) {
	added := func(state, last corev1.ContainerState, ready bool) corev1.ContainerStatus {
		return corev1.ContainerStatus{Name: "mesh", Image: "mesh:1", State: state, LastTerminationState: last, RestartCount: 99, Ready: ready}
	}
	for name, tc := range map[string]struct {
		sidecar corev1.ContainerStatus
		reason  string
		says    string // part of the message
	}{
		"it runs":           {added(running, noState, true), "", ""},
		"it is starting":    {added(running, noState, false), "", ""},
		"it has recovered":  {added(running, exited(1, "x"), true), "", ""},
		"it keeps crashing": {added(backOff, exited(3, "x"), false), v1alpha2.FailureSidecarFailing, "the container mesh exits with code 3"},
		"it keeps ending":   {added(backOff, exited(0, ""), false), v1alpha2.FailureSidecarFailing, "the container mesh exits with code 0"},
		"it has no image":   {added(waitingFor("ErrImagePull", "no"), noState, false), v1alpha2.FailureSidecarFailing, "mesh:1 cannot be pulled"},
	} {
		for _, asInit := range []bool{false, true} {
			pod := &corev1.Pod{Status: status(running, noState, 9)}
			if asInit {
				pod.Status = status(waitingFor("PodInitializing", ""), noState, 0)
				pod.Status.InitContainerStatuses = []corev1.ContainerStatus{tc.sidecar}
			} else {
				pod.Status.ContainerStatuses = append([]corev1.ContainerStatus{tc.sidecar}, pod.Status.ContainerStatuses...)
			}
			reason, message := "", ""
			if f := podFailure(pod); f != nil {
				reason, message = f.Reason, f.Message
			}
			if reason != tc.reason || !strings.Contains(message, tc.says) {
				t.Errorf("%s (init container %t): %s: %s", name, asInit, reason, message)
			}
		}
	}
}
