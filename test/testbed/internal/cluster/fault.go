package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
)

// Running returns PID 1 of a running node.
func (c *Cluster) Running(name string) (process.Identity, error) {
	if _, err := c.nodeNumber(name); err != nil {
		return process.Identity{}, err
	}
	id, ok := c.table().Get(name)
	if !ok || !id.Alive() {
		return process.Identity{}, fmt.Errorf("find PID 1 of %s: the node is stopped", name)
	}
	return id, nil
}

// nodeNumber returns the number of a node. It fails if this cluster does not have that node.
func (c *Cluster) nodeNumber(name string) (int, error) {
	number, err := node.ParseName(name)
	if err != nil {
		return 0, err
	}
	if !c.isOwner() {
		return 0, fmt.Errorf("use %s: %w", name, ErrNotOwner)
	}
	if number > c.nodes() {
		return 0, fmt.Errorf("use %s: the cluster has %d nodes", name, c.nodes())
	}
	return number, nil
}

// locked runs a change while no other command can change the machine.
func (c *Cluster) locked(ctx context.Context, change func() error) error {
	release, err := c.State.Lock(ctx, c.sayWaiting)
	if err != nil {
		return err
	}
	defer release()
	return change()
}

// KillNode stops a node at once, as a power loss does.
func (c *Cluster) KillNode(ctx context.Context, name string) error {
	number, err := c.nodeNumber(name)
	if err != nil {
		return err
	}
	return c.locked(ctx, func() error {
		return errors.Join(node.Kill(ctx, c.table(), number), c.routeServices(ctx))
	})
}

// RestoreNode starts a killed node again with its state. With wipe the node starts without state, as if it had been reinstalled
// under the same name.
func (c *Cluster) RestoreNode(ctx context.Context, name string, wipe bool) error {
	number, err := c.nodeNumber(name)
	if err != nil {
		return err
	}
	return c.locked(ctx, func() error {
		if wipe {
			if c.table().Running(name) {
				return fmt.Errorf("wipe %s: it is running, kill it first", name)
			}
			if err := os.RemoveAll(c.node(number).Dir()); err != nil {
				return fmt.Errorf("wipe %s: %w", name, err)
			}
		}
		if _, err := c.node(number).Start(ctx, c.table()); err != nil {
			return err
		}
		return c.routeServices(ctx)
	})
}

// Partition disconnects a running node from everything, or only from the host and its control plane.
func (c *Cluster) Partition(ctx context.Context, name string, fromHost bool) error {
	id, err := c.Running(name)
	if err != nil {
		return err
	}
	return c.locked(ctx, func() error {
		return errors.Join(c.network().Partition(ctx, id.PID, fromHost), c.routeServices(ctx))
	})
}

// Heal reverts Partition.
func (c *Cluster) Heal(ctx context.Context, name string) error {
	id, err := c.Running(name)
	if err != nil {
		return err
	}
	return c.locked(ctx, func() error {
		return errors.Join(network.Heal(ctx, id.PID), c.routeServices(ctx))
	})
}

// StopComponent kills a program of the control plane or an add-on. It does not run again until StartComponent. With wipe the data
// and CRDs of an add-on are also removed.
func (c *Cluster) StopComponent(ctx context.Context, name string, wipe bool) error {
	if err := c.checkComponent(name); err != nil {
		return err
	}
	if controlplane.IsAddOn(name) {
		return c.StopAddOn(ctx, name, wipe)
	}
	if wipe {
		return fmt.Errorf("wipe %s: only add-ons can be wiped (%s)", name, strings.Join(controlplane.AddOns(), ", "))
	}
	return c.locked(ctx, func() error { return c.table().Stop(name, 0) })
}

// StartComponent starts a stopped program of the control plane with its state, or an add-on.
func (c *Cluster) StartComponent(ctx context.Context, name string) error {
	if err := c.checkComponent(name); err != nil {
		return err
	}
	if controlplane.IsAddOn(name) {
		return c.StartAddOn(ctx, name)
	}
	return c.locked(ctx, func() error { return c.startPrograms(ctx, []string{name}) })
}

func (c *Cluster) checkComponent(name string) error {
	if known := append(controlplane.Names(), controlplane.AddOns()...); !slices.Contains(known, name) {
		return fmt.Errorf("unknown component %q: use one of %s", name, strings.Join(known, ", "))
	}
	if !c.isOwner() {
		return fmt.Errorf("use %s: %w", name, ErrNotOwner)
	}
	return nil
}

// routeServices routes the host's traffic to Services through the first node that is running and connected. So the fault of one
// node does not make Services unreachable.
func (c *Cluster) routeServices(ctx context.Context) error {
	for n := 1; n <= c.nodes(); n++ {
		id, ok := c.table().Get(node.Name(n))
		if ok && id.Alive() && !network.Partitioned(ctx, id.PID) {
			return c.network().RouteServices(ctx, n)
		}
	}
	return nil
}
