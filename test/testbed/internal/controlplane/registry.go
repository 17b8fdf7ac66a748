package controlplane

import (
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

// The add-on named "registry" is an image registry on the host. Nodes pull from it, whichever registry an image's name contains.
const (
	registry    = "registry"
	registryURL = "http://" + network.RegistryAddress
)

// registryArgs keeps the layers on disk. The registry forgets the names of its images when it stops.
func registryArgs(l layout.Layout) []string {
	return []string{"registry", "serve", "--address=" + network.RegistryAddress, "--disk=" + l.Run(registry)}
}
