package network

import (
	"fmt"
	"net"
)

// Names and addresses in the testbed's network.
const (
	Bridge  = "kt0"
	APIPort = "6443"
	// HostIP is the address of the host for the add-ons that need IPv4.
	HostIP = "172.30.0.1"
	// RegistryAddress is the address of the image registry, if the testbed has this add-on.
	RegistryAddress = HostIP + ":5000"
)

// MaxNodes is the highest number of nodes for which there are addresses.
const MaxNodes = 9

// uniqueLocal is the /48 of all IPv6 addresses. It is random, so that it does not overlap with a network of the machine.
const uniqueLocal = "fd6b:3e7c:d91a"

func (c Config) byFamily(ipv4, ipv6 string) string {
	if c.IPv6 {
		return ipv6
	}
	return ipv4
}

// HostIP returns the address of the host on the bridge.
func (c Config) HostIP() string { return c.byFamily(HostIP, uniqueLocal+"::1") }

// HostPort returns the address of a port of the host.
func (c Config) HostPort(port string) string { return net.JoinHostPort(c.HostIP(), port) }

// APIServer returns the URL of the API server.
func (c Config) APIServer() string { return "https://" + c.HostPort(APIPort) }

// NodeIP returns the address of node n.
func (c Config) NodeIP(n int) string { return fmt.Sprintf("%s%d", c.HostIP(), n) }

// nodeMask returns the prefix length of the network of host and nodes.
func (c Config) nodeMask() string { return c.byFamily("/24", "/64") }

// PodNet returns the range of all Pod addresses.
func (c Config) PodNet() string { return c.byFamily("10.244.0.0/16", uniqueLocal+":100::/56") }

// NodePodNet returns the range of Pod addresses of node n.
func (c Config) NodePodNet(n int) string {
	return fmt.Sprintf(c.byFamily("10.244.%d.0/24", uniqueLocal+":10%d::/64"), n)
}

// ServiceNet returns the range of Service addresses.
func (c Config) ServiceNet() string { return c.byFamily("10.96.0.0/16", uniqueLocal+":96::/112") }

// APIServiceIP returns the address of the Service kubernetes.
func (c Config) APIServiceIP() string { return c.byFamily("10.96.0.1", uniqueLocal+":96::1") }

// AnyIP returns the unspecified address.
func (c Config) AnyIP() string { return c.byFamily("0.0.0.0", "::") }

// vethName returns the name of the host's end of the veth pair of node n.
func vethName(n int) string { return fmt.Sprintf("kt0-node%d", n) }
