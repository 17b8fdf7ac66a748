package kube

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// drainTaints are what Karpenter and the cluster autoscaler set instead of a cordon before they drain a node.
var drainTaints = []string{"karpenter.sh/disrupted", "ToBeDeletedByClusterAutoscaler"}

// IsCordoned reports whether a node is closed to new Pods so that it can be drained, by an administrator or by an autoscaler.
func IsCordoned(node *corev1.Node) bool {
	return node.Spec.Unschedulable ||
		slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return slices.Contains(drainTaints, t.Key) })
}
