package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
)

// StartAddOn builds an add-on if necessary, and starts it on a running testbed.
func (c *Cluster) StartAddOn(ctx context.Context, name string) error {
	if _, err := controlplane.FindAddOn(c.Layout, name); err != nil {
		return err
	}
	if err := c.Build(ctx, []string{name}); err != nil {
		return err
	}
	c.Out.Expect(1)
	return c.locked(ctx, func() error {
		// Configure writes the add-on's certificate and kubeconfig, which the directory of a running cluster may lack.
		if err := controlplane.Configure(c.Layout, c.nodes()); err != nil {
			return err
		}
		if err := c.saveSettings(c.nodes(), c.addOns(name), c.profile()); err != nil {
			return err
		}
		return c.startAddOn(ctx, name)
	})
}

// StopAddOn stops an add-on until it is started again. With wipe it also removes the add-on's data and CRDs.
func (c *Cluster) StopAddOn(ctx context.Context, name string, wipe bool) error {
	a, err := controlplane.FindAddOn(c.Layout, name)
	if err != nil {
		return err
	}
	return c.locked(ctx, func() error {
		if err := c.removeAPIService(ctx, a); err != nil {
			return err
		}
		left := slices.DeleteFunc(c.addOns(), func(have string) bool { return have == name })
		err := errors.Join(append(stopGroup(c.table(), a.Programs, 0), c.saveSettings(c.nodes(), left, c.profile()))...)
		if err == nil && wipe {
			err = c.wipeAddOn(ctx, a)
		}
		return err
	})
}

// removeAPIService removes the API of an add-on. While an API does not answer, Kubernetes finishes the deletion of no namespace.
func (c *Cluster) removeAPIService(ctx context.Context, a controlplane.AddOn) error {
	if a.APIService == "" {
		return nil
	}
	if err := c.kubectl(ctx, nil, "delete", "--ignore-not-found", "--request-timeout=1m", "apiservice", a.APIService); err != nil {
		return fmt.Errorf("remove the APIService of %s, which needs a running API server: %w", a.Name, err)
	}
	return nil
}

// wipeAddOn removes the data of an add-on, and its CRDs with all their objects.
func (c *Cluster) wipeAddOn(ctx context.Context, a controlplane.AddOn) error {
	if a.Data != "" {
		if err := os.RemoveAll(a.Data); err != nil {
			return fmt.Errorf("remove the data of %s: %w", a.Name, err)
		}
	}
	if a.CRDs == "" {
		return nil
	}
	if _, err := os.Stat(a.CRDs); errors.Is(err, os.ErrNotExist) {
		return nil // the add-on was never built, so it has no CRDs in the cluster
	}
	if err := c.kubectl(ctx, nil, "delete", "--ignore-not-found", "--timeout=1m", "-f", a.CRDs); err != nil {
		return fmt.Errorf("remove the CRDs of %s: %w", a.Name, err)
	}
	return nil
}

// addOns returns the add-ons of the cluster and the given ones, sorted and without duplicates.
func (c *Cluster) addOns(more ...string) []string {
	all := slices.Concat(c.settings().AddOns, more)
	slices.Sort(all)
	return slices.Compact(all)
}

func (c *Cluster) startAddOns(ctx context.Context, names []string) error {
	for _, name := range names {
		if err := c.startAddOn(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) startAddOn(ctx context.Context, name string) error {
	a, err := controlplane.FindAddOn(c.Layout, name)
	if err != nil {
		return err
	}
	client, err := controlplane.NewClient(c.Layout)
	if err != nil {
		return err
	}
	step := c.Out.Step("starting "+name, nil)
	if err = c.install(ctx, a); err == nil {
		err = c.startPrograms(ctx, a.Programs)
	}
	if err == nil {
		err = c.await(ctx, time.Minute, a.Programs, func() error { return client.Answers(ctx, a) })
	}
	step.Done(err)
	if err != nil {
		return fmt.Errorf("start %s: %w", name, errors.Join(err, c.removeAPIService(context.WithoutCancel(ctx), a)))
	}
	return nil
}

// install creates or repairs the CRDs and objects of an add-on.
func (c *Cluster) install(ctx context.Context, a controlplane.AddOn) error {
	if a.CRDs != "" {
		if err := c.apply(ctx, nil, a.CRDs); err != nil {
			return err
		}
		if err := c.kubectl(ctx, nil, "wait", "--for=condition=Established", "--timeout=1m", "-f", a.CRDs); err != nil {
			return fmt.Errorf("wait for the CRDs: %w", err)
		}
	}
	if len(a.Manifests) > 0 {
		return c.apply(ctx, a.Manifests, "-")
	}
	return nil
}
