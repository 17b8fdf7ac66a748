package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/cozystack/etcd-operator/test/testbed/internal/cgroup"
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/machine"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
)

// Node is the configuration for PID 1 of a node.
type Node struct {
	Number  int
	Layout  layout.Layout
	Tools   machine.Tools
	Profile profile.Profile
	Network network.Config
	// Minor is the minor version of the kubelet. Start sets it.
	Minor int
}

var namePattern = regexp.MustCompile(`^node([1-9])$`)

// ParseName returns the number in a node's name.
func ParseName(name string) (int, error) {
	m := namePattern.FindStringSubmatch(name)
	if m == nil {
		return 0, fmt.Errorf("parse node name %q: want node1 to node%d", name, network.MaxNodes)
	}
	return strconv.Atoi(m[1])
}

// Name returns the name of the node with this number.
func Name(number int) string { return "node" + strconv.Itoa(number) }

// Name returns the node's name.
func (n Node) Name() string { return Name(n.Number) }

// IP returns the node's address.
func (n Node) IP() string { return n.Network.NodeIP(n.Number) }

// Dir returns the folder of the node's state, or a path in it.
func (n Node) Dir(name ...string) string {
	return filepath.Join(append([]string{n.Layout.Run(n.Name())}, name...)...)
}

// log returns the path of the log of a program in the node.
func (n Node) log(program string) string { return n.Layout.Logs(n.Name() + "-" + program + ".log") }

// bindMounts returns the node's folders with the paths at which its programs expect them.
func (n Node) bindMounts() map[string]string {
	return map[string]string{
		n.Dir("kubelet"):    "/var/lib/kubelet",
		n.Dir("containerd"): "/var/lib/containerd",
		n.Dir("cni-net.d"):  "/etc/cni/net.d",
		n.Dir("cni-lib"):    "/var/lib/cni",
		n.Dir("pods"):       "/var/log/pods",
		n.Dir("containers"): "/var/log/containers",
	}
}

// Prepare creates the node's folders, configuration and cgroups.
func (n Node) Prepare() error {
	if err := os.RemoveAll(n.Dir(crashLoops)); err != nil {
		return fmt.Errorf("forget the crashes of %s: %w", n.Name(), err)
	}
	dirs := []string{n.Dir("imported"), n.Dir(crashLoops)}
	for from, to := range n.bindMounts() {
		dirs = append(dirs, from, to)
	}
	for _, d := range dirs {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return fmt.Errorf("create folder of %s: %w", n.Name(), err)
		}
	}
	raw, err := json.Marshal(n)
	if err != nil {
		return fmt.Errorf("encode %s: %w", n.Name(), err)
	}
	files := n.configs()
	files["node.json"] = string(raw)
	if err := n.writeFiles(files); err != nil {
		return fmt.Errorf("write configuration of %s: %w", n.Name(), err)
	}
	return cgroup.Tree{Root: cgroup.Mount}.Make(n.Name())
}

// writeFiles writes files into the node's folder. Those in bin are programs.
func (n Node) writeFiles(files map[string]string) error {
	for name, content := range files {
		folder, mode := filepath.Dir(name), os.FileMode(0o644)
		if folder == "bin" {
			mode = 0o755
		}
		if err := errors.Join(os.MkdirAll(n.Dir(folder), 0o755), os.WriteFile(n.Dir(name), []byte(content), mode)); err != nil {
			return err
		}
	}
	return nil
}

// Load reads the configuration that Prepare wrote.
func Load(file string) (Node, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return Node{}, fmt.Errorf("read node: %w", err)
	}
	var n Node
	if err := json.Unmarshal(raw, &n); err != nil {
		return Node{}, fmt.Errorf("decode node: %w", err)
	}
	return n, nil
}
