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

// IsJoining reports whether c is joining an external etcd cluster, and has not reached the stage Own yet.
func IsJoining(c *v1alpha2.EtcdCluster) bool { return c.Spec.Join != nil && !HasJoined(c) }

// IsLearning reports whether c only replicates the external cluster through a learner.
func IsLearning(c *v1alpha2.EtcdCluster) bool {
	return IsJoining(c) && c.Spec.Join.Stage == v1alpha2.JoinLearn
}

// HasJoined reports whether c has completed a join.
func HasJoined(c *v1alpha2.EtcdCluster) bool {
	return c.Status.Join != nil && c.Status.Join.Reached == v1alpha2.JoinOwn
}

// ListedExternalMembers returns the external members that etcd listed when the status was written.
func ListedExternalMembers(c *v1alpha2.EtcdCluster) []v1alpha2.OutsideMember {
	if c.Status.Join == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Status.Join.Members), func(m v1alpha2.OutsideMember) bool {
		return m.Role == v1alpha2.MemberRoleUnlisted
	})
}

// IsJoinGivenUp reports whether a user has removed spec.join during a loss of quorum, and the external members may still vote.
func IsJoinGivenUp(c *v1alpha2.EtcdCluster) bool {
	return c.Spec.Join == nil && !HasJoined(c) && len(ListedExternalMembers(c)) > 0
}

// LabelMovedTo is a label that no Pod has. After a join, the old headless Service selects it, so Kubernetes clears its endpoints. Removing
// the selector instead would keep the stale endpoints.
const LabelMovedTo = "etcd-operator.cozystack.io/moved-to"

// IsMisrouted reports whether a Service that a join redirected no longer routes to the members of c. This happens when a Helm upgrade
// merges its own labels back into the selector.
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

// JoinBudget returns the PDB during a join. It allows no voter eviction, because the external members' own PDB already allows some.
func JoinBudget(c *v1alpha2.EtcdCluster, members int32) *policyv1.PodDisruptionBudget {
	b := DisruptionBudget(c, 0, 0, 0)
	if IsLearning(c) {
		members = 0
		b.Spec.UnhealthyPodEvictionPolicy = new(policyv1.AlwaysAllow)
	}
	b.Spec.MinAvailable = new(intstr.FromInt32(members))
	return b
}

// allowExternalMembers allows peer traffic to and from the external members. The status lists only those on the egress allowlist.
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
