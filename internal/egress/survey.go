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

// survey resolves and checks the URLs of one observation.
type survey struct {
	*Gate
	namespace string
	rules     []Rule   // for this namespace
	answers   sync.Map // see askOnce

	mu        sync.Mutex
	addresses map[netip.Addr]bool
}

func (s *survey) locate(ctx context.Context, url string) (Place, error) {
	parts := plainURL.FindStringSubmatch(url)
	if parts == nil {
		return Place{}, fmt.Errorf("%q %w: it must be http://HOST:PORT or https://HOST:PORT", url, ErrNotAllowed)
	}
	defer hang.Watch(ctx)()
	host := parts[1] + parts[2] // a name or IPv4 address, or else an IPv6 address
	port := parts[3]
	addresses := s.resolve(ctx, s.namespace, host)
	if len(addresses) == 0 {
		return Place{}, fmt.Errorf("%s %w", url, ErrNoAddress)
	}
	if !s.hasRoomFor(addresses) {
		return Place{}, fmt.Errorf("%s %w, because the running cluster has more than %d addresses", url, ErrNotAllowed, maxAddresses)
	}
	switch allowed, local, err := s.judge(ctx, addresses, port); {
	case err != nil:
		return Place{}, fmt.Errorf("%s cannot be checked: %w", url, err)
	case !allowed:
		return Place{}, fmt.Errorf("%[1]s %[2]w, because it is not a Pod in namespace %[3]s: use the name of a Pod, or ask an administrator to "+
			"add %[3]s=NAMESPACE or %[3]s=CIDR to the operator's chart value join.allow", url, ErrNotAllowed, s.namespace)
	default:
		return Place{Address: net.JoinHostPort(addresses[0].String(), port), Local: local}, nil
	}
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

// hasRoomFor counts addresses against maxAddresses, and reports whether they fit.
func (s *survey) hasRoomFor(addresses []netip.Addr) bool {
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

// judge reports whether all addresses are allowed, because a member may connect to any of them. For local, see Destination.
func (s *survey) judge(ctx context.Context, addresses []netip.Addr, port string) (allowed, local bool, err error) {
	open, err := s.withoutPodsOf(ctx, s.namespace, addresses)
	if err != nil {
		return false, false, err
	}
	local = len(open) < len(addresses)
	unclaimed := len(open)
	for _, r := range s.rules {
		open = slices.DeleteFunc(open, r.network.Contains)
	}
	if mayBeService := len(open) < unclaimed; mayBeService && !local {
		local, err = s.hasServiceAt(ctx, addresses[0], port)
	}
	for _, r := range s.rules {
		if r.namespace != "" && err == nil {
			open, err = s.withoutPodsOf(ctx, r.namespace, open)
		}
	}
	return len(open) == 0, local, err
}

func (s *survey) hasServiceAt(ctx context.Context, address netip.Addr, port string) (bool, error) {
	services, err := askOnce(s, "services", func() (list corev1.ServiceList, err error) {
		err = s.APIReader.List(ctx, &list, client.InNamespace(s.namespace))
		return list, err
	})
	return slices.ContainsFunc(services.Items, func(service corev1.Service) bool { return isAt(service, address, port) }), err
}

// withoutPodsOf removes the addresses of Pods in a namespace. The field selector finds a Pod only by its primary IP, but all its IPs count.
func (s *survey) withoutPodsOf(ctx context.Context, namespace string, addresses []netip.Addr) ([]netip.Addr, error) {
	open := slices.Clone(addresses)
	for _, address := range addresses {
		pods, err := askOnce(s, namespace+"/"+address.String(), func() (list corev1.PodList, err error) {
			err = s.APIReader.List(ctx, &list, client.InNamespace(namespace), client.MatchingFields{"status.podIP": address.String()})
			return list, err
		})
		if err != nil {
			return nil, err
		}
		open = slices.DeleteFunc(open, func(a netip.Addr) bool { return isOfPod(a, pods.Items) })
	}
	return open, nil
}

// askOnce calls read once for each key, and caches the result.
func askOnce[T any](s *survey, question string, ask func() (T, error)) (T, error) {
	first, _ := s.answers.LoadOrStore(question, sync.OnceValues(ask))
	return first.(func() (T, error))()
}

// isOfPod reports whether one of the Pods owns the address. Pods with hostNetwork and terminated Pods do not: others use their IPs.
func isOfPod(address netip.Addr, pods []corev1.Pod) bool {
	return slices.ContainsFunc(pods, func(p corev1.Pod) bool {
		hasEnded := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
		return !p.Spec.HostNetwork && !hasEnded && slices.Contains(p.Status.PodIPs, corev1.PodIP{IP: address.String()})
	})
}

// isAt reports whether a Service has the address, or has the port as a node port.
func isAt(service corev1.Service, address netip.Addr, port string) bool {
	addresses := slices.Concat(service.Spec.ClusterIPs, service.Spec.ExternalIPs)
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		addresses = append(addresses, ingress.IP)
	}
	isNodePort := func(p corev1.ServicePort) bool { return strconv.Itoa(int(p.NodePort)) == port }
	return slices.Contains(addresses, address.String()) || slices.ContainsFunc(service.Spec.Ports, isNodePort)
}
