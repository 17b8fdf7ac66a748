package etcd

import (
	"errors"
	"strings"
	"testing"
	"time"
)

// Sync number 990 of 1000 is in the bucket from 16 to 32 ms, so LogSync is 16 ms. A histogram that is empty or missing gives 0.
func TestMeasuredDurationsAre99thPercentilesRoundedDown(t *testing.T) {
	got, err := parseMeasurements(strings.NewReader(`# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
# TYPE etcd_server_leader_changes_seen_total counter
etcd_server_leader_changes_seen_total 3
# TYPE process_start_time_seconds gauge
process_start_time_seconds 1.7e+09
# TYPE etcd_debugging_mvcc_current_revision gauge
etcd_debugging_mvcc_current_revision 900
# TYPE etcd_debugging_mvcc_compact_revision gauge
etcd_debugging_mvcc_compact_revision 200
# TYPE etcd_debugging_mvcc_db_compaction_last gauge
etcd_debugging_mvcc_db_compaction_last 1.8e+09
# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.008"} 900
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.016"} 980
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.032"} 995
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1000
etcd_disk_wal_fsync_duration_seconds_sum 5
etcd_disk_wal_fsync_duration_seconds_count 1000
# TYPE etcd_network_peer_round_trip_time_seconds histogram
etcd_network_peer_round_trip_time_seconds_bucket{To="a",le="0.0001"} 0
etcd_network_peer_round_trip_time_seconds_bucket{To="a",le="+Inf"} 0
etcd_network_peer_round_trip_time_seconds_sum{To="a"} 0
etcd_network_peer_round_trip_time_seconds_count{To="a"} 0
`))
	if err != nil {
		t.Fatal(err)
	}
	want := Measurements{
		LogSync: 16 * time.Millisecond, LeaderChanges: 3, Started: time.Unix(1_700_000_000, 0),
		History: 700, Compacted: time.Unix(1_800_000_000, 0),
	}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestMetricsThatAreNotFromEtcdAreRefused(t *testing.T) {
	if _, err := parseMeasurements(strings.NewReader("# TYPE up gauge\nup 1\n")); !errors.Is(err, ErrNoMetrics) {
		t.Errorf("got %v", err)
	}
}
