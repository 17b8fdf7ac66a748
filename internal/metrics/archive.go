package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
)

// Archive is the state of the continuous backup of a schedule.
type Archive struct {
	Cluster       string
	Expected      bool // changes have to be archived now; otherwise there is no lag
	Lag, Period   time.Duration
	Since         time.Time // the earliest time that can be restored, zero if there is none
	Gaps          int
	LacksSnapshot bool
	ProofFailed   bool
	PrefixShared  bool
}

// archives are the gauges of continuous backups.
type archives struct {
	lag, period, since, gaps, lacksSnapshot, proofFailed, prefixShared *prometheus.GaugeVec
}

func newArchives(r prometheus.Registerer) archives {
	gauge := func(name, help string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "etcd_operator_archive_" + name, Help: help},
			[]string{"namespace", "schedule", "cluster", "etcd_cluster"})
		r.MustRegister(g)
		return g
	}
	return archives{
		lag: gauge("lag_seconds",
			"Age of the oldest write that the archive may lack. Absent while the schedule is suspended or the cluster is paused."),
		period:        gauge("period_seconds", "How long the archiver collects changes before it stores them."),
		since:         gauge("restorable_since_timestamp_seconds", "The earliest time that can be restored, in seconds since 1970."),
		gaps:          gauge("gaps", "Number of time ranges in the archive that cannot be restored, up to 10."),
		lacksSnapshot: gauge("snapshot_needed", "1 while the newest changes cannot be restored until a snapshot is complete, else 0."),
		proofFailed:   gauge("proof_failed", "1 if the last archive verification failed: the replay did not match the next snapshot, else 0."),
		prefixShared:  gauge("prefix_shared", "1 while another cluster writes to the same prefix, else 0."),
	}
}

// SetArchive sets the gauges of the continuous backup of a schedule.
func (m *Metrics) SetArchive(key types.NamespacedName, a Archive) {
	labels := []string{key.Namespace, key.Name, a.Cluster, a.Cluster}
	set := func(gauge *prometheus.GaugeVec, exists bool, value float64) {
		if !exists {
			gauge.DeleteLabelValues(labels...)
			return
		}
		gauge.WithLabelValues(labels...).Set(value)
	}
	set(m.archives.lag, a.Expected, a.Lag.Seconds())
	set(m.archives.period, true, a.Period.Seconds())
	set(m.archives.since, !a.Since.IsZero(), float64(a.Since.Unix()))
	set(m.archives.gaps, true, float64(a.Gaps))
	set(m.archives.lacksSnapshot, true, oneIf(a.LacksSnapshot))
	set(m.archives.proofFailed, true, oneIf(a.ProofFailed))
	set(m.archives.prefixShared, true, oneIf(a.PrefixShared))
}

// ForgetArchive removes the archive gauges of a schedule.
func (m *Metrics) ForgetArchive(key types.NamespacedName) {
	a := m.archives
	for _, gauge := range []*prometheus.GaugeVec{a.lag, a.period, a.since, a.gaps, a.lacksSnapshot, a.proofFailed, a.prefixShared} {
		gauge.DeletePartialMatch(prometheus.Labels{"namespace": key.Namespace, "schedule": key.Name})
	}
}
