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

// readLastNode returns the zero value for a node or a volume that it cannot read: a preference must not delay the Pod.
func (r *Reconciler) readLastNode(ctx context.Context, s *memberState) provision.LastNode {
	name := s.member.Status.NodeName
	node := &corev1.Node{}
	volume := &corev1.PersistentVolume{}
	if name == "" || s.member.Status.Incarnation == nil || !s.ownsPVC() || s.pvc.Spec.VolumeName == "" ||
		r.Client.Get(ctx, types.NamespacedName{Name: name}, node) != nil ||
		r.APIReader.Get(ctx, types.NamespacedName{Name: s.pvc.Spec.VolumeName}, volume) != nil {
		return provision.LastNode{}
	}
	return provision.LastNode{
		Schedulable: nodeStateOf(node) == nodeUp && !kube.IsCordoned(node),
		Shared:      slices.Contains(s.peerNodes, name),
		DiskMoves:   !isPinned(volume),
	}
}

func (s *memberState) prefersInVain() bool {
	return unscheduledCondition(s.pod) != nil && resource.PrefersNode(s.pod) && s.member.Status.NodeName == ""
}
