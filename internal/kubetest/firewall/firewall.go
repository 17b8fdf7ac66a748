// Package firewall evaluates NetworkPolicies for tests, as a CNI plugin does. It supports IPv4 and numbered
// ports. The only label of a namespace is its name.
package firewall

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
)

// Network is a set of policies, and of Pods with addresses.
type Network struct {
	Policies []networkingv1.NetworkPolicy
	Pods     []corev1.Pod
}

// Opening is a kind of connection that a Pod may make or accept.
type Opening struct {
	Peers    netip.Prefix
	Protocol corev1.Protocol // empty for all
	Port     int32           // 0 for all
	EndPort  int32           // the last port of the range
}

var everybody = netip.MustParsePrefix("0.0.0.0/0")

// Openings returns the connections that a Pod is allowed in one direction. If no policy selects the Pod, all are allowed.
func (n Network) Openings(pod *corev1.Pod, direction networkingv1.PolicyType) (all []Opening) {
	isolated := false
	for _, p := range n.Policies {
		if p.Namespace != pod.Namespace || !matches(&p.Spec.PodSelector, pod.Labels) || !slices.Contains(p.Spec.PolicyTypes, direction) {
			continue
		}
		isolated = true
		if direction == networkingv1.PolicyTypeIngress {
			for _, rule := range p.Spec.Ingress {
				all = append(all, combine(n.addresses(p.Namespace, rule.From), rule.Ports)...)
			}
			continue
		}
		for _, rule := range p.Spec.Egress {
			all = append(all, combine(n.addresses(p.Namespace, rule.To), rule.Ports)...)
		}
	}
	if !isolated {
		return []Opening{{Peers: everybody}}
	}
	return all
}

// Allows reports whether both sides allow a TCP connection.
func (n Network) Allows(from, to *corev1.Pod, port int32) bool {
	admits := func(peer *corev1.Pod) func(Opening) bool {
		return func(o Opening) bool {
			return o.Peers.Contains(netip.MustParseAddr(peer.Status.PodIP)) && (o.Protocol == "" || o.Protocol == corev1.ProtocolTCP) &&
				(o.Port == 0 || (o.Port <= port && port <= o.EndPort))
		}
	}
	return slices.ContainsFunc(n.Openings(from, networkingv1.PolicyTypeEgress), admits(to)) &&
		slices.ContainsFunc(n.Openings(to, networkingv1.PolicyTypeIngress), admits(from))
}

func combine(addresses []netip.Prefix, ports []networkingv1.NetworkPolicyPort) (all []Opening) {
	for _, peers := range addresses {
		if len(ports) == 0 {
			all = append(all, Opening{Peers: peers})
		}
		for _, port := range ports {
			o := Opening{Peers: peers, Protocol: *port.Protocol}
			if port.Port != nil {
				o.Port = port.Port.IntVal
				o.EndPort = ptr.Deref(port.EndPort, o.Port)
			}
			all = append(all, o)
		}
	}
	return all
}

func (n Network) addresses(namespace string, peers []networkingv1.NetworkPolicyPeer) (all []netip.Prefix) {
	if len(peers) == 0 {
		return []netip.Prefix{everybody}
	}
	for _, peer := range peers {
		if peer.IPBlock != nil {
			all = append(all, netip.MustParsePrefix(peer.IPBlock.CIDR))
			continue
		}
		for _, pod := range n.Pods {
			inside := pod.Namespace == namespace
			if peer.NamespaceSelector != nil {
				inside = matches(peer.NamespaceSelector, labels.Set{corev1.LabelMetadataName: pod.Namespace})
			}
			if inside && (peer.PodSelector == nil || matches(peer.PodSelector, pod.Labels)) {
				all = append(all, netip.MustParsePrefix(pod.Status.PodIP+"/32"))
			}
		}
	}
	return all
}

func matches(selector *metav1.LabelSelector, has labels.Set) bool {
	s, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && s.Matches(has)
}
