package resource

import (
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// IsJoining reports whether c joins a running cluster, and does not own it yet.
func IsJoining(c *v1alpha2.EtcdCluster) bool { return c.Spec.Join != nil && !HasJoined(c) }

// IsLearning reports whether c only follows a running cluster with a learner.
func IsLearning(c *v1alpha2.EtcdCluster) bool {
	return IsJoining(c) && c.Spec.Join.Stage == v1alpha2.JoinLearn
}

// HasJoined reports whether c got its data by a join that is complete.
func HasJoined(c *v1alpha2.EtcdCluster) bool {
	return c.Status.Join != nil && c.Status.Join.Reached == v1alpha2.JoinOwn
}

// ListedExternalMembers returns the outside members that etcd listed when the status was written.
func ListedExternalMembers(c *v1alpha2.EtcdCluster) []v1alpha2.OutsideMember {
	if c.Status.Join == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Status.Join.Members), func(m v1alpha2.OutsideMember) bool {
		return m.Role == v1alpha2.MemberRoleUnlisted
	})
}

// IsJoinGivenUp reports whether a person has removed spec.join during a loss of quorum, and the outside members may still vote.
func IsJoinGivenUp(c *v1alpha2.EtcdCluster) bool {
	return c.Spec.Join == nil && !HasJoined(c) && len(ListedExternalMembers(c)) > 0
}

// LabelMovedTo is a label that no Pod has. The old headless Service selects it after a join, and so gets no endpoints from Kubernetes.
// Without a selector, it would keep its last ones.
const LabelMovedTo = "etcd-operator.cozystack.io/moved-to"

// IsMisrouted reports whether a Service that a join has moved no longer leads to the members of c. Helm merges its labels into a selector.
func IsMisrouted(c *v1alpha2.EtcdCluster, moved *corev1.Service) bool {
	clients := ClientService(c)
	selector := maps.Clone(moved.Spec.Selector)
	delete(selector, v1alpha2.LabelTakesClients)
	switch {
	case moved.Spec.Type == corev1.ServiceTypeExternalName:
		return !strings.HasPrefix(moved.Spec.ExternalName, clients.Name+"."+clients.Namespace+".svc.")
	case moved.Spec.ClusterIP == corev1.ClusterIPNone:
		return !maps.Equal(selector, map[string]string{LabelMovedTo: c.Name})
	}
	return moved.Namespace != c.Namespace || !maps.Equal(selector, clients.Spec.Selector)
}

// JoinBudget returns the PodDisruptionBudget of a cluster with this many members during a join. No voter may be evicted, because the
// budget of the outside members allows evictions of its own.
func JoinBudget(c *v1alpha2.EtcdCluster, members int32) *policyv1.PodDisruptionBudget {
	b := DisruptionBudget(c, 0, 0, 0)
	if IsLearning(c) {
		members = 0
		b.Spec.UnhealthyPodEvictionPolicy = new(policyv1.AlwaysAllow)
	}
	b.Spec.MinAvailable = new(intstr.FromInt32(members))
	return b
}

// allowExternalMembers connects the members with the outside members. The status has only those whose addresses the cluster may use.
func (p policyBuilder) allowExternalMembers(c *v1alpha2.EtcdCluster) {
	if !IsJoining(c) || c.Status.Join == nil {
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
				p.allowFrom(tcpPorts(PeerPort), peers...)
				p.allowTo(tcpPorts(int32(port)), peers...)
			}
		}
	}
}

// peersAt describes a host for a policy, which cannot use DNS names. Some network plugins do not match Pods by their addresses.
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
