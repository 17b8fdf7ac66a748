package etcd

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const samplePage = `# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
# TYPE process_cpu_seconds_total counter
process_cpu_seconds_total 1.5
# TYPE go_sched_gomaxprocs_threads gauge
go_sched_gomaxprocs_threads 4
# TYPE process_start_time_seconds gauge
process_start_time_seconds 1.7e+09
# TYPE etcd_server_proposals_committed_total gauge
etcd_server_proposals_committed_total 90
# TYPE etcd_server_proposals_applied_total gauge
etcd_server_proposals_applied_total 80
# TYPE etcd_server_leader_changes_seen_total counter
etcd_server_leader_changes_seen_total 3
# TYPE etcd_server_slow_read_indexes_total counter
etcd_server_slow_read_indexes_total 7
# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.032"} 900
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.064"} 950
etcd_disk_wal_fsync_duration_seconds_sum 5
etcd_disk_wal_fsync_duration_seconds_count 1000
# TYPE etcd_disk_backend_commit_duration_seconds histogram
etcd_disk_backend_commit_duration_seconds_sum 2
etcd_disk_backend_commit_duration_seconds_count 100
# TYPE etcd_network_peer_received_bytes_total counter
etcd_network_peer_received_bytes_total{From="a"} 4096
# TYPE etcd_network_snapshot_receive_success counter
etcd_network_snapshot_receive_success{From="a"} 2
# TYPE etcd_network_peer_round_trip_time_seconds histogram
etcd_network_peer_round_trip_time_seconds_sum{To="a"} 0.5
etcd_network_peer_round_trip_time_seconds_count{To="a"} 4
# TYPE grpc_server_handled_total counter
grpc_server_handled_total{grpc_code="Canceled",grpc_method="Snapshot"} 1
grpc_server_handled_total{grpc_code="OK",grpc_method="Snapshot"} 1
# TYPE grpc_server_started_total counter
grpc_server_started_total{grpc_method="Snapshot"} 2
grpc_server_started_total{grpc_method="Watch"} 9
`

func TestSampleHasTheCountersAndTheMaintenanceOfAMember(t *testing.T) {
	for more, change := range map[string]func(*Sample){
		"": func(*Sample) {},
		`grpc_server_started_total{grpc_method="HashKV"} 1`:                         func(s *Sample) { s.Scanning = true },
		"# TYPE etcd_disk_defrag_inflight gauge\netcd_disk_defrag_inflight 1":       func(s *Sample) { s.Occupied = true },
		"# TYPE " + receivingMetric + " gauge\n" + receivingMetric + `{From="a"} 1`: func(s *Sample) { s.Occupied = true },
		"# TYPE " + sendingMetric + " gauge\n" + sendingMetric + `{To="a"} 1`:       func(s *Sample) { s.Scanning = true },
	} {
		want := Sample{
			Started: time.Unix(1_700_000_000, 0), HasLeader: true, Logged: 90, Applied: 80, Elections: 3, LateReads: 7,
			Syncs: 1000, SyncTime: 5 * time.Second, Commits: 100, CommitTime: 2 * time.Second,
			FastSyncs: 900, CPUTime: 1500 * time.Millisecond, MaxProcs: 4, Snapshots: map[uint64]int64{0xa: 2},
			Received: map[uint64]uint64{0xa: 4096}, Trips: map[uint64]uint64{0xa: 4}, TripTime: map[uint64]time.Duration{0xa: time.Second / 2},
		}
		change(&want)
		got, err := parseSample(strings.NewReader(samplePage + more + "\n"))
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("with %q: %v\n%s", more, err, diff)
		}
	}
}
