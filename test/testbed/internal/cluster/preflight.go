package cluster

import (
	"cmp"
	"context"
	"os"
	"slices"

	"github.com/cozystack/etcd-operator/test/testbed/internal/cgroup"
	"github.com/cozystack/etcd-operator/test/testbed/internal/preflight"
)

// checkMachine names all that the machine lacks for a cluster with these targets.
// It installs the Debian packages first, because the checks use their programs.
func (c *Cluster) checkMachine(ctx context.Context, targets []string) error {
	var report preflight.Report
	if !c.anyRunning() {
		cgroups := cgroup.Tree{Root: cgroup.Mount}
		report.Errors = []error{c.InstallTools(ctx), cgroups.Check()}
		report.CheckKernel(ctx, preflight.InNamespaces(c.Layout.Run()), c.Layout.Run())
		report.CheckDisk(c.Layout.Run())
		report.CheckBridges(ctx, "/proc/sys")
		if cgroups.V2() {
			report.CheckInotify("/proc/sys")
		}
	}
	if slices.Contains(targets, "azure") {
		_, err := os.Stat(c.Layout.Bin("azurite"))
		report.CheckNodeJS(ctx, err == nil)
	}
	for _, warning := range report.Warnings {
		c.Out.Say("warning: %s", warning)
	}
	return cmp.Or(ctx.Err(), report.Err())
}
