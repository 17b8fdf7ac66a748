package member

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A recreated Pod prefers the node on which etcd last ran, so that its disk does not have to be attached to another node.

// lastNodeName returns the value for status.nodeName. A Pod in which etcd has not started clears it, because the node may be the cause.
func (s *memberState) lastNodeName() string {
	switch {
	case !s.ownsPod() || s.pod.DeletionTimestamp != nil:
		return s.member.Status.NodeName
	case hasEtcdStarted(s.pod):
		return s.pod.Spec.NodeName
	}
	return ""
}

// readLastNode returns the zero value if the Node or the PersistentVolume cannot be read: a preference must not delay the Pod.
func (r *Reconciler) readLastNode(ctx context.Context, s *memberState) provision.LastNode {
	name := s.member.Status.NodeName
	node := &corev1.Node{}
	volume := &corev1.PersistentVolume{}
	hasRunOnVolume := s.member.Status.Incarnation != nil && s.ownsPVC() && s.pvc.Spec.VolumeName != ""
	if name == "" || !hasRunOnVolume {
		return provision.LastNode{}
	}
	if r.Client.Get(ctx, types.NamespacedName{Name: name}, node) != nil ||
		r.APIReader.Get(ctx, types.NamespacedName{Name: s.pvc.Spec.VolumeName}, volume) != nil {
		return provision.LastNode{}
	}
	return provision.LastNode{
		Schedulable: nodeStateOf(node) == nodeUp && !kube.IsCordoned(node),
		Shared:      slices.Contains(s.peerNodes, name),
		DiskMoves:   !isPinned(volume),
	}
}

// hasStalePreference reports whether the Pod is unschedulable and still prefers a node that the status no longer records.
func (s *memberState) hasStalePreference() bool {
	return unscheduledCondition(s.pod) != nil && resource.PrefersNode(s.pod) && s.member.Status.NodeName == ""
}
