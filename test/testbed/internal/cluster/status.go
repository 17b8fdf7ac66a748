package cluster

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
)

// Status describes the state of the testbed.
type Status struct {
	// Up is true only if all parts are running.
	Up         bool              `json:"up"`
	Dir        string            `json:"dir"`
	Owner      string            `json:"owner"` // folder of the testbed that runs on this machine; it may differ from Dir
	Kubeconfig string            `json:"kubeconfig"`
	Kubernetes string            `json:"kubernetes"`
	Components []ComponentStatus `json:"components"`
	Nodes      []NodeStatus      `json:"nodes"`
	Images     []string          `json:"images"`
	Etcd       []string          `json:"etcd"`
}

// ComponentStatus describes one program of the control plane or of an add-on.
type ComponentStatus struct {
	Name    string `json:"name"`
	Running bool   `json:"running"`
	PID     int    `json:"pid,omitempty"`
}

// NodeStatus describes one node.
type NodeStatus struct {
	Name        string `json:"name"`
	Running     bool   `json:"running"`
	Ready       bool   `json:"ready"`
	Partitioned bool   `json:"partitioned"`
	PID         int    `json:"pid,omitempty"`
	IP          string `json:"ip"`
	Version     string `json:"version,omitempty"`
}

// Status checks every part of the testbed.
func (c *Cluster) Status(ctx context.Context) (Status, error) {
	s := Status{Dir: c.Layout.Root, Owner: c.State.Owner(), Kubeconfig: c.Layout.Kubeconfig()}
	c.listBuilt(&s)
	owned := c.isOwner()
	s.Up = owned && c.nodes() > 0
	for _, name := range append(controlplane.Names(), controlplane.AddOnPrograms(c.addOns())...) {
		p := ComponentStatus{Name: name}
		if id, ok := c.table().Get(name); ok && owned && id.Alive() {
			p.Running, p.PID = true, id.PID
		}
		s.Up = s.Up && p.Running
		s.Components = append(s.Components, p)
	}
	version, states := c.askAPIServer(ctx, owned)
	s.Kubernetes = version
	for n := 1; n <= c.nodes(); n++ {
		p := c.nodeStatus(ctx, n, owned, states)
		s.Up = s.Up && p.Running && p.Ready && !p.Partitioned
		s.Nodes = append(s.Nodes, p)
	}
	return s, nil
}

// listBuilt adds the existing images and etcd versions to the status.
func (c *Cluster) listBuilt(s *Status) {
	files, _ := filepath.Glob(c.Layout.Images("*.tar"))
	for _, f := range files {
		s.Images = append(s.Images, strings.TrimSuffix(filepath.Base(f), ".tar"))
	}
	dirs, _ := filepath.Glob(c.Layout.Bin("etcd-v*"))
	for _, d := range dirs {
		s.Etcd = append(s.Etcd, strings.TrimPrefix(filepath.Base(d), "etcd-"))
	}
}

// askAPIServer returns its version, and what it knows about the nodes. Both are empty if it does not answer, and then no node counts as
// ready.
func (c *Cluster) askAPIServer(ctx context.Context, owned bool) (version string, states map[string]controlplane.NodeState) {
	if !owned || !c.table().Running("kube-apiserver") {
		return "", nil
	}
	client, err := controlplane.NewClient(c.Layout)
	if err != nil {
		return "", nil
	}
	version, _ = client.Version(ctx)
	states, _ = client.Nodes(ctx)
	return version, states
}

func (c *Cluster) nodeStatus(ctx context.Context, n int, owned bool, states map[string]controlplane.NodeState) NodeStatus {
	p := NodeStatus{Name: node.Name(n), IP: c.network().NodeIP(n)}
	if id, ok := c.table().Get(p.Name); ok && owned && id.Alive() {
		p.Running, p.PID = true, id.PID
		p.Partitioned = network.Partitioned(ctx, id.PID)
	}
	p.Ready = states[p.Name].Ready && c.node(n).CrashLoop() == nil
	p.Version = states[p.Name].Version
	return p
}

// Write prints the status as tables.
func (s Status) Write(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	// Flush returns the errors of all rows.
	row := func(cells ...string) { _, _ = io.WriteString(t, strings.Join(cells, "\t")+"\n") }
	row("COMPONENT", "STATE", "PID")
	for _, p := range s.Components {
		row(p.Name, word(p.Running, "running", "stopped"), formatPID(p.PID))
	}
	row()
	row("NODE", "STATE", "READY", "NETWORK", "ADDRESS", "VERSION", "PID")
	for _, n := range s.Nodes {
		row(n.Name, word(n.Running, "running", "stopped"), word(n.Ready, "yes", "no"),
			word(n.Partitioned, "disconnected", "connected"), n.IP, n.Version, formatPID(n.PID))
	}
	row()
	row("images:", strings.Join(s.Images, " "))
	row("etcd:", strings.Join(s.Etcd, " "))
	row("kubeconfig:", s.Kubeconfig)
	if s.Owner != "" && s.Owner != s.Dir {
		row("note:", "the testbed of "+s.Owner+" runs on this machine")
	}
	row("testbed:", word(s.Up, "up", "not up"))
	if err := t.Flush(); err != nil {
		return fmt.Errorf("print status: %w", err)
	}
	return nil
}

func word(ok bool, yes, no string) string {
	if ok {
		return yes
	}
	return no
}

func formatPID(pid int) string {
	if pid == 0 {
		return "-"
	}
	return fmt.Sprint(pid)
}
