package etcdtest_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Package plan assumes about 80 bytes for a lease.
func TestRealLeasesAreCountedAndRevokedDuringNoSpace(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		const leaked = 2000
		c := &signingCluster{processes: newProcesses(t, version), t: t}
		c.start("a", "")
		member, client, ctx := c.dial("a"), c.direct(t, "a"), within(t, 3*time.Minute)
		c.await(nil, func() error { return member.Read(ctx) })
		for _, key := range []string{"short", strings.Repeat("above the limit of a response", 3000)} {
			lease, err := client.Grant(ctx, 86400)
			must(t, err)
			_, err = client.Put(ctx, key, "", clientv3.WithLease(lease.ID))
			must(t, err)
		}
		var leaking sync.WaitGroup
		for range 20 {
			leaking.Go(func() {
				for range leaked / 20 {
					_, _ = client.Grant(ctx, 86400) // counted below
				}
			})
		}
		leaking.Wait()
		c.RaiseAlarm(t, "a", etcd.AlarmNoSpace)
		inUse := func(leases int64) int64 {
			c.Pass(time.Second) // etcd commits
			metrics, err := c.Peers().MVCC(ctx, etcd.Target{Endpoint: c.MetricsAddress("a")})
			if err != nil || metrics.Leases != leases || metrics.Keys != 2 {
				t.Fatalf("got %+v, %v; want %d leases", metrics, err, leases)
			}
			status, err := member.Status(ctx)
			must(t, err)
			return status.DBSizeInUse
		}
		before := inUse(leaked + 2)

		revoker, _ := etcd.LeaseRevokerOf(member)
		ids, err := revoker.AllLeases(ctx)
		must(t, err)
		for _, id := range ids {
			use, err := revoker.LeaseUse(ctx, id)
			must(t, err)
			if !use.HasKeys && use.Idle > 0 {
				must(t, revoker.RevokeLease(ctx, id))
			}
		}
		if each := (before - inUse(2)) / leaked; each < 60 || each > 100 {
			t.Errorf("a lease took %d bytes", each)
		}
		must(t, revoker.RevokeLease(ctx, ids[leaked]))
		if _, err := revoker.LeaseUse(ctx, ids[leaked]); !errors.Is(err, etcd.ErrLeaseNotFound) {
			t.Errorf("a revoked lease: %v", err)
		}
	})
}
