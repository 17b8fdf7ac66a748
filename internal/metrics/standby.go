package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/plan"
)

func newStandbyLag(r prometheus.Registerer) *prometheus.GaugeVec {
	lag := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "etcd_operator_standby_lag_seconds",
		Help: "How far a standby is behind its archive. Absent for other clusters.",
	}, clusterLabels())
	r.MustRegister(lag)
	return lag
}

func (m *Meter) setStandby(key types.NamespacedName, s plan.Standby) {
	if !s.Wanted {
		m.standby.DeleteLabelValues(valuesOf(key)...)
		return
	}
	m.standby.WithLabelValues(valuesOf(key)...).Set(s.Lag.Seconds())
}
