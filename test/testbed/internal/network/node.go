package network

import (
	"context"
	"fmt"
	"os"
	"time"
)

// ConfigureNode runs inside a node. It waits for eth0, and sets addresses, routes and forwarding.
func (c Config) ConfigureNode(ctx context.Context, n int) error {
	for !linkExists("eth0") {
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for eth0: %w", ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
	steps := [][]string{
		{"link", "set", "lo", "up"},
		c.setAddress("eth0", c.NodeIP(n)),
		{"link", "set", "eth0", "up"},
		// The host cannot turn off IPv6 forwarding for the bridge alone. Without a default route, nodes send it nothing for other machines.
		{"route", "replace", c.byFamily("default", c.ServiceNet()), "via", c.HostIP()},
	}
	for m := 1; m <= MaxNodes; m++ {
		if m != n {
			steps = append(steps, []string{"route", "replace", c.NodePodNet(m), "via", c.NodeIP(m)})
		}
	}
	for _, s := range steps {
		if err := ip(ctx, s...); err != nil {
			return fmt.Errorf("configure network: %w", err)
		}
	}
	forwarding := c.byFamily("/proc/sys/net/ipv4/ip_forward", "/proc/sys/net/ipv6/conf/all/forwarding")
	if err := os.WriteFile(forwarding, []byte("1"), 0o644); err != nil {
		return fmt.Errorf("enable forwarding: %w", err)
	}
	// Without this setting, Pods on the same node cannot reach each other through Services. The file is missing if the kernel has no
	// br_netfilter, and then the setting has no effect.
	_ = os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-"+c.byFamily("iptables", "ip6tables"), []byte("1"), 0o644)
	return nil
}
