package etcd

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestMeasurementsHaveTheStartAndTheHistory(t *testing.T) {
	got, err := parseMeasurements(strings.NewReader(`# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
# TYPE process_start_time_seconds gauge
process_start_time_seconds 1.7e+09
# TYPE etcd_debugging_mvcc_current_revision gauge
etcd_debugging_mvcc_current_revision 900
# TYPE etcd_debugging_mvcc_compact_revision gauge
etcd_debugging_mvcc_compact_revision 200
# TYPE etcd_debugging_mvcc_db_compaction_last gauge
etcd_debugging_mvcc_db_compaction_last 1.8e+09
# TYPE etcd_debugging_mvcc_keys_total gauge
etcd_debugging_mvcc_keys_total 5
# TYPE etcd_mvcc_put_total counter
etcd_mvcc_put_total 800
# TYPE etcd_debugging_mvcc_total_put_size_in_bytes gauge
etcd_debugging_mvcc_total_put_size_in_bytes 64000
# TYPE etcd_debugging_mvcc_db_compaction_total_duration_milliseconds histogram
etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count 2
# TYPE etcd_snap_fsync_duration_seconds histogram
etcd_snap_fsync_duration_seconds_count 7
`))
	if err != nil {
		t.Fatal(err)
	}
	want := Measurements{
		Started: time.Unix(1_700_000_000, 0), History: 700, Compacted: time.Unix(1_800_000_000, 0),
		Keys: 5, Puts: 800, PutBytes: 64000, Compactions: 2, RaftSnapshots: 7,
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
