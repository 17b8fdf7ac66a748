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
		mark, err := revoker.MarkHistory(ctx)
		must(t, err)
		for _, id := range ids {
			use, err := revoker.LeaseUse(ctx, id)
			must(t, err)
			if !use.HasKeys && use.Idle > 0 {
				_, err = revoker.RevokeLease(ctx, id)
				must(t, err)
			}
		}
		if puts, err := revoker.DeletedSince(ctx, mark, ids); err != nil || len(puts) > 0 {
			t.Errorf("without writes: %v, %v", puts, err)
		}
		if each := (before - inUse(2)) / leaked; each < 60 || each > 100 {
			t.Errorf("a lease took %d bytes", each)
		}
		_, err = revoker.RevokeLease(ctx, ids[leaked])
		must(t, err)
		if _, err := revoker.LeaseUse(ctx, ids[leaked]); !errors.Is(err, etcd.ErrLeaseNotFound) {
			t.Errorf("a revoked lease: %v", err)
		}
	})
}

func TestRealHistoryShowsAKeyThatARevocationDeleted(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		c := &signingCluster{processes: newProcesses(t, version), t: t}
		c.start("a", "")
		member, client, ctx := c.dial("a"), c.direct(t, "a"), within(t, time.Minute)
		c.await(nil, func() error { return member.Read(ctx) })
		lease, err := client.Grant(ctx, 86400)
		must(t, err)
		revoker, _ := etcd.LeaseRevokerOf(member)
		mark, err := revoker.MarkHistory(ctx)
		must(t, err)
		attach, ids := clientv3.WithLease(lease.ID), []int64{int64(lease.ID)}
		for _, op := range []clientv3.Op{clientv3.OpPut("lost", "v", attach), clientv3.OpPut("moved", "", attach), clientv3.OpPut("moved", "")} {
			_, err = client.Do(ctx, op)
			must(t, err)
		}
		if use, err := revoker.LeaseUse(ctx, ids[0]); err != nil || use.TTL != 24*time.Hour {
			t.Errorf("got %+v, %v", use, err)
		}
		if puts, err := revoker.DeletedSince(ctx, mark, ids); err != nil || len(puts) > 0 {
			t.Errorf("before the revocation: %v, %v", puts, err)
		}
		revokedAt, err := revoker.RevokeLease(ctx, ids[0])
		must(t, err)
		puts, err := revoker.DeletedSince(ctx, mark, ids)
		if err != nil || len(puts) != 1 || puts[0].DeletedAt != revokedAt || string(puts[0].Value) != "v" {
			t.Fatalf("got %v, %v", puts, err)
		}
		old, err := client.Get(ctx, string(puts[0].Key), clientv3.WithRev(puts[0].ModRevision))
		if err != nil || old.Count != 1 || string(old.Kvs[0].Value) != "v" {
			t.Fatalf("got %v, %v", old, err)
		}
		_, err = client.Compact(ctx, old.Header.Revision)
		must(t, err)
		if _, err := revoker.DeletedSince(ctx, mark, ids); !errors.Is(err, etcd.ErrCompacted) {
			t.Errorf("after a compaction: %v", err)
		}
	})
}
