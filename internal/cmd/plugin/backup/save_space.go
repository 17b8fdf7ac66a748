package backup

import (
	"context"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// spaceCheckInterval is how often the size of the member's database is checked during a stream.
const spaceCheckInterval = 2 * time.Second

// watchFreeSpace aborts a snapshot stream once the member's database has consumed half of its initial free space below the quota.
//
// etcd frees no pages while it streams. With a slow connection, the database grows with every write, and when it
// reaches its quota, the whole cluster stops accepting writes.
func watchFreeSpace(ctx context.Context, s *cli.Session, m *observe.Member, quota int64, abort context.CancelCauseFunc) {
	ticks := s.Clock.NewTicker(spaceCheckInterval)
	defer ticks.Stop()
	initialFree := quota - m.Probe.Status.DBSize
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C():
		}
		if now, err := m.Probe.Client.Status(ctx); err == nil && hasTooLittleSpace(now, quota, initialFree) {
			abort(fmt.Errorf("stopped to protect the cluster: this connection is too slow, and the database of %s has grown to %s "+
				"meanwhile. At %s, etcd would stop accepting writes. Use \"kubectl etcd snapshot create\" instead",
				m.Object.Name, bytesize.Format(now.DBSize), bytesize.Format(quota)))
			return
		}
	}
}

// quotaOf returns the quota of a member's database, or the default if it is unknown.
func quotaOf(o *remote.Observation, member string) int64 {
	for _, m := range o.PlannerInput.Members {
		if m.Name == member && m.Quota > 0 {
			return m.Quota
		}
	}
	return v1alpha2.DefaultQuotaBackendBytes
}

// hasTooLittleSpace reports whether less than half of the initial free space is left. A database that was already full
// has none to lose, and can always be saved.
func hasTooLittleSpace(now etcd.Status, quota, initialFree int64) bool {
	return initialFree > 0 && quota-now.DBSize < initialFree/2
}
