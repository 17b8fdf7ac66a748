package simulation

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

// awaitsKubelet is a finalizer that stands in for the kubelet's confirmation: a deleted Pod on a node that is off stays, unless it is
// deleted without a grace period.
const awaitsKubelet = "simulation.example.com/kubelet"

// podQuarantine is how long a Node object is gone before Kubernetes deletes its Pods.
const podQuarantine = 40 * time.Second

func (k *kubelet) isOff(node string) bool {
	_, off := k.offNodes[node]
	return off
}

// powerOff stops nodes, and Kubernetes notices it at once. Their disks keep the data, and their memory does not.
func (w *world) powerOff(nodes ...string) {
	for _, name := range nodes {
		w.kubelet.offNodes[name] = time.Time{}
		w.setNodeReady(name, corev1.ConditionUnknown, corev1.Taint{Key: corev1.TaintNodeUnreachable, Effect: corev1.TaintEffectNoSchedule})
	}
	w.kubelet.syncOffNodes(context.Background())
}

// powerOn starts nodes again whose Node objects still exist.
func (w *world) powerOn(nodes ...string) {
	for _, name := range nodes {
		delete(w.kubelet.offNodes, name)
		w.setNodeReady(name, corev1.ConditionTrue)
	}
	for _, pod := range w.livePods() {
		if !w.kubelet.isOff(pod.Spec.NodeName) {
			w.releasePod(context.Background(), &pod)
		}
	}
}

// destroyNodes stops nodes permanently, and deletes their Node objects.
func (w *world) destroyNodes(nodes ...string) {
	w.powerOff(nodes...)
	for _, name := range nodes {
		w.must(w.store.Delete(context.Background(), newNode(name)))
		w.kubelet.offNodes[name] = w.clock.Now()
	}
}

func (w *world) setNodeReady(name string, ready corev1.ConditionStatus, taints ...corev1.Taint) {
	node := w.nodeNamed(name)
	node.Spec.Taints = taints
	w.must(w.store.Update(context.Background(), node))
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: ready, LastTransitionTime: metav1.NewTime(w.clock.Now())}}
	w.must(w.store.Status().Update(context.Background(), node))
}

// syncOffNodes ends the processes on nodes that are off, and does what Kubernetes' controllers do with their Pods.
func (k *kubelet) syncOffNodes(ctx context.Context) {
	if len(k.offNodes) == 0 {
		return
	}
	for _, pod := range k.w.livePods() {
		switch deletedAt, off := k.offNodes[pod.Spec.NodeName]; {
		case !off:
		case !deletedAt.IsZero() && k.w.clock.Since(deletedAt) >= podQuarantine:
			k.w.must(k.w.store.Delete(ctx, &pod, client.GracePeriodSeconds(0)))
		case controllerutil.AddFinalizer(&pod, awaitsKubelet):
			k.w.must(k.w.store.Update(ctx, &pod))
			if p := k.find(pod.UID); p != nil {
				p.Stop()
			}
			k.w.etcd.Wipe(string(pod.UID))
			delete(k.markers, pod.UID)
			pod.Status.Conditions = []corev1.PodCondition{{
				Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(k.w.clock.Now()),
			}}
			k.w.must(k.w.store.Status().Update(ctx, &pod))
		}
	}
}

// releasePod lets a Pod disappear without a word from its kubelet.
func (w *world) releasePod(ctx context.Context, of *corev1.Pod) {
	pod := &corev1.Pod{}
	if w.store.Get(ctx, client.ObjectKeyFromObject(of), pod) == nil && controllerutil.RemoveFinalizer(pod, awaitsKubelet) {
		w.must(w.store.Update(ctx, pod))
	}
}
