package certificate

import (
	"net"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// memberNames returns the SANs for a certificate that the operator issues to one member. The member's own name is first, because etcd
// looks up the names of a peer in their order. Certificates for the client plane also cover the Services.
func (p *plane) memberNames(member string) (dns []string, ips []net.IP) {
	dns = p.withClusterDomain(p.hostOf(member))
	if p.kind == identity.ClientPlane {
		dns = append(dns, p.clientServiceNames()...)
	}
	return p.withLocalAndExternalNames(dns, p.balancerAddresses)
}

// withLocalAndExternalNames adds localhost and the loopback addresses, which every certificate of a member has. For connections from
// clients, it also adds the names and addresses at which clients outside Kubernetes reach the cluster.
func (p *plane) withLocalAndExternalNames(dns, balancer []string) ([]string, []net.IP) {
	dns, ips := append(dns, "localhost"), []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}
	if p.kind == identity.PeerPlane {
		return dns, ips
	}
	for _, host := range intent.ExternalHosts(p.cluster, balancer...) {
		if ip := net.ParseIP(host); ip != nil {
			ips = append(ips, ip)
		} else {
			dns = append(dns, host)
		}
	}
	return dns, ips
}

// hostOf returns the DNS name of a member, which may not be created yet.
func (p *plane) hostOf(member string) string {
	for _, m := range p.members {
		if m.name == member && m.object != nil {
			return identity.HostOf(m.object)
		}
	}
	return identity.HostOfNewMember(p.cluster, member)
}

// sharedNames returns the SANs for a certificate from cert-manager, which all members share.
//
// It includes a load balancer address only if the members' certificates already have it. Requesting a new address is risky: an issuer
// that rejects it would stop all renewals, and a reissue under a different CA would restart the members.
func (p *plane) sharedNames() (dns []string, ips []net.IP) {
	if p.kind == identity.ClientPlane {
		dns = p.clientServiceNames()
	} else {
		for _, host := range p.requiredNames(nil) {
			dns = append(dns, p.withClusterDomain(host)...)
		}
	}
	return p.withLocalAndExternalNames(dns, slices.DeleteFunc(slices.Clone(p.balancerAddresses), p.isNewToMembers))
}

// isNewToMembers reports whether no member certificate has exactly this name or IP address as a SAN.
func (p *plane) isNewToMembers(host string) bool {
	return !slices.ContainsFunc(p.members, func(m *member) bool {
		stored := p.certificates[m.name]
		if !stored.usable {
			return false
		}
		leaf := stored.material.Leaf()
		return slices.Contains(leaf.DNSNames, host) || slices.ContainsFunc(leaf.IPAddresses, net.ParseIP(host).Equal)
	})
}

func (p *plane) clientServiceNames() (dns []string) {
	for _, service := range p.clientServices() {
		long := service + "." + p.cluster.Namespace
		dns = append(dns, service, long)
		dns = append(dns, p.withClusterDomain(long+".svc")...)
	}
	return append(dns, p.withClusterDomain(identity.HostOfNewMember(p.cluster, "*"))...)
}

// clientServices returns the names of the Services that clients may use. Usually the Service with the name of the cluster is the headless
// one that gives members their DNS names. If another Service does that, clients may use both.
func (p *plane) clientServices() []string {
	usual, headless := identity.HeadlessServiceName(p.cluster.Name), identity.HeadlessServiceOf(p.cluster)
	if headless != usual {
		return []string{usual, headless, identity.ClientServiceName(p.cluster.Name)}
	}
	return []string{usual, identity.ClientServiceName(p.cluster.Name)}
}

func (p *plane) withClusterDomain(host string) []string {
	return []string{host, host + "." + p.clusterDomain}
}

// requiredNames returns the names that a certificate must cover if all members share it. sans are the DNS names that it has.
// The wildcard covers every member, including future ones.
//
// For peers, the wildcard is not enough. A member that accepts a connection checks whether the peer's IP address belongs to a name in the
// certificate. It cannot resolve a wildcard: that counts only if the reverse record of the address matches it. Such a record usually ends
// with the domain of the Kubernetes cluster. So the certificate needs a wildcard with a domain, or the name of the headless Service, which
// resolves to the addresses of all members.
func (p *plane) requiredNames(sans []string) []string {
	wildcard := identity.HostOfNewMember(p.cluster, "*")
	withDomain := func(name string) bool { return strings.HasPrefix(name, wildcard+".") }
	if p.kind == identity.PeerPlane && slices.ContainsFunc(sans, withDomain) {
		return []string{wildcard}
	}
	return []string{identity.HeadlessServiceOf(p.cluster) + "." + p.cluster.Namespace + ".svc", wildcard}
}
