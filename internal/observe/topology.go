package observe

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readTopology reads the nodes and zones of the members. If a member may have to move, that is, be replaced by one on another node, it also
// reads the eligible nodes. Without permission to read Nodes, no member moves.
func (o *Observer) readTopology(ctx context.Context, s *State) {
	if o.Global == nil || s.Cluster.Status.ClusterID == "" {
		return
	}
	for _, m := range s.Members {
		node := &corev1.Node{}
		if m.Pod != nil && m.Pod.Spec.NodeName != "" && o.Global.Get(ctx, types.NamespacedName{Name: m.Pod.Spec.NodeName}, node) == nil {
			m.Node = node
		}
	}
	if !s.mightNeedMove() {
		return
	}
	var nodes corev1.NodeList
	if o.Global.List(ctx, &nodes, client.UnsafeDisableDeepCopy) == nil {
		s.eligibleNodes = s.findEligibleNodes(nodes.Items)
	}
}

// mightNeedMove reports whether a member's node is cordoned, a node has several members, or a zone has the majority of the members.
func (s *State) mightNeedMove() bool {
	onNode := map[string]int{}
	inZone := map[string]int{}
	members := s.withoutSpares()
	for _, m := range members {
		if m.Node == nil {
			continue
		}
		onNode[m.Node.Name]++
		if zone := zoneOf(m.Node); zone != "" {
			inZone[zone]++
		}
		if kube.IsCordoned(m.Node) || onNode[m.Node.Name] > 1 || (len(members) > 2 && 2*inZone[zoneOf(m.Node)] > len(members)) {
			return true
		}
	}
	return false
}

func zoneOf(node *corev1.Node) string { return node.Labels[corev1.LabelTopologyZone] }

// findEligibleNodes returns the nodes that accept a new member. It ignores their free capacity, which only the scheduler knows.
func (s *State) findEligibleNodes(nodes []corev1.Node) (places []model.Topology) {
	members := s.withoutSpares() // a spare gives way to a new member
	pod := resource.Pod(members[0].Object, resource.PodIntent{})
	wanted := nodeaffinity.GetRequiredNodeAffinity(pod)
	for i := range nodes {
		node := &nodes[i]
		matches, err := wanted.Match(node)
		isTaken := requiresOwnNode(pod) && slices.ContainsFunc(members, func(m *Member) bool {
			return m.Node != nil && m.Node.Name == node.Name
		})
		if err == nil && matches && !isTaken && isSchedulable(node, pod) {
			places = append(places, model.Topology{Node: node.Name, Zone: zoneOf(node)})
		}
	}
	return places
}

// isSchedulable reports whether node is ready and has no taint that keeps pod away.
func isSchedulable(node *corev1.Node, pod *corev1.Pod) bool {
	isReady := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
	return isReady && !kube.IsCordoned(node) && !slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool {
		return taint.Effect != corev1.TaintEffectPreferNoSchedule && !slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool {
			return t.ToleratesTaint(klog.Background(), &taint, true)
		})
	})
}

// requiresOwnNode reports whether two members must not share a node.
func requiresOwnNode(pod *corev1.Pod) bool {
	affinity := pod.Spec.Affinity
	return affinity != nil && affinity.PodAntiAffinity != nil &&
		slices.ContainsFunc(affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, func(t corev1.PodAffinityTerm) bool {
			return t.TopologyKey == corev1.LabelHostname
		})
}

// setPlacement sets where m runs, whether its node is cordoned, and whether the status records that m is being replaced or moved.
func (s *State) setPlacement(m *Member, p *model.Member) {
	if m.Pod != nil {
		p.Topology.Node = m.Pod.Spec.NodeName
	}
	p.Portable = m.portable
	p.HinderedBySpare = m.hinderedBySpare
	p.Confined = m.Object.Spec.Avoid != nil && m.Object.Spec.Avoid.Strict
	if m.Node != nil {
		p.Topology.Zone = zoneOf(m.Node)
		p.Cordoned = model.No
		if kube.IsCordoned(m.Node) {
			p.Cordoned = model.Yes
		}
	}
	for _, r := range s.Cluster.Status.Replacements {
		if r.Member == p.Name && r.GivenUp == "" {
			p.ReplacementRecorded = true
			if model.IsMove(r.Reason) {
				p.MoveReason = r.Reason
			}
		}
	}
}

// AvoidedPlaces returns where a new member should not run, nil if it may run anywhere.
func AvoidedPlaces(c model.Cluster) *v1alpha2.AvoidedPlaces {
	if len(c.Avoid.Nodes)+len(c.Avoid.Zones) == 0 {
		return nil
	}
	return new(v1alpha2.AvoidedPlaces(c.Avoid))
}

// recentReplacements returns the replacements in the status that are recent enough to matter to the planner.
func (s *State) recentReplacements(now time.Time) (recent []model.RecentReplacement) {
	for _, r := range s.Cluster.Status.Replacements {
		if known := Replacement(r, now); lifecycle.IsRecentReplacement(known) {
			known.Node = r.Node
			known.HasSuccessor = s.LastOrdinal > r.LastOrdinal
			recent = append(recent, known)
		}
	}
	return recent
}

// Replacement returns a recorded replacement as the planner sees it.
func Replacement(r v1alpha2.ReplacementRecord, now time.Time) model.RecentReplacement {
	return model.RecentReplacement{Member: r.Member, Reason: r.Reason, Ago: timeSince(r.Time.Time, now), GiveUpReason: r.GivenUp}
}
