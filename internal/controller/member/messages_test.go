package member

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// reportFailedMount lets the operator find one Event: that of the kubelet about this Pod.
func (w *world) reportFailedMount(pod types.UID) {
	events := kubetest.NewClientBuilder().WithIndex(&corev1.Event{}, "involvedObject.uid", func(o client.Object) []string {
		return []string{string(o.(*corev1.Event).InvolvedObject.UID)}
	}).WithObjects(&corev1.Event{
		Namespace: w.key.Namespace, Name: "mount",
		InvolvedObject: corev1.ObjectReference{Name: w.key.Name, UID: pod}, Reason: "FailedMount", Message: "the disk is busy",
	}).Build()
	w.r.APIReader = interceptor.NewClient(w.api, interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if _, ok := list.(*corev1.EventList); ok {
				c = events
			}
			return c.List(ctx, list, opts...)
		},
	})
}

func TestAPendingMemberQuotesTheKubeletAboutItsCurrentPod(t *testing.T) {
	w := newScheduledMember(t, nil, nil)
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = corev1.PodStatus{Phase: corev1.PodPending} })
	w.now = w.now.Add(pendingInterval)
	for pod, want := range map[types.UID]string{"earlier-pod": "on n1", w.pod().UID: "on n1: FailedMount: the disk is busy"} {
		w.reportFailedMount(pod)
		w.settle()
		for _, kind := range []string{v1alpha2.ConditionReady, v1alpha2.ConditionPodPending} {
			if c := meta.FindStatusCondition(w.member().Status.Conditions, kind); c == nil || !strings.HasSuffix(c.Message, want) {
				t.Errorf("with an Event about %s, %s is %+v, want a message that ends with %q", pod, kind, c, want)
			}
		}
	}
}

func TestAFailureThatALongLogCausesNamesItsOption(t *testing.T) {
	for option, end := range map[string]corev1.ContainerStateTerminated{
		"options.snapshotCount":          {ExitCode: 1, Message: "panic: no space left on device"},
		"options.snapshotCatchUpEntries": {ExitCode: 137, Reason: "OOMKilled"},
	} {
		w := newScheduledMember(t, nil, nil)
		edit(w, w.pod(), func(p *corev1.Pod) {
			p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, State: corev1.ContainerState{Terminated: &end}}}
		})
		w.settle()
		if f := w.member().Status.Failure; f == nil || !strings.Contains(f.Message, option) {
			t.Errorf("the failure %+v does not name %s", f, option)
		}
	}
}
