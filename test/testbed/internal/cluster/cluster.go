package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/machine"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
	"github.com/cozystack/etcd-operator/test/testbed/internal/progress"
)

// DefaultNodes is the number of nodes of a new cluster.
const DefaultNodes = 3

// ErrNotOwner means that the testbed of this folder is not running on this machine.
var ErrNotOwner = errors.New("this testbed is not running on this machine (start it with `testbed up`)")

// Cluster is the testbed of one folder on this machine.
type Cluster struct {
	Layout layout.Layout
	State  machine.State
	Out    *progress.Printer
}

// New returns the testbed of a folder.
func New(l layout.Layout, out *progress.Printer) *Cluster {
	return &Cluster{Layout: l, State: machine.Here(), Out: out}
}

func (c *Cluster) table() process.Table { return c.State.Processes() }

// settings are saved with the cluster's state.
type settings struct {
	Nodes   int             `json:"nodes"`
	AddOns  []string        `json:"addOns,omitempty"`
	Profile profile.Profile `json:"profile,omitempty"`
}

// settings returns the saved settings, or empty ones if there are none.
func (c *Cluster) settings() settings {
	raw, err := os.ReadFile(c.Layout.Run("cluster.json"))
	if err != nil {
		return settings{}
	}
	var s settings
	if err := json.Unmarshal(raw, &s); err != nil {
		return settings{}
	}
	return s
}

// nodes returns the number of nodes of the cluster; 0 if there is no state.
func (c *Cluster) nodes() int { return c.settings().Nodes }

// profile returns the profile of the last start.
func (c *Cluster) profile() profile.Profile { return cmp.Or(c.settings().Profile, profile.Fast) }

func (c *Cluster) saveSettings(nodes int, addOns []string, speed profile.Profile) error {
	raw, err := json.Marshal(settings{Nodes: nodes, AddOns: addOns, Profile: speed})
	if err != nil {
		return fmt.Errorf("encode settings: %w", err)
	}
	if err := os.WriteFile(c.Layout.Run("cluster.json"), raw, 0o644); err != nil {
		return fmt.Errorf("write settings: %w", err)
	}
	return nil
}

// node returns a node of the cluster.
func (c *Cluster) node(number int) node.Node {
	tools, _ := machine.FindTools()
	return node.Node{Number: number, Layout: c.Layout, Tools: tools, Profile: c.profile(), Network: c.network()}
}

// isOwner reports whether the testbed that was last started on this machine is the one of this folder. A machine runs only one testbed.
func (c *Cluster) isOwner() bool { return c.State.Owner() == c.Layout.Root }

// programNames returns the names of all processes of a cluster with this many nodes.
func programNames(nodes int) []string {
	all := controlplane.Names()
	for n := 1; n <= nodes; n++ {
		all = append(all, node.Name(n))
	}
	return all
}

// anyRunning reports whether a part of this folder's testbed is running.
func (c *Cluster) anyRunning() bool {
	if !c.isOwner() {
		return false
	}
	table := c.table()
	return slices.ContainsFunc(table.Names(), table.Running)
}
