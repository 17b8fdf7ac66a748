//go:build robustness

package robustness

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

func nodeObject(name string) *corev1.Node {
	return &corev1.Node{Name: name, Labels: map[string]string{corev1.LabelHostname: name}}
}

// chooseNode returns the node with the volume of a Pod. Without a volume, it returns the node with the fewest Pods.
func (k *kubelet) chooseNode(pod *corev1.Pod) (string, bool) {
	pinned := ""
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim == nil {
			continue
		}
		k.mu.Lock()
		claim := k.claims[v.PersistentVolumeClaim.ClaimName]
		if claim == nil || claim.DeletionTimestamp != nil {
			k.mu.Unlock()
			return "", false
		}
		if volume := k.volumes[claim.UID]; volume != nil {
			pinned = volume.node
		}
		k.mu.Unlock()
	}
	count := map[string]int{}
	for _, r := range k.all() {
		count[r.node()]++
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	best := ""
	for _, n := range k.nodes {
		if !k.accepts(n, pod, pinned) {
			continue
		}
		if best == "" || count[n.name] < count[best] {
			best = n.name
		}
	}
	return best, best != ""
}

// accepts reports whether a node takes a Pod. pinned is the node of its volume, if it has one. The caller holds the lock.
func (k *kubelet) accepts(n *node, pod *corev1.Pod, pinned string) bool {
	matches, _ := nodeaffinity.GetRequiredNodeAffinity(pod).Match(nodeObject(n.name)) // the API server has validated the terms
	return matches && !n.off && !k.faults.unschedulable && (pinned == "" || n.name == pinned)
}
