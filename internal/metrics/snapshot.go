package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
)

// snapshots are the metrics of EtcdSnapshots.
type snapshots struct {
	attempts                                  *prometheus.CounterVec
	saved, verified, bytes, revision, seconds *prometheus.GaugeVec
}

func newSnapshots(r prometheus.Registerer) snapshots {
	gauge := func(name, help string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, clusterLabels())
	}
	s := snapshots{
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "etcd_operator_snapshot_tries_total",
			Help: "Finished attempts to take a snapshot, by result: Complete, or the reason why the attempt failed.",
		}, clusterLabels("result")),
		saved: gauge("etcd_operator_snapshot_last_success_timestamp_seconds",
			"When the newest snapshot of a cluster was stored and read back, in seconds since 1970."),
		verified: gauge("etcd_operator_snapshot_last_verified_timestamp_seconds",
			"When the newest verified snapshot was stored, in seconds since 1970; 0 if there is none."),
		bytes:    gauge("etcd_operator_snapshot_last_size_bytes", "Size of the newest snapshot before compression."),
		revision: gauge("etcd_operator_snapshot_last_revision", "The etcd revision of a cluster's newest snapshot."),
		seconds: gauge("etcd_operator_snapshot_last_duration_seconds",
			"How long the newest snapshot took, including the check of the stored data."),
	}
	r.MustRegister(s.attempts, s.saved, s.verified, s.bytes, s.revision, s.seconds)
	return s
}

// CountAttempt counts a finished attempt to take a snapshot. result is Complete, or the reason of the failure.
func (m *Metrics) CountAttempt(cluster types.NamespacedName, result string) {
	m.snapshots.attempts.WithLabelValues(valuesOf(cluster, result)...).Inc()
}

// SetLastSnapshot sets when the newest snapshot of a cluster was complete, with its size, revision and duration.
func (m *Metrics) SetLastSnapshot(cluster types.NamespacedName, at time.Time, bytes, revision int64, took time.Duration) {
	for gauge, value := range map[*prometheus.GaugeVec]float64{
		m.snapshots.saved: float64(at.Unix()), m.snapshots.bytes: float64(bytes), m.snapshots.revision: float64(revision),
		m.snapshots.seconds: took.Seconds(),
	} {
		gauge.WithLabelValues(valuesOf(cluster)...).Set(value)
	}
}

// SetLastVerified sets when the newest verified snapshot was complete; a zero time means that there is none.
func (m *Metrics) SetLastVerified(cluster types.NamespacedName, at time.Time) {
	value := 0.0
	if !at.IsZero() {
		value = float64(at.Unix())
	}
	m.snapshots.verified.WithLabelValues(valuesOf(cluster)...).Set(value)
}

// ForgetSnapshots removes the gauges of a cluster without snapshots.
func (m *Metrics) ForgetSnapshots(cluster types.NamespacedName) {
	for _, gauge := range []*prometheus.GaugeVec{
		m.snapshots.saved, m.snapshots.verified, m.snapshots.bytes, m.snapshots.revision, m.snapshots.seconds,
	} {
		gauge.DeleteLabelValues(valuesOf(cluster)...)
	}
}
