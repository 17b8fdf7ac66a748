package resource

import (
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// dnsPorts are open at any address, because the server may be a cache on the node. The DNS Pods of OpenShift listen on 5353.
var dnsPorts = []int32{53, 5353}

// NetworkPolicies returns three policies: for members, for recovery and startup check Pods, and for snapshot Pods. Each allows all traffic
// that its own Pods need, so they can be applied in any order. The result is nil without spec.networkPolicy. previous has the UIDs of
// deleted clusters with the same name. Policies add up, so their members are left out: they may need no credentials.
func NetworkPolicies(c *v1alpha2.EtcdCluster, operator v1alpha2.NetworkPeer, previous ...string) []*networkingv1.NetworkPolicy {
	spec := c.Spec.NetworkPolicy
	if spec == nil {
		return nil
	}
	// Select members by the cluster's name: Pods of operator 0.5 get the UID label only one at a time.
	members := v1alpha2.NetworkPeer{PodLabels: map[string]string{v1alpha2.LabelCluster: c.Name}}
	helpers := v1alpha2.NetworkPeer{PodLabels: map[string]string{v1alpha2.LabelCluster: "", v1alpha2.LabelClusterUID: string(c.UID)}}
	agents := v1alpha2.NetworkPeer{PodLabels: map[string]string{v1alpha2.LabelSnapshotOf: SnapshotLabel(c.Name)}}
	shards := allShards(operator)
	clients := spec.Clients
	if clients == nil {
		clients = []v1alpha2.NetworkPeer{{Namespace: c.Namespace}}
	}

	m := newPolicy(c, "members", labels.Merge(members.PodLabels, labels.Set{identity.LabelName: "etcd"}))
	m.Spec.PodSelector.MatchExpressions = []metav1.LabelSelectorRequirement{ // snapshots of version 0.5 have the cluster's label, too
		{Key: batchv1.JobNameLabel, Operator: metav1.LabelSelectorOpDoesNotExist},
	}
	if len(previous) > 0 {
		m.Spec.PodSelector.MatchExpressions = append(m.Spec.PodSelector.MatchExpressions,
			metav1.LabelSelectorRequirement{Key: v1alpha2.LabelClusterUID, Operator: metav1.LabelSelectorOpNotIn, Values: previous})
	}
	m.allowFrom(tcpPorts(identity.ClientPort, identity.PeerPort), members)
	m.allowFrom(tcpPorts(identity.ClientPort, identity.PeerPort, identity.MetricsPort, task.ProgressPort), operator, shards)
	m.allowFrom(tcpPorts(identity.ClientPort), helpers, agents)
	m.allowFrom(tcpPorts(identity.ClientPort), clients...)
	m.allowFrom(tcpPorts(identity.ClientPort), applicationPeers(c)...)
	m.allowFrom(tcpPorts(identity.MetricsPort), spec.Metrics...)
	m.allowTo(tcpPorts(identity.ClientPort, identity.PeerPort), members)
	m.allowExternalMembers(c)
	if intent.StartsWithData(c) && c.Status.ClusterID == "" {
		m.allowStores(spec.Stores)
	}

	h := newPolicy(c, "helpers", helpers.PodLabels)
	h.allowFrom(tcpPorts(identity.PeerPort), helpers)
	h.allowTo(tcpPorts(identity.PeerPort), helpers)
	a := newPolicy(c, "snapshots", agents.PodLabels)
	for _, p := range []policyBuilder{h, a} {
		p.allowFrom(tcpPorts(task.ProgressPort), operator, shards)
		p.allowTo(tcpPorts(identity.ClientPort), members)
		p.allowStores(spec.Stores)
	}
	return []*networkingv1.NetworkPolicy{m.NetworkPolicy, h.NetworkPolicy, a.NetworkPolicy}
}

// IsPolicyName reports whether the operator gives this name to a NetworkPolicy of a cluster.
func IsPolicyName(cluster, name string) bool {
	suffix, ok := strings.CutPrefix(name, cluster+"-")
	return ok && slices.Contains([]string{identity.DefaultPolicySuffix, "members", "helpers", "snapshots"}, suffix)
}

// PolicyForPrevious returns a copy of a deleted cluster's policy that applies only to that cluster's Pods, and has its UID in the name.
func PolicyForPrevious(p *networkingv1.NetworkPolicy) *networkingv1.NetworkPolicy {
	uid := p.Labels[v1alpha2.LabelClusterUID]
	kept := &networkingv1.NetworkPolicy{Namespace: p.Namespace, Name: p.Name + "-" + uid, Labels: p.Labels, Spec: *p.Spec.DeepCopy()}
	kept.Spec.PodSelector.MatchLabels = labels.Merge(kept.Spec.PodSelector.MatchLabels, labels.Set{v1alpha2.LabelClusterUID: uid})
	identity.PreventPruning(kept)
	return kept
}

// allShards selects the Pods of all shards, because the cluster may move to one that cannot update the policies. This does not replace
// operator: Pods from the Deployment of version 0.5 may lack the shards' label.
func allShards(operator v1alpha2.NetworkPeer) v1alpha2.NetworkPeer {
	return v1alpha2.NetworkPeer{Namespace: operator.Namespace, PodLabels: map[string]string{identity.LabelName: "etcd-operator"}}
}

func newMemberLabels(c *v1alpha2.EtcdCluster) labels.Set {
	return labels.Merge(identity.AllowedMetadata(c.Spec.AdditionalMetadata).Labels, identity.Labels(c.Name, c.UID, identity.ComponentMember))
}

// IsolatesMembers reports whether a policy applies to one of these Pods of c, or to a member that c creates later.
func IsolatesMembers(p *networkingv1.NetworkPolicy, c *v1alpha2.EtcdCluster, pods []corev1.Pod) bool {
	selector, err := metav1.LabelSelectorAsSelector(&p.Spec.PodSelector)
	return err != nil || selector.Matches(newMemberLabels(c)) ||
		slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return selector.Matches(labels.Set(pod.Labels)) })
}

// IsolatesAllMembers reports whether a policy applies to every member of c, or at least to all of these Pods.
func IsolatesAllMembers(p *networkingv1.NetworkPolicy, c *v1alpha2.EtcdCluster, pods []corev1.Pod) bool {
	isLeftOut := func(pod corev1.Pod) bool { return !IsolatesMembers(p, c, []corev1.Pod{pod}) }
	return IsolatesMembers(p, c, pods) && !slices.ContainsFunc(pods, isLeftOut)
}

// policyBuilder adds rules to a policy. It adds none for an empty list of peers, which Kubernetes would read as "everybody".
type policyBuilder struct{ *networkingv1.NetworkPolicy }

// newPolicy returns a policy that allows only DNS. It has no owner, because it stays until the last Pod of a deleted cluster has stopped.
func newPolicy(c *v1alpha2.EtcdCluster, suffix string, pods map[string]string) policyBuilder {
	meta := identity.ObjectMeta(c.Namespace, c.Name+"-"+suffix, identity.Labels(c.Name, c.UID, identity.ComponentCluster),
		c.Spec.AdditionalMetadata)
	identity.PreventPruning(&meta)
	dns := slices.Concat(policyPorts(corev1.ProtocolUDP, dnsPorts), tcpPorts(dnsPorts...))
	return policyBuilder{&networkingv1.NetworkPolicy{ObjectMeta: meta, Spec: networkingv1.NetworkPolicySpec{
		PodSelector: metav1.LabelSelector{MatchLabels: pods},
		PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress},
		Egress:      []networkingv1.NetworkPolicyEgressRule{{Ports: dns}},
	}}}
}

func (p policyBuilder) allowFrom(ports []networkingv1.NetworkPolicyPort, peers ...v1alpha2.NetworkPeer) {
	if len(peers) > 0 {
		p.Spec.Ingress = append(p.Spec.Ingress, networkingv1.NetworkPolicyIngressRule{Ports: ports, From: policyPeers(peers)})
	}
}

func (p policyBuilder) allowTo(ports []networkingv1.NetworkPolicyPort, peers ...v1alpha2.NetworkPeer) {
	if len(peers) > 0 {
		p.Spec.Egress = append(p.Spec.Egress, networkingv1.NetworkPolicyEgressRule{Ports: ports, To: policyPeers(peers)})
	}
}

// allowStores opens all ports, because a Service may route to another port than the one in the store's URL.
func (p policyBuilder) allowStores(stores []v1alpha2.NetworkPeer) {
	all := []networkingv1.NetworkPolicyPort{{Protocol: new(corev1.ProtocolTCP)}}
	if stores == nil {
		p.Spec.Egress = append(p.Spec.Egress, networkingv1.NetworkPolicyEgressRule{Ports: all})
	}
	p.allowTo(all, stores...)
}

func tcpPorts(numbers ...int32) []networkingv1.NetworkPolicyPort {
	return policyPorts(corev1.ProtocolTCP, numbers)
}

func policyPorts(protocol corev1.Protocol, numbers []int32) (all []networkingv1.NetworkPolicyPort) {
	for _, n := range numbers {
		all = append(all, networkingv1.NetworkPolicyPort{Protocol: new(protocol), Port: new(intstr.FromInt32(n))})
	}
	return all
}

func policyPeers(peers []v1alpha2.NetworkPeer) []networkingv1.NetworkPolicyPeer {
	all := make([]networkingv1.NetworkPolicyPeer, len(peers))
	for i, peer := range peers {
		all[i].PodSelector = &metav1.LabelSelector{MatchLabels: maps.Clone(peer.PodLabels)}
		switch {
		case peer.CIDR != "":
			all[i] = networkingv1.NetworkPolicyPeer{IPBlock: &networkingv1.IPBlock{CIDR: peer.CIDR}}
		case peer.Namespace == "*" || peer.NamespaceLabels != nil:
			all[i].NamespaceSelector = &metav1.LabelSelector{MatchLabels: maps.Clone(peer.NamespaceLabels)}
		case peer.Namespace != "":
			all[i].NamespaceSelector = &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: peer.Namespace}}
		}
	}
	return all
}

// allowExternalMembers allows peer traffic to and from the external members. The status lists only those on the egress allowlist.
func (p policyBuilder) allowExternalMembers(c *v1alpha2.EtcdCluster) {
	if !intent.IsJoining(c) || c.Status.Join == nil {
		return
	}
	for _, m := range c.Status.Join.Members {
		for text := range strings.SplitSeq(m.PeerURL, ",") {
			u, err := url.Parse(text)
			if err != nil {
				continue
			}
			if port, err := strconv.ParseUint(u.Port(), 10, 16); err == nil {
				peers := peersAt(u.Hostname(), c.Namespace, m.Remote)
				p.allowFrom(tcpPorts(identity.PeerPort), peers...)
				p.allowTo(tcpPorts(int32(port)), peers...)
			}
		}
	}
}

// peersAt translates a host into NetworkPolicy peers, which cannot be DNS names. It also allows the namespace of a local host, because some
// CNI plugins do not match Pods by IP address.
func peersAt(host, namespace string, remote bool) (peers []v1alpha2.NetworkPeer) {
	parts := strings.Split(host, ".")
	if i := slices.Index(parts, "svc"); i >= 2 {
		return []v1alpha2.NetworkPeer{{Namespace: parts[i-1]}}
	}
	if address, err := netip.ParseAddr(host); err == nil {
		peers = append(peers, v1alpha2.NetworkPeer{CIDR: netip.PrefixFrom(address, address.BitLen()).String()})
	}
	if !remote {
		peers = append(peers, v1alpha2.NetworkPeer{Namespace: namespace})
	}
	return peers
}

// applicationPeers returns the namespaces of the applications.
func applicationPeers(c *v1alpha2.EtcdCluster) (peers []v1alpha2.NetworkPeer) {
	for _, a := range intent.Applications(c) {
		if !slices.ContainsFunc(peers, func(p v1alpha2.NetworkPeer) bool { return p.Namespace == a.Namespace }) {
			peers = append(peers, v1alpha2.NetworkPeer{Namespace: a.Namespace})
		}
	}
	return peers
}
