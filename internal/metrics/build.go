package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cozystack/etcd-operator/internal/version"
)

// AddBuildInfo registers a metric whose labels show the operator's version, commit and date. Its value is always 1.
func AddBuildInfo(r prometheus.Registerer, b version.Build) {
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "etcd_operator_build_info",
		Help:        "1, with the version, commit and date that the operator was built from as labels.",
		ConstLabels: prometheus.Labels{"version": b.Version, "commit": b.Commit, "date": b.Date},
	}, func() float64 { return 1 }))
}
