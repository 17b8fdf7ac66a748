package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/patch"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// patchCacheLag is how long the start of a patch is remembered before the cache has to show it.
const patchCacheLag = 30 * time.Second

// etcdBuild identifies an image. A tenant's custom image proves nothing about the one that other clusters use.
type etcdBuild struct{ version, repository, suffix string }

func buildOf(c *v1alpha2.EtcdCluster, version string) etcdBuild {
	build := etcdBuild{version: version}
	if t := c.Status.Template; t != nil {
		build.repository = t.ImageRepository
		build.suffix = t.ImageTagSuffix
	}
	return build
}

// patchFleet summarizes the experience of all clusters with each patch. It reads their status at most once a second, and only while
// a patch is about to begin. The zero value is ready, and it is safe for concurrent use.
type patchFleet struct {
	mu      sync.Mutex
	readAt  time.Time
	builds  map[etcdBuild]patch.Fleet
	started map[etcdBuild]time.Time
}

// decide calls patch.Next under a lock, so that only one of the clusters with the same schedule becomes the first to try a patch.
func (f *patchFleet) decide(ctx context.Context, cached client.Reader, c *v1alpha2.EtcdCluster, in patch.Cluster) (patch.Decision, error) {
	if !in.NeedsFleet() {
		return patch.Next(in), nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.refresh(ctx, cached, in.Now); err != nil {
		return patch.Decision{}, err
	}
	build := buildOf(c, cmp.Or(in.Target, in.Newest))
	in.Fleet = f.builds[build]
	in.Fleet.TriedAt = laterTime(in.Fleet.TriedAt, f.started[build])
	d := patch.Next(in)
	if in.Target == "" && d.Target != "" {
		f.started[build] = in.Now
	}
	return d, nil
}

func (f *patchFleet) refresh(ctx context.Context, cached client.Reader, now time.Time) error {
	if now.Sub(f.readAt).Abs() < progress.RetryDelay {
		return nil
	}
	var clusters v1alpha2.EtcdClusterList
	if err := cached.List(ctx, &clusters, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list EtcdClusters: %w", err)
	}
	f.readAt = now
	f.builds = map[etcdBuild]patch.Fleet{}
	for i := range clusters.Items {
		f.addCluster(&clusters.Items[i])
	}
	if f.started == nil {
		f.started = map[etcdBuild]time.Time{}
	}
	maps.DeleteFunc(f.started, func(_ etcdBuild, at time.Time) bool { return now.Sub(at).Abs() >= patchCacheLag })
	return nil
}

func (f *patchFleet) addCluster(c *v1alpha2.EtcdCluster) {
	st := &c.Status
	if st.Template == nil {
		return
	}
	f.add(buildOf(c, st.Version), patch.Fleet{Proven: st.Version == st.Template.Version})
	failed := intent.FailedRollout(c) // this includes a patch that a user has requested
	if intent.IsVersionRolledBack(c) && etcdversion.IsNewerPatch(st.WantedVersion, st.Template.Version) {
		f.add(buildOf(c, st.WantedVersion), patch.Fleet{RolledBackAt: failed.Time.Time})
	}
	if p := st.Patches; p != nil {
		f.add(buildOf(c, p.Failed), patch.Fleet{RolledBackAt: p.RolledBackAt.Time})
		f.add(buildOf(c, p.Target), patch.Fleet{TriedAt: p.StartedAt.Time})
	}
}

func (f *patchFleet) add(build etcdBuild, one patch.Fleet) {
	all := f.builds[build]
	f.builds[build] = patch.Fleet{
		Proven:       all.Proven || one.Proven,
		TriedAt:      laterTime(all.TriedAt, one.TriedAt),
		RolledBackAt: laterTime(all.RolledBackAt, one.RolledBackAt),
	}
}

func laterTime(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
