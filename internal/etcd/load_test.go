package etcd

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// countersAt parses the metrics of a member that has synced its log "all" times: "fast" of them within 8 ms, the rest within 16 ms.
func countersAt(t *testing.T, now time.Time, requests, applied, fast, all int) Counters {
	t.Helper()
	c, err := parseCounters(strings.NewReader(fmt.Sprintf(`# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
# TYPE grpc_server_handled_total counter
grpc_server_handled_total{grpc_method="Range",grpc_code="OK"} %d
grpc_server_handled_total{grpc_method="Txn",grpc_code="OK"} 5
# TYPE etcd_server_proposals_applied_total gauge
etcd_server_proposals_applied_total %d
# TYPE etcd_debugging_mvcc_watcher_total gauge
etcd_debugging_mvcc_watcher_total 7
# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.008"} %d
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.016"} %d
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} %d
etcd_disk_wal_fsync_duration_seconds_count %d
`, requests, applied, fast, all, all, all)), now)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestLoadCoversOnlyTheWorkBetweenTwoReadings(t *testing.T) {
	begin := time.Unix(1000, 0)
	before := countersAt(t, begin, 100, 50, 100, 1000) // the disk was slow before
	// In 2 s, the member handles 200 requests, applies 20 writes, and syncs 100 times within 8 ms. Requests and Writes are per second.
	got := countersAt(t, begin.Add(2*time.Second), 300, 70, 200, 1100).Since(before)
	if want := (Load{Requests: 100, Writes: 10, Watchers: 7, LogSync: 8 * time.Millisecond}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := before.Since(before); got.LogSync != 0 || got.Requests != 0 {
		t.Errorf("without operations: %+v", got)
	}
	// Counters that are lower than before mean a restart, so they count from 0.
	if got := countersAt(t, begin.Add(2*time.Second), 15, 20, 0, 10).Since(before); got.Writes != 10 || got.LogSync != 16*time.Millisecond {
		t.Errorf("after a restart: %+v", got)
	}
}

func TestLoadHasTheCPUAndTheMeanRoundTrip(t *testing.T) {
	before := Counters{at: time.Unix(1000, 0), cpuSeconds: 1, trips: 2, tripSeconds: 0.25}
	now, err := parseCounters(strings.NewReader(samplePage), before.at.Add(2*time.Second))
	if got := now.Since(before); err != nil || got.CPU != 0.25 || got.RoundTrip != 125*time.Millisecond {
		t.Errorf("got %+v, %v", got, err)
	}
}
