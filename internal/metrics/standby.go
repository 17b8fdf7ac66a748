package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// standbys are the gauges of standbys, and of promoted standbys.
type standbys struct{ lag, unfit, twoPrimaries *prometheus.GaugeVec }

func newStandbys(r prometheus.Registerer) standbys {
	gauge := func(name, help string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, clusterLabels())
		r.MustRegister(g)
		return g
	}
	return standbys{
		lag:   gauge("etcd_operator_standby_lag_seconds", "How far a standby is behind its archive. Absent for other clusters."),
		unfit: gauge("etcd_operator_standby_unfit", "1 if a standby is not ready for promotion, else 0. Absent for other clusters."),
		twoPrimaries: gauge("etcd_operator_cluster_two_primaries",
			"1 on split brain, when the former primary of a promoted cluster is still active, else 0. Absent for other clusters."),
	}
}

func (m *Metrics) setStandby(key types.NamespacedName, s model.Standby) {
	if !s.Wanted {
		m.standbys.lag.DeleteLabelValues(valuesOf(key)...)
		m.standbys.unfit.DeleteLabelValues(valuesOf(key)...)
		return
	}
	m.standbys.lag.WithLabelValues(valuesOf(key)...).Set(s.Lag.Seconds())
	m.standbys.unfit.WithLabelValues(valuesOf(key)...).Set(oneIf(bootstrap.StandbyUnfitReason(s) != ""))
}

// SetTwoPrimaries sets whether the former primary of a promoted cluster is still active.
func (m *Metrics) SetTwoPrimaries(key types.NamespacedName, bothRun bool) {
	m.standbys.twoPrimaries.WithLabelValues(valuesOf(key)...).Set(oneIf(bothRun))
}

// ForgetTwoPrimaries removes the split-brain series of a cluster.
func (m *Metrics) ForgetTwoPrimaries(key types.NamespacedName) {
	m.standbys.twoPrimaries.DeleteLabelValues(valuesOf(key)...)
}

func oneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
