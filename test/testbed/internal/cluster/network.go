package cluster

import (
	"cmp"
	"fmt"

	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

func (c *Cluster) network() network.Config { return network.Of(c.Layout) }

// useNetwork configures the network of a new cluster. An existing one keeps its network, on which Services and certificates depend.
func (c *Cluster) useNetwork(wanted network.Config) error {
	if c.nodes() == 0 {
		return cmp.Or(c.Layout.Make(), wanted.Save(c.Layout))
	}
	current := c.network()
	if (wanted.IPv6 && !current.IPv6) || (wanted.Domain != "" && wanted.Domain != current.ClusterDomain()) {
		return fmt.Errorf("the testbed has the state of a cluster with %s: delete it first with `testbed down --wipe`", current)
	}
	return nil
}
