package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/cgroup"
	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/machine"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
)

// grace is the time that a program has to end before it is killed. It is short, because only etcd has data to save, and the API server
// would otherwise wait for its last watch to end.
const grace = time.Second

// Down stops the testbed of this folder. With wipe it also removes its state and volumes.
func (c *Cluster) Down(ctx context.Context, wipe bool) error {
	release, err := c.State.Lock(ctx, c.sayWaiting)
	if err != nil {
		return err
	}
	defer release()
	if owner := c.State.Owner(); owner != "" && owner != c.Layout.Root {
		c.Out.Say("the testbed of %s is running on this machine: it is left unchanged", owner)
	} else if err := c.stop(ctx); err != nil {
		return err
	}
	if wipe {
		return c.wipe()
	}
	return nil
}

func (c *Cluster) sayWaiting() { c.Out.Say("waiting for another testbed command on this machine") }

// stop stops everything that is running, even if it belongs to another clone, and cleans up the machine.
func (c *Cluster) stop(ctx context.Context) error {
	table := c.table()
	errs := c.stopNodes(ctx)
	// Stop in the reverse order of the start, so that no program loses its connections before it stops: first the add-ons, then the four
	// controllers, then the API server, then etcd.
	programs := controlplane.Names()
	slices.Reverse(programs)
	for _, group := range [][]string{controlplane.AddOnPrograms(controlplane.AddOns()), programs[:4], programs[4:5], programs[5:]} {
		errs = append(errs, stopGroup(table, group, grace)...)
	}
	for _, name := range table.Names() {
		errs = append(errs, table.Stop(name, grace))
	}
	volumes := c.Layout.Volumes()
	if owner := c.State.Owner(); owner != "" {
		volumes = layout.Layout{Root: owner}.Volumes()
	}
	errs = append(errs, killMarked(), network.Down(ctx), machine.UnshareVolumes(volumes),
		cgroup.Tree{Root: cgroup.Mount}.RemoveAll(), c.State.RestoreSysctls())
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("stop the testbed: %w", err)
	}
	return c.State.ClearOwner()
}

// stopNodes kills all nodes in parallel.
func (c *Cluster) stopNodes(ctx context.Context) []error {
	errs := make([]error, network.MaxNodes)
	var wg sync.WaitGroup
	for n := 1; n <= network.MaxNodes; n++ {
		wg.Go(func() { errs[n-1] = node.Kill(ctx, c.table(), n) })
	}
	wg.Wait()
	return errs
}

func stopGroup(table process.Table, names []string, grace time.Duration) []error {
	errs := make([]error, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		wg.Go(func() { errs[i] = table.Stop(name, grace) })
	}
	wg.Wait()
	return errs
}

// killMarked kills processes that the testbed started but that have no pid file, for example after a crash of this program. It finds them
// by the environment variable process.Mark.
func killMarked() error {
	var errs []error
	for _, id := range process.Marked() {
		errs = append(errs, id.Signal(syscall.SIGKILL))
	}
	return errors.Join(errs...)
}

// wipe removes the state, the volumes and the buckets. Programs and images remain.
func (c *Cluster) wipe() error {
	for _, d := range []string{c.Layout.Run(), c.Layout.Volumes(), c.Layout.Buckets(), c.Layout.Kubeconfig(), c.Layout.S3Credentials()} {
		if err := os.RemoveAll(d); err != nil {
			return fmt.Errorf("wipe: %w", err)
		}
	}
	return nil
}
