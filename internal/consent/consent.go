// Package consent decides at which addresses a cluster may reach the running etcd that it joins.
//
// Tenants choose the endpoints, the member list behind them, and where their Services lead. So a name proves nothing: only its IP addresses
// count. Each has to belong to a Pod in the namespace of the cluster, unless an administrator allows more.
package consent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var (
	// ErrNotAllowed: a URL leads to an address that the cluster must not use.
	ErrNotAllowed = errors.New("is not allowed")
	// ErrNoAddress: the host of a URL has no address at present.
	ErrNoAddress = errors.New("has no address in DNS")
)

// Rule lets the clusters of a namespace reach the Pods of another one, or a network.
type Rule struct {
	from      string // * means all
	namespace string
	network   netip.Prefix
}

// Parse reads rules of the form NAMESPACE=NAMESPACE or NAMESPACE=CIDR. The first namespace may be *.
func Parse(texts []string) ([]Rule, error) {
	isNamespace := func(name string) bool { return len(validation.IsDNS1123Label(name)) == 0 }
	var rules []Rule
	for _, text := range texts {
		from, to, _ := strings.Cut(strings.TrimSpace(text), "=")
		switch network, err := netip.ParsePrefix(to); {
		case from != "*" && !isNamespace(from), err != nil && !isNamespace(to):
			return nil, fmt.Errorf("%q must have the form NAMESPACE=NAMESPACE or NAMESPACE=CIDR, such as shop=192.0.2.0/24", text)
		case err == nil:
			rules = append(rules, Rule{from: from, network: network})
		default:
			rules = append(rules, Rule{from: from, namespace: to})
		}
	}
	return rules, nil
}

// Resolver looks up addresses; *net.Resolver is one.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// Gate applies the rules.
type Gate struct {
	Rules    []Rule
	Pods     client.Reader // without a cache, which has only the operator's own Pods
	Resolver Resolver
}

// plainURL leaves no room for anything that etcd or a kubelet would interpret in the flag --initial-cluster.
var plainURL = regexp.MustCompile(`^https?://(?:([-.\w]+)|\[([0-9A-Fa-f:.]+)\]):(\d{1,5})$`)

// Locate returns the IP address and port of a URL, if a cluster in namespace may use it. Connect to exactly that address: another
// lookup may have another result.
func (g *Gate) Locate(ctx context.Context, namespace, url string) (string, error) {
	parts := plainURL.FindStringSubmatch(url)
	if parts == nil {
		return "", fmt.Errorf("%q %w: it must be http://HOST:PORT or https://HOST:PORT", url, ErrNotAllowed)
	}
	addresses := g.resolve(ctx, namespace, parts[1]+parts[2])
	if len(addresses) == 0 {
		return "", fmt.Errorf("%s %w", url, ErrNoAddress)
	}
	switch allowed, err := g.allows(ctx, namespace, addresses); {
	case err != nil:
		return "", fmt.Errorf("%s cannot be checked: %w", url, err)
	case !allowed:
		return "", fmt.Errorf("%[1]s %[2]w, because it is no Pod in namespace %[3]s: use the name of a Pod, or ask an administrator to add "+
			"%[3]s=NAMESPACE or %[3]s=CIDR to the operator's chart value join.allow", url, ErrNotAllowed, namespace)
	}
	return net.JoinHostPort(addresses[0].String(), parts[3]), nil
}

// resolve returns the sorted addresses that a Pod in namespace gets for host.
func (g *Gate) resolve(ctx context.Context, namespace, host string) []netip.Addr {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address.Unmap()}
	}
	names := []string{host}
	if strings.Count(host, ".") <= 1 {
		names = []string{host + "." + namespace + ".svc", host}
	}
	for _, name := range names {
		if found, err := g.Resolver.LookupNetIP(ctx, "ip", name); err == nil {
			for i := range found {
				found[i] = found[i].Unmap()
			}
			return slices.SortedFunc(slices.Values(found), netip.Addr.Compare)
		}
	}
	return nil
}

// allows reports whether all addresses are allowed, because a member may use any of them.
func (g *Gate) allows(ctx context.Context, from string, addresses []netip.Addr) (bool, error) {
	open, namespaces := slices.Clone(addresses), []string{from}
	for _, r := range g.Rules {
		switch {
		case r.from != "*" && r.from != from:
		case r.namespace != "":
			namespaces = append(namespaces, r.namespace)
		default:
			open = slices.DeleteFunc(open, r.network.Contains)
		}
	}
	for _, namespace := range namespaces {
		for _, address := range slices.Clone(open) {
			var pods corev1.PodList
			if err := g.Pods.List(ctx, &pods, client.InNamespace(namespace), client.MatchingFields{"status.podIP": address.String()}); err != nil {
				return false, err
			}
			open = slices.DeleteFunc(open, func(a netip.Addr) bool { return isOfPod(a, pods.Items) })
		}
	}
	return len(open) == 0, nil
}

// isOfPod ignores Pods in the network of their node, and Pods that have ended: others use their addresses.
func isOfPod(address netip.Addr, pods []corev1.Pod) bool {
	return slices.ContainsFunc(pods, func(p corev1.Pod) bool {
		hasEnded := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
		return !p.Spec.HostNetwork && !hasEnded && slices.Contains(p.Status.PodIPs, corev1.PodIP{IP: address.String()})
	})
}
