package node

import (
	"bytes"
	"embed"
	"text/template"

	"github.com/cozystack/etcd-operator/test/testbed/internal/cgroup"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
)

//go:embed config
var configFiles embed.FS

var configTemplates = template.Must(template.ParseFS(configFiles, "config/*"))

// configs returns the contents of the node's configuration files by file name.
func (n Node) configs() map[string]string {
	values := map[string]any{
		"HostIP": n.Network.HostIP(), "Domain": n.Network.ClusterDomain(), "PodNet": n.Network.PodNet(), "AnyIP": n.Network.AnyIP(),
		"NodePodNet": n.Network.NodePodNet(n.Number), "CgroupRoot": cgroup.Path(n.Name()),
		"PKI": n.Layout.PKI(), "Name": n.Name(), "Runc": n.Tools.Runc, "CNI": n.Tools.CNI, "Minor": n.Minor,
		"Registry": network.RegistryAddress, "Registries": n.Dir("registries"), "Tuned": n.Profile != profile.Production,
	}
	files := map[string]string{
		"kubelet.yaml": "kubelet.yaml", "kube-proxy.yaml": "kube-proxy.yaml", "bin/mount": "mount.sh",
		"containerd.toml": "containerd.toml", "registries/_default/hosts.toml": "hosts.toml", "cni-net.d/10-bridge.conflist": "bridge.conflist",
	}
	for name, tmpl := range files {
		var b bytes.Buffer
		// The templates are embedded, so an error here is a bug, which TestConfigs would find.
		if err := configTemplates.ExecuteTemplate(&b, tmpl, values); err != nil {
			panic(err)
		}
		files[name] = b.String()
	}
	return files
}
