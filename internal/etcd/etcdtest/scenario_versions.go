package etcdtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// upgradeAndDowngrade upgrades a cluster and downgrades it again, if there is a previous minor version.
func upgradeAndDowngrade(t *testing.T, c *cluster) {
	names := []string{"a", "b", "c"}
	newer, older := c.h.Version(), c.h.Before()
	up := clusterVersion(newer)
	if older == "" {
		c.formCluster(t, names...)
		oldestMinor(t, c, up, names)
		return
	}
	down := clusterVersion(older)
	c.nextVersion = older
	c.formCluster(t, names...)
	c.waitVersion(t, "a", down)

	step(t, "the cluster version changes when the last member is upgraded", func(t *testing.T) {
		for _, name := range names {
			c.waitVersion(t, "a", down)
			c.restartVersion(t, name, newer)
		}
		c.waitVersion(t, "a", up)
		c.waitStorage(t, up, names...)
	})
	step(t, "after the upgrade, a member does not start with the older version", func(t *testing.T) {
		c.h.Kill(t, "a")
		c.nextVersion = older
		c.restartUpdated(t, "a")
		if exit := c.waitExit(t, "a"); exit.Code == 0 {
			t.Error("it ended with 0")
		}
		c.restartVersion(t, "a", newer)
	})
	step(t, "a cluster can be downgraded only to the previous minor", func(t *testing.T) {
		wantErr(t, "validate the same minor", c.dial(t, "b").ValidateDowngrade(within(t, timeout), newer), etcd.ErrDowngradeTarget)
		wantErr(t, "enable another", c.dial(t, "b").EnableDowngrade(within(t, timeout), "3.2.0"), etcd.ErrDowngradeTarget)
		wantOK(t, "cancel none", c.dial(t, "b").CancelDowngrade(within(t, timeout)))
		wantOK(t, "validate", c.dial(t, "b").ValidateDowngrade(within(t, timeout), older))
		wantOK(t, "enable", c.dial(t, "b").EnableDowngrade(within(t, timeout), older))
		c.waitVersion(t, "a", down)
		c.waitStorage(t, down, names...)
		if s := c.status(t, "c"); s.Downgrade != down {
			t.Errorf("Status reports a downgrade to %q, want %q", s.Downgrade, down)
		}
	})
	step(t, "no member can join during the downgrade", func(t *testing.T) { learnersCannotStart(t, c, newer, older) })
	cancellingDowngrades(t, c, newer, older, names...)
}

// cancellingDowngrades cancels the enabled downgrade before any member is downgraded, cancels a second one halfway, and completes a third.
func cancellingDowngrades(t *testing.T, c *cluster, newer, older string, names ...string) {
	up, down := clusterVersion(newer), clusterVersion(older)
	step(t, "if the downgrade is cancelled before a member was downgraded, the cluster version goes up again", func(t *testing.T) {
		wantOK(t, "cancel", c.dial(t, "b").CancelDowngrade(within(t, timeout)))
		c.waitVersion(t, "a", up)
		c.waitStorage(t, up, names...)
		if s := c.status(t, "c"); s.Downgrade != "" {
			t.Errorf("Status still reports a downgrade to %q", s.Downgrade)
		}
	})
	step(t, "a downgrade that is cancelled halfway keeps the lower cluster version, and members can join", func(t *testing.T) {
		c.enableDowngrade(t, older, names...)
		c.restartVersion(t, "a", older)
		c.restartVersion(t, "b", newer) // a member of the newer version can restart
		wantOK(t, "cancel", c.dial(t, "b").CancelDowngrade(within(t, timeout)))
		c.waitDowngrade(t, "b", "")
		c.joinVersion(t, "d", newer)
		c.waitVersion(t, "a", down)
		c.restartVersion(t, "a", newer)
		c.waitVersion(t, "a", up)
	})
	step(t, "the downgrade ends when the last member is downgraded", func(t *testing.T) {
		all := append(slices.Clone(names), "d")
		c.enableDowngrade(t, older, all...)
		for _, name := range all {
			c.restartVersion(t, name, older)
		}
		c.eventually(t, "end the downgrade", func() error {
			err := c.dial(t, "a").ValidateDowngrade(within(t, timeout), minorBefore(older))
			if errors.Is(err, etcd.ErrDowngrading) {
				return err
			}
			wantOK(t, "validate the next one", err)
			return nil
		})
		c.waitVersion(t, "a", down)
		wantOK(t, "cancel none", c.dial(t, "a").CancelDowngrade(within(t, timeout)))
	})
}

// oldestMinor checks the oldest minor version, which cannot be downgraded.
func oldestMinor(t *testing.T, c *cluster, up string, names []string) {
	c.waitVersion(t, "a", up)
	for _, name := range names {
		if s := c.status(t, name); s.Downgrade != "" || s.StorageVersion != "" {
			t.Errorf("%s reports a downgrade to %q, and storage version %q", name, s.Downgrade, s.StorageVersion)
		}
	}
	wantErr(t, "validate the same minor", c.dial(t, "a").ValidateDowngrade(within(t, timeout), up), etcd.ErrDowngradeTarget)
	wantOK(t, "cancel none", c.dial(t, "a").CancelDowngrade(within(t, timeout)))
}

// learnersCannotStart checks that learners of these versions can be added, but do not start.
func learnersCannotStart(t testing.TB, c *cluster, versions ...string) {
	for i, version := range versions {
		name := fmt.Sprint("n", i)
		c.nextVersion = version
		learner := c.add(t, "b", name)
		c.start(t, name, c.initialCluster("a", "b", "c", name), true)
		if exit := c.waitExit(t, name); !strings.Contains(exit.Message, "incompatible with current running cluster") {
			t.Errorf("a learner of %s ended with %d: %s", version, exit.Code, exit.Message)
		}
		wantOK(t, "remove it", c.dial(t, "b").Remove(within(t, timeout), learner.ID))
	}
	c.nextVersion = ""
}

// clusterVersion returns the cluster version that members of a version agree on.
func clusterVersion(version string) string { return version[:strings.LastIndex(version, ".")] + ".0" }

func minorBefore(version string) string {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil {
		panic(err)
	}
	return fmt.Sprintf("%d.%d.0", major, minor-1)
}

// restartVersion restarts a member with another version. It stops the process gracefully: after a kill, its disk may not contain the
// changes for the downgrade yet.
func (c *cluster) restartVersion(t testing.TB, name, version string) {
	t.Helper()
	if c.h.Exited(t, name) == nil {
		c.h.End(t, name)
	}
	c.nextVersion = version
	c.restartUpdated(t, name)
	c.waitServing(t, name)
	c.nextVersion = ""
}

// restartUpdated starts a member with its earlier arguments, but with the version in c.nextVersion.
func (c *cluster) restartUpdated(t testing.TB, name string) {
	t.Helper()
	args := c.args[name]
	args.Version = c.version()
	c.args[name] = args
	c.h.Start(t, args)
}

func (c *cluster) enableDowngrade(t testing.TB, version string, names ...string) {
	t.Helper()
	wantOK(t, "enable", c.dial(t, "b").EnableDowngrade(within(t, timeout), version))
	c.waitVersion(t, "b", clusterVersion(version))
	c.waitStorage(t, clusterVersion(version), names...)
}

// joinVersion adds a voter that runs the given version to the members a, b and c.
func (c *cluster) joinVersion(t testing.TB, name, version string) {
	t.Helper()
	c.eventually(t, "reach c after the restarts", func() error { return c.dial(t, "c").Read(within(t, timeout)) })
	learner := c.add(t, "c", name)
	c.nextVersion = version
	c.join(t, name, "a", "b", "c")
	c.nextVersion = ""
	c.promote(t, "b", learner.ID)
}

func (c *cluster) waitVersion(t testing.TB, name, version string) {
	t.Helper()
	c.eventually(t, "see that the cluster's version is "+version, func() error {
		current, err := c.dial(t, name).ClusterVersion(within(t, timeout))
		if err == nil && current != version {
			err = fmt.Errorf("%s says %q", name, current)
		}
		return err
	})
}

func (c *cluster) waitStorage(t testing.TB, version string, names ...string) {
	t.Helper()
	c.eventually(t, "have storage of version "+version, func() error {
		for _, name := range names {
			if s := c.status(t, name); s.StorageVersion != version {
				return fmt.Errorf("%s says %q", name, s.StorageVersion)
			}
		}
		return nil
	})
}

func (c *cluster) waitDowngrade(t testing.TB, name, target string) {
	t.Helper()
	c.eventually(t, "see the downgrade to "+target, func() error {
		if s := c.status(t, name); s.Downgrade != target {
			return fmt.Errorf("%s says %q", name, s.Downgrade)
		}
		return nil
	})
}
