package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
)

// Schedule is the state of a snapshot schedule. A zero time means never.
type Schedule struct {
	Cluster     string
	Success     time.Time // when the newest snapshot was completed
	Verified    time.Time // when the newest verified snapshot was completed
	SuccessDue  time.Time // when a newer snapshot has to be complete
	VerifiedDue time.Time // when a newer snapshot has to be verified
	Verifies    bool      // the schedule verifies snapshots
	Next        time.Time // when the next snapshot is due
	Failures    int       // consecutive failures
	WithoutKey  int       // kept snapshots whose key is missing
	Missed      int64     // runs that were skipped
}

// schedules are the gauges of schedules.
type schedules struct {
	success, successDue, verified, verifiedDue, next, failures, missed, keyless *prometheus.GaugeVec
}

func newSchedules() schedules {
	gauge := func(name, help string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "etcd_operator_snapshot_schedule_" + name, Help: help},
			[]string{"namespace", "schedule", "cluster", "etcd_cluster"})
	}
	return schedules{
		success: gauge("last_success_timestamp_seconds",
			"When a schedule's last snapshot was complete, in seconds since 1970."),
		successDue: gauge("success_due_timestamp_seconds", "When the next snapshot of a schedule has to be complete, in seconds since "+
			"1970. Absent while the schedule is suspended or the cluster is paused."),
		verified: gauge("last_verified_timestamp_seconds", "When the newest verified snapshot was complete; 0 if there is none."),
		verifiedDue: gauge("verified_due_timestamp_seconds", "When the next verified snapshot of a schedule has to exist, in seconds since "+
			"1970. Absent while the schedule is suspended or the cluster is paused, and if the schedule requests no verification."),
		next:     gauge("next_timestamp_seconds", "When the next snapshot of a schedule is due, in seconds since 1970."),
		failures: gauge("consecutive_failures", "Snapshots of a schedule that have failed since the last success."),
		missed:   gauge("missed_runs", "Snapshots that were due since the schedule was created, but were not taken."),
		keyless:  gauge("snapshots_without_key", "Kept snapshots whose private key is missing in their Secret."),
	}
}

func (s schedules) all() []*prometheus.GaugeVec {
	return []*prometheus.GaugeVec{s.success, s.successDue, s.verified, s.verifiedDue, s.next, s.failures, s.missed, s.keyless}
}

// SetSchedule sets the gauges of a schedule.
func (m *Metrics) SetSchedule(key types.NamespacedName, s Schedule) {
	labels := []string{key.Namespace, key.Name, s.Cluster, s.Cluster}
	// The gauge of the last verified snapshot exists only if the schedule verifies snapshots. It is 0 until one is verified.
	switch {
	case !s.Verifies:
		s.Verified = time.Time{}
	case s.Verified.IsZero():
		s.Verified = time.Unix(0, 0)
	}
	for gauge, at := range map[*prometheus.GaugeVec]time.Time{
		m.schedules.success: s.Success, m.schedules.successDue: s.SuccessDue, m.schedules.next: s.Next,
		m.schedules.verified: s.Verified, m.schedules.verifiedDue: s.VerifiedDue,
	} {
		if at.IsZero() {
			gauge.DeleteLabelValues(labels...)
			continue
		}
		gauge.WithLabelValues(labels...).Set(float64(at.Unix()))
	}
	m.schedules.failures.WithLabelValues(labels...).Set(float64(s.Failures))
	m.schedules.missed.WithLabelValues(labels...).Set(float64(s.Missed))
	m.schedules.keyless.WithLabelValues(labels...).Set(float64(s.WithoutKey))
}

// ForgetSchedule removes the gauges of a deleted schedule.
func (m *Metrics) ForgetSchedule(key types.NamespacedName) {
	for _, gauge := range m.schedules.all() {
		gauge.DeletePartialMatch(prometheus.Labels{"namespace": key.Namespace, "schedule": key.Name})
	}
}
