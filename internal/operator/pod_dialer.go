package operator

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

var errNoAddress = errors.New("the Pod has no IP address")

// podDialer connects to members at the IP addresses of their Pods, without DNS. A DNS server may cache a missing name
// or an old address for 30 s, and a new Pod would count as down for that time.
type podDialer struct {
	pods client.Reader
	tcp  net.Dialer
}

// connectPod connects to a port of a Pod. It refuses a terminated Pod, whose IP address may already belong to another one.
func (d *podDialer) connectPod(ctx context.Context, name etcd.Pod, port string) (net.Conn, error) {
	key, pod := client.ObjectKey(name), &corev1.Pod{}
	if err := d.pods.Get(ctx, key, pod, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("read the address of Pod %s: %w", key, err)
	}
	if pod.Status.PodIP == "" || memberpod.HasEnded(pod) {
		return nil, fmt.Errorf("connect to Pod %s: %w", key, errNoAddress)
	}
	return d.tcp.DialContext(ctx, "tcp", net.JoinHostPort(pod.Status.PodIP, port))
}

// connectAddress connects to an IP address and port that package egress has allowed. It refuses host names, which could resolve to
// anything.
func (d *podDialer) connectAddress(ctx context.Context, address string) (net.Conn, error) {
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, fmt.Errorf("connect to %q, which is neither a Pod nor an IP address: %w", address, err)
	}
	return d.tcp.DialContext(ctx, "tcp", address)
}
