package egress

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

// maxAddresses limits the addresses that one observation looks up in Kubernetes. Tenants control the member list and its DNS names.
const maxAddresses = 64

// plainURL excludes all characters that etcd or the kubelet would interpret in the flag --initial-cluster.
var plainURL = regexp.MustCompile(`^https?://(?:([-.\w]+)|\[([0-9A-Fa-f:.]+)\]):(\d{1,5})$`)

// checker resolves and checks the URLs of one observation.
type checker struct {
	*Allowlist
	namespace string
	rules     []Rule   // for this namespace
	reads     sync.Map // see readOnce

	mu        sync.Mutex
	addresses map[netip.Addr]bool
}

func (s *checker) locate(ctx context.Context, url string) (Destination, error) {
	parts := plainURL.FindStringSubmatch(url)
	if parts == nil {
		return Destination{}, fmt.Errorf("%q %w: it must be http://HOST:PORT or https://HOST:PORT", url, ErrNotAllowed)
	}
	defer hang.Watch(ctx)()
	host := parts[1] + parts[2] // a name or IPv4 address, or else an IPv6 address
	port := parts[3]
	addresses := s.resolve(ctx, s.namespace, host)
	if len(addresses) == 0 {
		return Destination{}, fmt.Errorf("%s %w", url, ErrNoAddress)
	}
	if !s.reserve(addresses) {
		return Destination{}, fmt.Errorf("%s %w, because the running cluster has more than %d addresses", url, ErrNotAllowed, maxAddresses)
	}
	switch allowed, local, err := s.checkAddresses(ctx, addresses, port); {
	case err != nil:
		return Destination{}, fmt.Errorf("%s cannot be checked: %w", url, err)
	case !allowed:
		return Destination{}, fmt.Errorf("%[1]s %[2]w, because it is not a Pod in namespace %[3]s: use the name of a Pod, "+
			"or ask an administrator to add %[3]s=NAMESPACE or %[3]s=CIDR to the operator's chart value join.allow",
			url, ErrNotAllowed, s.namespace)
	default:
		return Destination{Address: net.JoinHostPort(addresses[0].String(), port), Local: local}, nil
	}
}

// resolve returns the sorted addresses that a Pod in namespace gets for host.
func (g *Allowlist) resolve(ctx context.Context, namespace, host string) []netip.Addr {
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

// reserve counts addresses against maxAddresses, and reports whether they fit.
func (s *checker) reserve(addresses []netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	unknown := slices.DeleteFunc(slices.Clone(addresses), func(a netip.Addr) bool { return s.addresses[a] })
	if len(s.addresses)+len(unknown) > maxAddresses {
		return false
	}
	for _, address := range unknown {
		s.addresses[address] = true
	}
	return true
}

// checkAddresses reports whether all addresses are allowed, because a member may connect to any of them. For local, see Destination.
func (s *checker) checkAddresses(ctx context.Context, addresses []netip.Addr, port string) (allowed, local bool, err error) {
	unmatched, err := s.withoutPodsOf(ctx, s.namespace, addresses)
	if err != nil {
		return false, false, err
	}
	local = len(unmatched) < len(addresses)
	unclaimed := len(unmatched)
	for _, r := range s.rules {
		unmatched = slices.DeleteFunc(unmatched, r.network.Contains)
	}
	if mayBeService := len(unmatched) < unclaimed; mayBeService && !local {
		local, err = s.hasServiceAt(ctx, addresses[0], port)
	}
	for _, r := range s.rules {
		if r.namespace != "" && err == nil {
			unmatched, err = s.withoutPodsOf(ctx, r.namespace, unmatched)
		}
	}
	return len(unmatched) == 0, local, err
}

func (s *checker) hasServiceAt(ctx context.Context, address netip.Addr, port string) (bool, error) {
	services, err := readOnce(s, "services", func() (list corev1.ServiceList, err error) {
		err = s.APIReader.List(ctx, &list, client.InNamespace(s.namespace))
		return list, err
	})
	return slices.ContainsFunc(services.Items, func(service corev1.Service) bool { return servesAt(service, address, port) }), err
}

// withoutPodsOf removes the addresses of Pods in a namespace. The field selector finds a Pod only by its primary IP, but all its IPs count.
func (s *checker) withoutPodsOf(ctx context.Context, namespace string, addresses []netip.Addr) ([]netip.Addr, error) {
	unmatched := slices.Clone(addresses)
	for _, address := range addresses {
		pods, err := readOnce(s, namespace+"/"+address.String(), func() (list corev1.PodList, err error) {
			err = s.APIReader.List(ctx, &list, client.InNamespace(namespace), client.MatchingFields{"status.podIP": address.String()})
			return list, err
		})
		if err != nil {
			return nil, err
		}
		unmatched = slices.DeleteFunc(unmatched, func(a netip.Addr) bool { return isPodIP(a, pods.Items) })
	}
	return unmatched, nil
}

// readOnce calls read once for each key, and caches the result.
func readOnce[T any](s *checker, key string, read func() (T, error)) (T, error) {
	first, _ := s.reads.LoadOrStore(key, sync.OnceValues(read))
	return first.(func() (T, error))()
}

// isPodIP reports whether one of the Pods owns the address. Pods with hostNetwork and terminated Pods do not: others use their IPs.
func isPodIP(address netip.Addr, pods []corev1.Pod) bool {
	return slices.ContainsFunc(pods, func(p corev1.Pod) bool {
		hasEnded := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
		return !p.Spec.HostNetwork && !hasEnded && slices.Contains(p.Status.PodIPs, corev1.PodIP{IP: address.String()})
	})
}

// servesAt reports whether a Service has the address, or has the port as a node port.
func servesAt(service corev1.Service, address netip.Addr, port string) bool {
	addresses := slices.Concat(service.Spec.ClusterIPs, service.Spec.ExternalIPs)
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		addresses = append(addresses, ingress.IP)
	}
	isNodePort := func(p corev1.ServicePort) bool { return strconv.Itoa(int(p.NodePort)) == port }
	return slices.Contains(addresses, address.String()) || slices.ContainsFunc(service.Spec.Ports, isNodePort)
}
