package operator

import (
	"context"
	"errors"
	"fmt"
	"net"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/resource"
)

var errNoAddress = errors.New("the Pod has no IP address yet")

// podDialer connects to members at the IP addresses of their Pods, without DNS. A DNS server may cache a missing name
// or an old address for 30 s, and a new Pod would count as down for that time.
type podDialer struct {
	pods client.Reader
	tcp  net.Dialer
}

// connect connects to address, which is a host and a port. If the host is the DNS name of a member, it uses the IP address of that
// member's Pod instead.
func (d *podDialer) connect(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("parse the address of a member: %w", err)
	}
	if name, ok := resource.PodOfHost(host); ok {
		pod := &corev1.Pod{}
		if err := d.pods.Get(ctx, name, pod, client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("read the address of Pod %s: %w", name, err)
		}
		if pod.Status.PodIP == "" {
			return nil, fmt.Errorf("connect to Pod %s: %w", name, errNoAddress)
		}
		host = pod.Status.PodIP
	}
	return d.tcp.DialContext(ctx, "tcp", net.JoinHostPort(host, port))
}
