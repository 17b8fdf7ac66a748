package network

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// ip runs an ip command. The error contains its output.
func ip(ctx context.Context, args ...string) error {
	out, err := exec.CommandContext(ctx, "ip", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("run ip %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

func linkExists(name string) bool {
	_, err := net.InterfaceByName(name)
	return err == nil
}

// setAddress returns the arguments of ip that give the bridge or a node its address.
func (c Config) setAddress(device, address string) []string {
	args := []string{"addr", "replace", address + c.nodeMask(), "dev", device}
	if c.IPv6 {
		args = append(args, "nodad") // nothing can listen on an address during duplicate address detection
	}
	return args
}

// Up creates the bridge on the host if it is missing.
func (c Config) Up(ctx context.Context) error {
	if !linkExists(Bridge) {
		if err := ip(ctx, "link", "add", Bridge, "type", "bridge"); err != nil {
			return fmt.Errorf("create bridge: %w", err)
		}
	}
	if err := ip(ctx, c.setAddress(Bridge, c.HostIP())...); err != nil {
		return fmt.Errorf("set the address of the bridge: %w", err)
	}
	if err := ip(ctx, "link", "set", Bridge, "up"); err != nil {
		return fmt.Errorf("set bridge up: %w", err)
	}
	// Traffic from the nodes must not leave this machine, even if it forwards other traffic.
	if err := os.WriteFile("/proc/sys/net/ipv4/conf/"+Bridge+"/forwarding", []byte("0"), 0o644); err != nil {
		return fmt.Errorf("disable forwarding: %w", err)
	}
	return nil
}

// Exists reports whether the bridge exists.
func Exists() bool { return linkExists(Bridge) }

// Down removes the bridge and the veth pairs of all nodes. The kernel then removes their routes.
func Down(ctx context.Context) error {
	for n := 1; n <= MaxNodes; n++ {
		if err := Disconnect(ctx, n); err != nil {
			return err
		}
	}
	if !linkExists(Bridge) {
		return nil
	}
	if err := ip(ctx, "link", "del", Bridge); err != nil {
		return fmt.Errorf("remove bridge: %w", err)
	}
	return nil
}

// Connect connects a node to the bridge. pid is PID 1 of the node, which waits for eth0 and configures it.
func (c Config) Connect(ctx context.Context, n, pid int) error {
	if err := Disconnect(ctx, n); err != nil {
		return err
	}
	steps := [][]string{
		{"link", "add", vethName(n), "type", "veth", "peer", "name", "eth0", "netns", strconv.Itoa(pid)},
		{"link", "set", vethName(n), "master", Bridge, "up"},
		{"route", "replace", c.NodePodNet(n), "via", c.NodeIP(n)},
	}
	for _, s := range steps {
		if err := ip(ctx, s...); err != nil {
			return fmt.Errorf("connect node %d: %w", n, err)
		}
	}
	return nil
}

// Disconnect removes the veth pair of a node. The kernel then removes the node's addresses and routes.
func Disconnect(ctx context.Context, n int) error {
	if !linkExists(vethName(n)) {
		return nil
	}
	if err := ip(ctx, "link", "del", vethName(n)); err != nil && linkExists(vethName(n)) {
		return fmt.Errorf("disconnect node %d: %w", n, err)
	}
	return nil
}

// RouteServices routes the host's traffic to Services through a node, where kube-proxy translates the addresses.
func (c Config) RouteServices(ctx context.Context, n int) error {
	if err := ip(ctx, "route", "replace", c.ServiceNet(), "via", c.NodeIP(n)); err != nil {
		return fmt.Errorf("route Services through node %d: %w", n, err)
	}
	return nil
}
