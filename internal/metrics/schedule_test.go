package metrics_test

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/cozystack/etcd-operator/internal/metrics"
)

// Each SetSchedule replaces the earlier state of that schedule, and a time that is not set has no series. The exception is last_verified:
// it has a series exactly if the schedule verifies its snapshots, with the value 0 until one is verified.
func TestTheStateOfAScheduleIsMeasured(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	m.SetSchedule(demo, metrics.Schedule{
		Cluster: "c", Success: at(1000), SuccessDue: at(2000), Verifies: true, Verified: at(900), VerifiedDue: at(3000), Next: at(2000),
	})
	m.SetSchedule(other, metrics.Schedule{Cluster: "c", Failures: 1})
	m.SetSchedule(demo, metrics.Schedule{Cluster: "c", Success: at(1000), Verifies: true, Failures: 2, Missed: 3, WithoutKey: 4}) // suspended
	m.ForgetSchedule(other)
	m.SetSchedule(other, metrics.Schedule{Cluster: "c", Verified: at(900)}) // verified by a user, not by the schedule: no series
	for name, want := range map[string]int{"success_due": 0, "verified_due": 0, "next": 0, "last_verified": 1} {
		if n, err := testutil.GatherAndCount(r, "etcd_operator_snapshot_schedule_"+name+"_timestamp_seconds"); n != want || err != nil {
			t.Errorf("%s has %d series, want %d: %v", name, n, want, err)
		}
	}
	m.ForgetSchedule(other)
	expect(t, r, `
# HELP etcd_operator_snapshot_schedule_consecutive_failures Snapshots of a schedule that have failed since the last success.
# TYPE etcd_operator_snapshot_schedule_consecutive_failures gauge
etcd_operator_snapshot_schedule_consecutive_failures{cluster="c",etcd_cluster="c",namespace="a",schedule="demo"} 2
# HELP etcd_operator_snapshot_schedule_last_success_timestamp_seconds When a schedule's last snapshot was complete, in seconds since 1970.
# TYPE etcd_operator_snapshot_schedule_last_success_timestamp_seconds gauge
etcd_operator_snapshot_schedule_last_success_timestamp_seconds{cluster="c",etcd_cluster="c",namespace="a",schedule="demo"} 1000
# HELP etcd_operator_snapshot_schedule_last_verified_timestamp_seconds When the newest verified snapshot was complete; 0 if there is none.
# TYPE etcd_operator_snapshot_schedule_last_verified_timestamp_seconds gauge
etcd_operator_snapshot_schedule_last_verified_timestamp_seconds{cluster="c",etcd_cluster="c",namespace="a",schedule="demo"} 0
# HELP etcd_operator_snapshot_schedule_missed_runs Snapshots that were due since the schedule was created, but were not taken.
# TYPE etcd_operator_snapshot_schedule_missed_runs gauge
etcd_operator_snapshot_schedule_missed_runs{cluster="c",etcd_cluster="c",namespace="a",schedule="demo"} 3
# HELP etcd_operator_snapshot_schedule_snapshots_without_key Kept snapshots whose private key is missing in their Secret.
# TYPE etcd_operator_snapshot_schedule_snapshots_without_key gauge
etcd_operator_snapshot_schedule_snapshots_without_key{cluster="c",etcd_cluster="c",namespace="a",schedule="demo"} 4
`)
}
