package network

import (
	"net/netip"
	"strings"
	"testing"
)

func TestAddressesFitTogether(t *testing.T) {
	checkAddresses(t, Config{})
	checkAddresses(t, Config{IPv6: true})
}

func checkAddresses(t *testing.T, c Config) {
	t.Helper()
	nodes := netip.MustParsePrefix(c.HostIP() + c.nodeMask())
	pods := netip.MustParsePrefix(c.PodNet())
	services := netip.MustParsePrefix(c.ServiceNet())
	if !services.Contains(netip.MustParseAddr(c.APIServiceIP())) {
		t.Error("the API service is outside of its network")
	}
	if nodes.Overlaps(pods) || pods.Overlaps(services) || nodes.Overlaps(services) {
		t.Error("two networks overlap")
	}
	seen := map[string]bool{c.HostIP(): true}
	for n := 1; n <= MaxNodes; n++ {
		ip, own := c.NodeIP(n), netip.MustParsePrefix(c.NodePodNet(n))
		if seen[ip] || !nodes.Contains(netip.MustParseAddr(ip)) {
			t.Errorf("node %d has the address %s", n, ip)
		}
		seen[ip] = true
		if !pods.Overlaps(own) || seen[own.String()] {
			t.Errorf("the Pods of node %d are in %s", n, own)
		}
		seen[own.String()] = true
		// The kernel takes at most 15 characters.
		if len(vethName(n)) > 15 {
			t.Errorf("the name %s is too long", vethName(n))
		}
	}
}

func TestPartitionRules(t *testing.T) {
	for fromHost, want := range map[bool]string{false: `oifname "eth0" drop`, true: "ip daddr " + HostIP + " drop"} {
		rules := Config{}.partitionRules(fromHost)
		if !strings.Contains(rules, want) || strings.Contains(rules, "%!") || strings.Count(rules, partitionTable) != 3 {
			t.Errorf("rules are\n%s", rules)
		}
	}
}
