package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/machine"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
)

// UpOptions describes the requested cluster.
type UpOptions struct {
	// Nodes is the number of nodes. 0 means the same number as at the last start.
	Nodes int
	// Etcd lists the etcd versions for which nodes get images.
	Etcd []string
	// With lists add-ons to start in addition to those of the last start.
	With []string
	// Profile is empty for the same profile as at the last start.
	Profile profile.Profile
	// Kubernetes is a folder with ready-made programs, or empty for the same Kubernetes as at the last start.
	Kubernetes string
	// Network is the zero value for the same network as at the last start.
	Network network.Config
}

// Up builds missing programs and starts everything that is not running.
func (c *Cluster) Up(ctx context.Context, o UpOptions) error {
	o.Nodes, o.Profile = cmp.Or(o.Nodes, c.nodes(), DefaultNodes), cmp.Or(o.Profile, c.profile())
	if err := c.useKubernetes(ctx, o.Kubernetes); err != nil {
		return err
	}
	if err := c.useNetwork(o.Network); err != nil {
		return err
	}
	if err := c.buildNeeded(ctx, o); err != nil {
		return err
	}
	release, err := c.State.Lock(ctx, c.sayWaiting)
	if err != nil {
		return err
	}
	defer release()
	o.With = c.addOns(o.With...)
	if c.isComplete(ctx, o) {
		return nil
	}
	if err := c.takeOver(ctx, o.Profile); err != nil {
		return err
	}
	before := c.anyRunning()
	err = c.start(ctx, o)
	if err != nil && ctx.Err() != nil && !before {
		c.Out.Say("interrupted: stopping everything that was started")
		// The context has ended, but stopping must still work.
		if serr := c.stop(context.WithoutCancel(ctx)); serr != nil {
			c.Out.Say("%v", serr)
		}
	}
	return err
}

// isComplete reports whether everything is running and all nodes have all images.
func (c *Cluster) isComplete(ctx context.Context, o UpOptions) bool {
	if !c.isOwner() || c.nodes() != o.Nodes || c.profile() != o.Profile || !slices.Equal(c.addOns(), o.With) {
		return false
	}
	s, err := c.Status(ctx)
	if err != nil || !s.Up {
		return false
	}
	files, err := filepath.Glob(c.Layout.Images("*.tar"))
	if err != nil {
		return false
	}
	for n := 1; n <= o.Nodes; n++ {
		for _, f := range files {
			if !c.node(n).HasImage(f) {
				return false
			}
		}
	}
	return true
}

// takeOver stops the testbed of another clone or with another profile, and cleans up after one that was not stopped properly.
func (c *Cluster) takeOver(ctx context.Context, wanted profile.Profile) error {
	owner := c.State.Owner()
	switch {
	case owner == c.Layout.Root && c.profile() != wanted:
		c.Out.Say("stopping the testbed, to start it with the profile %s", wanted)
	case owner == c.Layout.Root:
		return nil
	case owner != "":
		c.Out.Say("stopping the testbed of %s, because one machine can run only one", owner)
	case network.Exists():
		c.Out.Say("cleaning up after an earlier testbed")
	default:
		return nil
	}
	return c.stop(ctx)
}

func (c *Cluster) start(ctx context.Context, o UpOptions) error {
	c.Out.Expect(2 + len(o.With))
	if err := c.InstallTools(ctx); err != nil {
		return err
	}
	if err := c.State.SetOwner(c.Layout.Root); err != nil {
		return err
	}
	if err := c.State.SaveSysctls(); err != nil {
		return err
	}
	step := c.Out.Step("starting etcd, kube-apiserver and the other control plane programs", nil)
	err := c.startControlPlane(ctx, o)
	step.Done(err)
	if err != nil {
		return err
	}
	ready := &readyCount{total: o.Nodes}
	step = c.Out.Step(fmt.Sprintf("waiting for %d nodes and their images", o.Nodes), ready.String)
	err = c.awaitNodes(ctx, o.Nodes, ready)
	step.Done(err)
	if err != nil {
		return err
	}
	return c.startAddOns(ctx, o.With)
}

// InstallTools installs the Debian packages whose programs are missing.
func (c *Cluster) InstallTools(ctx context.Context) error {
	_, missing := machine.FindTools()
	if len(missing) == 0 {
		return nil
	}
	c.Out.Expect(1)
	log, err := os.Create(c.Layout.Logs("apt-get.log"))
	if err != nil {
		return fmt.Errorf("create log: %w", err)
	}
	defer func() { _ = log.Close() }()
	step := c.Out.Step(fmt.Sprintf("installing Debian packages %v", missing), nil)
	err = machine.Install(ctx, missing, log)
	step.Done(err)
	if err != nil {
		return fmt.Errorf("install packages (see %s): %w", log.Name(), err)
	}
	if _, missing = machine.FindTools(); len(missing) > 0 {
		return fmt.Errorf("find the programs of Debian packages %v: they are missing although the packages are installed", missing)
	}
	return nil
}

// startControlPlane sets up the network and starts the control plane. It starts the nodes too, so that they boot and import images while
// the API server starts.
func (c *Cluster) startControlPlane(ctx context.Context, o UpOptions) error {
	if err := c.network().Up(ctx); err != nil {
		return err
	}
	if err := controlplane.Configure(c.Layout, o.Nodes); err != nil {
		return err
	}
	if err := c.saveSettings(o.Nodes, o.With, o.Profile); err != nil {
		return err
	}
	if err := errors.Join(machine.ShareVolumes(c.Layout.Volumes()), c.startPrograms(ctx, controlplane.Stores)); err != nil {
		return err
	}
	for n := 1; n <= o.Nodes; n++ {
		if err := c.startNode(ctx, n); err != nil {
			return err
		}
	}
	if err := c.network().RouteServices(ctx, 1); err != nil {
		return err
	}
	client, err := controlplane.NewClient(c.Layout)
	if err != nil {
		return err
	}
	err = c.await(ctx, 2*time.Minute, controlplane.Stores, func() error { return client.Ready(ctx) })
	if err != nil {
		return fmt.Errorf("wait for the API server: %w", err)
	}
	if err := c.startPrograms(ctx, controlplane.Controllers); err != nil {
		return err
	}
	if err := c.removeExtraNodes(ctx, client, o.Nodes); err != nil {
		return err
	}
	return c.applyManifests(ctx, client)
}

// removeExtraNodes kills and deletes nodes that the cluster no longer has after it became smaller.
func (c *Cluster) removeExtraNodes(ctx context.Context, client *controlplane.Client, nodes int) error {
	states, err := client.Nodes(ctx)
	if err != nil {
		return err
	}
	for n := nodes + 1; n <= network.MaxNodes; n++ {
		if err := node.Kill(ctx, c.table(), n); err != nil {
			return err
		}
		if _, ok := states[node.Name(n)]; !ok {
			continue
		}
		if err := client.Delete(ctx, "/api/v1/nodes/"+node.Name(n)); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) startPrograms(ctx context.Context, names []string) error {
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return err
		}
		p, err := controlplane.Program(c.Layout, name, c.profile())
		if err != nil {
			return err
		}
		if _, err := c.table().Start(p); err != nil {
			return err
		}
	}
	return nil
}

// startNode starts a node if it is not running, and reconnects it if it is disconnected.
func (c *Cluster) startNode(ctx context.Context, number int) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	started, err := c.node(number).Start(ctx, c.table())
	if err != nil || started {
		return err
	}
	id, _ := c.table().Get(node.Name(number))
	return network.Heal(ctx, id.PID)
}
