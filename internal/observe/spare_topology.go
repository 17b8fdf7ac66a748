package observe

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// readSpareTopology reads on which nodes a new member or an unreachable one could run, and whether the spare blocks those nodes. It reads
// nothing for a healthy cluster.
func (o *Observer) readSpareTopology(ctx context.Context, volumes client.Reader, s *State) {
	var nodes corev1.NodeList
	if o.Global == nil || !s.mightNeedSpare() || o.Global.List(ctx, &nodes, client.UnsafeDisableDeepCopy) != nil {
		return
	}
	s.eligibleNodes = s.findEligibleNodes(nodes.Items)
	for _, m := range s.Members {
		if m.Probe.Status != nil || m.Pod == nil {
			continue
		}
		usable, known := nodesAtVolume(ctx, volumes, m.PVC, nodes.Items)
		if !known {
			continue
		}
		m.portable = slices.ContainsFunc(usable, func(node *corev1.Node) bool { return node.Name != m.Pod.Spec.NodeName })
		m.hinderedBySpare = model.No
		if slices.ContainsFunc(usable, func(node *corev1.Node) bool { return s.isBlockedBySpare(m.Pod, node) }) {
			m.hinderedBySpare = model.Yes
		}
	}
}

// mightNeedSpare reports whether a spare exists, and a member is missing, unhealthy or being replaced.
func (s *State) mightNeedSpare() bool {
	if len(s.Spares) == 0 || len(s.withoutSpares()) == 0 {
		return false
	}
	return len(s.Members) < desiredReplicas(s.Cluster) || s.isReplacingMember() ||
		slices.ContainsFunc(s.Members, func(m *Member) bool { return !m.Probe.Healthy })
}

func (s *State) isReplacingMember() bool {
	return slices.ContainsFunc(s.Cluster.Status.Replacements, func(r v1alpha2.ReplacementRecord) bool {
		return r.GivenUp == "" && s.Find(r.Member) != nil
	})
}

// nodesAtVolume returns the nodes that can reach the volume of a PVC: all of them, if there is none.
func nodesAtVolume(
	ctx context.Context, from client.Reader, pvc *corev1.PersistentVolumeClaim, nodes []corev1.Node,
) (usable []*corev1.Node, known bool) {
	volume := &corev1.PersistentVolume{}
	if pvc != nil && pvc.Spec.VolumeName != "" && from.Get(ctx, client.ObjectKey{Name: pvc.Spec.VolumeName}, volume) != nil {
		return nil, false
	}
	reaches := func(*corev1.Node) bool { return true }
	if affinity := volume.Spec.NodeAffinity; affinity != nil && affinity.Required != nil {
		selector, err := nodeaffinity.NewNodeSelector(affinity.Required)
		if err != nil {
			return nil, false
		}
		reaches = selector.Match
	}
	for i := range nodes {
		if reaches(&nodes[i]) {
			usable = append(usable, &nodes[i])
		}
	}
	return usable, true
}

// isBlockedBySpare reports whether pod could run on node, but a spare runs there, or in a topology domain that pod must not share.
func (s *State) isBlockedBySpare(pod *corev1.Pod, node *corev1.Node) bool {
	keys := antiAffinityKeys(pod)
	for _, spread := range pod.Spec.TopologySpreadConstraints {
		if spread.WhenUnsatisfiable == corev1.DoNotSchedule {
			keys = append(keys, spread.TopologyKey)
		}
	}
	return isSchedulable(node, pod) && slices.ContainsFunc(s.Spares, func(spare *Member) bool {
		isShared := func(key string) bool { return node.Labels[key] != "" && node.Labels[key] == spare.Node.Labels[key] }
		return spare.Node != nil && (spare.Node.Name == node.Name || slices.ContainsFunc(keys, isShared))
	})
}

// antiAffinityKeys returns the topology keys of the required anti-affinity terms of pod that match its own labels.
func antiAffinityKeys(pod *corev1.Pod) (keys []string) {
	if pod == nil || pod.Spec.Affinity == nil || pod.Spec.Affinity.PodAntiAffinity == nil {
		return nil
	}
	for _, term := range pod.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
		if selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector); err == nil && selector.Matches(labels.Set(pod.Labels)) {
			keys = append(keys, term.TopologyKey)
		}
	}
	return keys
}

func needsOwnZone(m *Member) bool {
	return slices.Contains(antiAffinityKeys(m.Pod), corev1.LabelTopologyZone)
}

// isOnKarpenter reports whether Karpenter has created the node of m.
func isOnKarpenter(m *Member) bool {
	return m.Node != nil && m.Node.Labels["karpenter.sh/nodepool"] != ""
}

// PlacesAvoidedBySpare returns where a new spare must not run.
func PlacesAvoidedBySpare(c model.Cluster) *v1alpha2.AvoidedPlaces {
	return new(v1alpha2.AvoidedPlaces(lifecycle.DomainsToAvoidForSpare(c)))
}
