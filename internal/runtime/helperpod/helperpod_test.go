package helperpod

import (
	"context"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

type deleteRecorder struct {
	client.Client
	options client.DeleteOptions
}

func (r *deleteRecorder) Delete(ctx context.Context, o client.Object, options ...client.DeleteOption) error {
	r.options.ApplyOptions(options)
	return r.Client.Delete(ctx, o, options...)
}

func newPod() *corev1.Pod {
	return &corev1.Pod{Namespace: "ns", Name: "helper", UID: "observed"}
}

func TestDeleteTargetsTheObservedPodAndIsIdempotent(t *testing.T) {
	g := NewWithT(t)
	c := &deleteRecorder{Client: kubetest.NewClient(newPod())}
	g.Expect(Delete(t.Context(), c, newPod())).To(Succeed())
	g.Expect(*c.options.Preconditions.UID).To(BeEquivalentTo("observed"))
	g.Expect(Delete(t.Context(), c, newPod())).To(Succeed())
}

func TestPodIsStuckOnlyWhileItWaitsTooLongForItsNode(t *testing.T) {
	g, pod, deleted := NewWithT(t), newPod(), time.Unix(1000, 0)
	late := deleted.Add(terminationTimeout + time.Second)
	g.Expect(IsStuckTerminating(pod, late)).To(BeFalse())
	pod.DeletionTimestamp = &metav1.Time{Time: deleted}
	pod.DeletionGracePeriodSeconds = new(int64(1))
	g.Expect(IsStuckTerminating(pod, deleted.Add(terminationTimeout))).To(BeFalse())
	g.Expect(IsStuckTerminating(pod, late)).To(BeTrue())
	pod.DeletionGracePeriodSeconds = new(int64(0))
	g.Expect(IsStuckTerminating(pod, late)).To(BeFalse(), "after a force-delete, only a finalizer keeps it")
}

func TestLastingErrorsCountAsBlocked(t *testing.T) {
	g := NewWithT(t)
	terminating := kubetest.Forbidden("pods", "the namespace is being terminated")
	terminating.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	g.Expect(IsBlocked(terminating)).To(BeTrue())
	g.Expect(IsBlocked(kubetest.Forbidden("pods", "exceeded quota"))).To(BeTrue())
	g.Expect(IsBlocked(Create(t.Context(), kubetest.NewClient(newPod()), newPod()))).To(BeTrue())
	g.Expect(IsBlocked(context.DeadlineExceeded)).To(BeFalse())
}

func TestATerminatedPodIsDiagnosedAndNotQueried(t *testing.T) {
	g := NewWithT(t)
	pod := newPod()
	g.Expect(CanQuery(nil)).To(BeFalse())
	g.Expect(CanQuery(pod)).To(BeFalse())
	pod.Status.PodIP = "192.0.2.1"
	g.Expect(CanQuery(pod)).To(BeTrue())
	g.Expect(Problem(pod)).To(BeEmpty())
	pod.Status.Phase = corev1.PodFailed
	pod.Status.Reason = "Evicted"
	g.Expect(CanQuery(pod)).To(BeFalse())
	g.Expect(Problem(pod)).To(HaveSuffix("Evicted"))
}
