package network

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"

	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
)

const configFile = "network.json"

var domainPattern = regexp.MustCompile(`^[a-z0-9]+((\.|-+)[a-z0-9]+)*$`)

// Config selects the IP family and the DNS domain of a cluster. The zero value means IPv4 and cluster.local.
type Config struct {
	IPv6   bool   `json:"ipv6,omitempty"`
	Domain string `json:"domain,omitempty"`
}

// Of returns the saved configuration of a testbed, or the zero value if there is none.
func Of(l layout.Layout) Config {
	var c Config
	raw, err := os.ReadFile(l.Run(configFile))
	if err != nil || json.Unmarshal(raw, &c) != nil {
		return Config{}
	}
	return c
}

// Save validates the configuration, and stores it with the state of a testbed.
func (c Config) Save(l layout.Layout) error {
	if !domainPattern.MatchString(c.ClusterDomain()) {
		return fmt.Errorf("invalid cluster domain %q: use a DNS name in lower case, without a final dot", c.Domain)
	}
	raw, err := json.Marshal(c)
	if err != nil {
		return fmt.Errorf("encode the network configuration: %w", err)
	}
	if err := os.WriteFile(l.Run(configFile), raw, 0o644); err != nil {
		return fmt.Errorf("write the network configuration: %w", err)
	}
	return nil
}

// ClusterDomain returns the DNS domain of the cluster.
func (c Config) ClusterDomain() string { return cmp.Or(c.Domain, "cluster.local") }

// String names the IP family and the domain.
func (c Config) String() string { return c.byFamily("IPv4", "IPv6") + " and " + c.ClusterDomain() }
