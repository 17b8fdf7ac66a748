// Package egress is the allowlist for connections to an external etcd during a join.
//
// Tenants choose the endpoints, the member list behind them, and the targets of their Services. So a host name proves nothing: only its IP
// addresses count. Each has to belong to a Pod in the namespace of the cluster, unless an administrator allows more.
package egress

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var (
	// ErrNotAllowed means that a URL resolves to an address that the cluster must not use.
	ErrNotAllowed = errors.New("is not allowed")
	// ErrNoAddress means that the host of a URL does not resolve at present.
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

// Allowlist checks URLs against the rules.
type Allowlist struct {
	Rules     []Rule
	APIReader client.Reader // the cache has only the operator's own Pods
	Resolver  Resolver
}

// Destination is the resolved address of a URL.
type Destination struct {
	// Address is the IP address and port. Connect to exactly that: another lookup may have another result.
	Address string
	// Local is true if a Pod or a Service in the namespace of the cluster is behind the URL.
	Local bool
}

// Locator resolves a URL, and returns an error if the cluster must not use it. It is safe for concurrent use.
type Locator func(ctx context.Context, url string) (Destination, error)

// For returns the Locator for one observation of a cluster in namespace. The Locator caches its API reads.
func (g *Allowlist) For(namespace string) Locator {
	s := &checker{Allowlist: g, namespace: namespace, addresses: map[netip.Addr]bool{}}
	for _, r := range g.Rules {
		if r.from == "*" || r.from == namespace {
			s.rules = append(s.rules, r)
		}
	}
	return s.locate
}
