package simulation

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/identity"
)

// attachment connects a volume to one node.
type attachment struct {
	node     string
	readyAt  time.Time
	wantedAt time.Time // when a Pod on the node last needed the volume
}

// forcedDetachAfter is how long Kubernetes waits for a node that does not report that it has unmounted a volume.
const forcedDetachAfter = 6 * time.Minute

// withhold keeps further Pods from mounting a PVC until handOver, as an attachment that hangs does. The PVC need not exist yet.
func (w *world) withhold(claim string) { w.storage.withheld[claim] = true }

func (w *world) handOver(claim string) { delete(w.storage.withheld, claim) }

// claimsOf returns the names of the PVCs that a Pod mounts.
func claimsOf(pod *corev1.Pod) (names []string) {
	for _, v := range pod.Spec.Volumes {
		if c := v.PersistentVolumeClaim; c != nil && !slices.Contains(names, c.ClaimName) {
			names = append(names, c.ClaimName)
		}
	}
	return names
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// protects reports whether a Pod keeps a deleted PVC from disappearing. In Kubernetes, each Pod with a node does, even after its end.
func (w *world) protects(pod *corev1.Pod, claim string) bool {
	if w.storage.kind == idealStorage {
		return identity.PVCName(pod.Name) == claim || slices.Contains(claimsOf(pod), claim)
	}
	return pod.Spec.NodeName != "" && slices.Contains(claimsOf(pod), claim)
}

// mountVolumes reports whether a Pod has all its volumes on its node. Until then, the status of the Pod shows that it waits.
func (k *kubelet) mountVolumes(ctx context.Context, pod *corev1.Pod) bool {
	s := &k.w.storage
	if s.mounted[pod.UID] {
		return true
	}
	missing := slices.DeleteFunc(claimsOf(pod), func(claim string) bool { return k.w.attach(claim, pod.Spec.NodeName) && !s.withheld[claim] })
	s.mounted[pod.UID] = len(missing) == 0
	sandbox := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodReadyToStartContainers })
	switch now := metav1.NewTime(k.w.clock.Now()); {
	case len(missing) > 0 && sandbox < 0:
		pod.Status = awaitingVolumes(pod, now)
		k.w.must(k.w.store.Status().Update(ctx, pod))
	case len(missing) == 0 && sandbox >= 0:
		pod.Status.Conditions[sandbox].Status, pod.Status.Conditions[sandbox].LastTransitionTime = corev1.ConditionTrue, now
		pod.Status.InitContainerStatuses = nil
		k.w.must(k.w.store.Status().Update(ctx, pod))
	}
	return len(missing) == 0
}

// awaitingVolumes returns what the kubelet reports of a Pod whose volumes are not mounted yet.
func awaitingVolumes(pod *corev1.Pod, now metav1.Time) corev1.PodStatus {
	reason := "ContainerCreating"
	if len(pod.Spec.InitContainers) > 0 {
		reason = "PodInitializing"
	}
	waiting := func(containers []corev1.Container) (statuses []corev1.ContainerStatus) {
		for _, c := range containers {
			statuses = append(statuses, corev1.ContainerStatus{
				Name: c.Name, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}},
			})
		}
		return statuses
	}
	return corev1.PodStatus{
		Phase: corev1.PodPending, StartTime: &now,
		InitContainerStatuses: waiting(pod.Spec.InitContainers), ContainerStatuses: waiting(pod.Spec.Containers),
		Conditions: []corev1.PodCondition{
			{Type: corev1.PodReadyToStartContainers, Status: corev1.ConditionFalse, LastTransitionTime: now},
			{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: now},
			{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: now},
		},
	}
}

// attach reports whether the volume of a PVC is attached to a node. If no node has the volume, its attachment begins.
func (w *world) attach(name, nodeName string) bool {
	if w.storage.kind == idealStorage {
		return true
	}
	claim, node, now := w.claimNamed(name), w.nodeNamed(nodeName), w.clock.Now()
	if claim == nil || claim.DeletionTimestamp != nil || node == nil || !w.reaches(node, claim) {
		return false
	}
	if isFileShare(claim) {
		return true
	}
	a, attached := w.storage.attachments[name]
	if !attached {
		a = attachment{node: nodeName, readyAt: now.Add(w.storage.attachDelay), wantedAt: now}
		w.storage.attachments[name] = a
	}
	return a.node == nodeName && !now.Before(a.readyAt)
}

// detachVolumes detaches each volume that no Pod on its node needs any more.
func (w *world) detachVolumes() {
	pods := w.livePods()
	for claim, a := range w.storage.attachments {
		switch {
		case slices.ContainsFunc(pods, func(p corev1.Pod) bool { return p.Spec.NodeName == a.node && slices.Contains(claimsOf(&p), claim) }):
			a.wantedAt = w.clock.Now()
			w.storage.attachments[claim] = a
		case !w.kubelet.isOff(a.node) || w.clock.Since(a.wantedAt) >= forcedDetachAfter:
			delete(w.storage.attachments, claim)
		}
	}
}

// livePods returns the Pods that have a node and have not ended.
func (w *world) livePods() []corev1.Pod {
	var pods corev1.PodList
	w.must(w.store.List(context.Background(), &pods))
	return slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return p.Spec.NodeName == "" || hasEnded(&p) })
}
