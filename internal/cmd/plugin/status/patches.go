package status

import (
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// describePatches returns the state of scheduled patches in one line, which is empty if the cluster has none.
func describePatches(c *v1alpha2.EtcdCluster, now time.Time) string {
	p := c.Status.Patches
	if p == nil {
		return ""
	}
	var parts []string
	if p.NextRun.After(now) {
		parts = append(parts, "next run at "+p.NextRun.UTC().Format(time.RFC3339))
	}
	if etcdversion.IsNewerPatch(p.Version, p.SpecVersion) && p.Version == intent.WantedVersion(c) {
		parts = append(parts, p.Version+" overrides spec.version "+p.SpecVersion)
	}
	if skipped := intent.SkippedPatches(c); len(skipped) > 0 {
		parts = append(parts, "skips "+strings.Join(skipped, ", "))
	}
	if p.Message != "" {
		parts = append(parts, p.Message)
	}
	return strings.Join(parts, "; ")
}
