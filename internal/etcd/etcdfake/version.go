package etcdfake

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// monitorInterval is how often leaders check the versions of members (etcd: etcdserver.monitorVersionInterval).
const monitorInterval = 4 * time.Second

// updateVersions imitates etcd's periodic checks. First each member sets its storage version to the cluster version, then each leader
// derives the cluster version from the versions of the members. So storage versions follow one check later. It runs before each call of
// a client, because a World has no timers.
func (w *World) updateVersions() {
	now := w.clock.Now()
	if now.Sub(w.versionsChecked) < monitorInterval {
		return
	}
	w.versionsChecked = now
	for _, p := range w.processes {
		if decided := p.state().version; !before36(p.args.Version) && decided != "" {
			p.data.storage = decided
		}
		if before36(p.args.Version) {
			p.data.storage = ""
		}
	}
	for _, p := range w.processes {
		if p.leads() && w.canCommit(p) {
			w.updateClusterVersion(p)
		}
	}
	w.settle()
}

// updateClusterVersion decides the version of the cluster, as its leader does (etcd: etcdserver/version.(*Monitor)).
func (w *World) updateClusterVersion(l *Process) {
	lowest, highest := w.memberVersions(l)
	next := *l.state()
	switch {
	case next.version == "":
		next.version = cmp.Or(lowest, "3.0")
	case lowest == "":
		return
	case next.target != "":
		next.continueDowngrade(lowest, highest)
	case isOlder(next.version, lowest):
		next.version = lowest
	}
	if next.version != l.state().version || next.target != l.state().target {
		w.propose(l, &next, "")
	}
}

// continueDowngrade lowers the version, or ends the downgrade once all members have the target version (etcd: CancelDowngradeIfNeeded and
// decideClusterVersion).
func (s *state) continueDowngrade(lowest, highest string) {
	switch s.target {
	case highest:
		s.target = ""
	case minorBefore(lowest):
		s.version = s.target
	}
}

// memberVersions returns the lowest and the highest minor version of all members, including learners. Both are empty if a member cannot be
// reached.
func (w *World) memberVersions(l *Process) (lowest, highest string) {
	for _, m := range l.state().members {
		p := w.member(l.data.clusterID, m.ID)
		reachable := p != nil && (p == l || w.linked(l, p))
		if !reachable {
			return "", ""
		}
		runs := minor(p.args.Version)
		if lowest == "" || isOlder(runs, lowest) {
			lowest = runs
		}
		if highest == "" || isOlder(highest, runs) {
			highest = runs
		}
	}
	return lowest, highest
}

// isOlder reports whether version a is older than b. Both are MAJOR.MINOR. An unknown version is not older.
func isOlder(a, b string) bool {
	var m, n, x, y int
	if _, err := fmt.Sscanf(a, "%d.%d", &m, &n); err != nil {
		return false
	}
	if _, err := fmt.Sscanf(b, "%d.%d", &x, &y); err != nil {
		return false
	}
	return m < x || (m == x && n < y)
}

// minorBefore returns the previous minor version.
func minorBefore(version string) string {
	var m, n int
	if _, err := fmt.Sscanf(version, "%d.%d", &m, &n); err != nil {
		return ""
	}
	return fmt.Sprintf("%d.%d", m, n-1)
}

// ClusterVersion implements etcd.Reader (etcd: etcdserver/api/etcdhttp, versionHandler).
func (c *client) ClusterVersion(ctx context.Context) (string, error) {
	var version string
	err := c.call(ctx, "ClusterVersion", false, func(p *Process) error {
		version = p.state().version
		if version != "" {
			version += ".0"
		}
		return nil
	})
	return version, err
}

// ValidateDowngrade implements etcd.Downgrader (etcd: v3_server.go, downgradeValidate).
func (c *client) ValidateDowngrade(ctx context.Context, version string) error {
	return c.call(ctx, "ValidateDowngrade", false, refusedByLearner(c.asRoot(func(p *Process) error {
		if err := c.world.checkRead(p); err != nil {
			return err
		}
		return p.mayDowngrade(version)
	})))
}

// mayDowngrade returns an error if etcd would refuse to enable a downgrade to this version.
func (p *Process) mayDowngrade(version string) error {
	target, _, _ := strings.Cut(strings.TrimPrefix(version, "3."), ".")
	switch s := p.state(); {
	case minorBefore(s.version) != "3."+target:
		return etcd.ErrDowngradeTarget
	case s.target != "":
		return etcd.ErrDowngrading
	}
	return nil
}

// EnableDowngrade implements etcd.Downgrader (etcd: v3_server.go, downgradeEnable).
func (c *client) EnableDowngrade(ctx context.Context, version string) error {
	return c.call(ctx, "EnableDowngrade", true, refusedByLearner(c.asRoot(func(p *Process) error {
		if err := p.mayDowngrade(version); err != nil {
			return err
		}
		next := *p.state()
		next.target = minorBefore(next.version)
		return c.world.commit(p, &next, "")
	})))
}

// CancelDowngrade implements etcd.Downgrader (etcd: v3_server.go, downgradeCancel).
func (c *client) CancelDowngrade(ctx context.Context) error {
	return c.call(ctx, "CancelDowngrade", true, refusedByLearner(c.asRoot(func(p *Process) error {
		next := *p.state()
		next.target = ""
		return c.world.commit(p, &next, "")
	})))
}
