package resource

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// DefaultPolicy returns the policy for the members, and for the helper Pods, one of which becomes a member in a recovery. Egress and all
// other ports stay open, for metrics and sidecars.
func DefaultPolicy(c *v1alpha2.EtcdCluster, operator v1alpha2.NetworkPeer) *networkingv1.NetworkPolicy {
	p := newPolicy(c, identity.DefaultPolicySuffix, map[string]string{v1alpha2.LabelClusterUID: string(c.UID)})
	p.Spec.PodSelector.MatchExpressions = []metav1.LabelSelectorRequirement{
		{Key: v1alpha2.LabelCluster, Operator: metav1.LabelSelectorOpIn, Values: []string{c.Name, ""}},
		{Key: v1alpha2.LabelSnapshotOf, Operator: metav1.LabelSelectorOpDoesNotExist},
	}
	p.allowFrom(nil, v1alpha2.NetworkPeer{}, operator, allShards(operator))
	p.allowFrom(tcpPorts(identity.ClientPort), applicationPeers(c)...)
	p.allowExternalMembers(c)
	p.Spec.PolicyTypes = []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}
	p.Spec.Egress = nil
	// A network plugin without port ranges opens only the first port of each, so one begins with the metrics port.
	others := tcpPorts(1, identity.MetricsPort)
	others[0].EndPort = new(int32(identity.ClientPort - 1))
	others[1].EndPort = new(int32(65535))
	others = append(others, networkingv1.NetworkPolicyPort{Protocol: new(corev1.ProtocolUDP)})
	p.Spec.Ingress = append(p.Spec.Ingress, networkingv1.NetworkPolicyIngressRule{Ports: others})
	return p.NetworkPolicy
}

// LimitsClients reports whether a policy applies to connections to the members of c.
func LimitsClients(p *networkingv1.NetworkPolicy, c *v1alpha2.EtcdCluster, pods []corev1.Pod) bool {
	return slices.Contains(p.Spec.PolicyTypes, networkingv1.PolicyTypeIngress) && IsolatesMembers(p, c, pods)
}

// OnlyAddsClients reports whether a policy for the members of c relies on another one, without which they would lose their quorum. A
// policy that denies everything is meant to stand alone.
func OnlyAddsClients(p *networkingv1.NetworkPolicy, c *v1alpha2.EtcdCluster) bool {
	connectsMembers := func(rule networkingv1.NetworkPolicyIngressRule) bool {
		hasPort := len(rule.Ports) == 0 || slices.ContainsFunc(rule.Ports, includesPeerPort)
		isMember := func(peer networkingv1.NetworkPolicyPeer) bool { return includesMembers(peer, c) }
		return hasPort && (len(rule.From) == 0 || slices.ContainsFunc(rule.From, isMember))
	}
	return len(p.Spec.Ingress) > 0 && !slices.ContainsFunc(p.Spec.Ingress, connectsMembers)
}

func includesPeerPort(p networkingv1.NetworkPolicyPort) bool {
	port := ptr.Deref(p.Port, intstr.FromInt32(identity.PeerPort))
	isInRange := port.IntVal <= identity.PeerPort && identity.PeerPort <= ptr.Deref(p.EndPort, port.IntVal)
	return ptr.Deref(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP && (isInRange || port.StrVal == "peer")
}

// includesMembers knows only the name of the namespace, not its other labels.
func includesMembers(peer networkingv1.NetworkPolicyPeer, c *v1alpha2.EtcdCluster) bool {
	matches := func(from *metav1.LabelSelector, has labels.Set) bool {
		selector, err := metav1.LabelSelectorAsSelector(from)
		return from == nil || (err == nil && selector.Matches(has))
	}
	return peer.IPBlock == nil && matches(peer.NamespaceSelector, labels.Set{corev1.LabelMetadataName: c.Namespace}) &&
		matches(peer.PodSelector, newMemberLabels(c))
}
