package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
)

// AddShards registers a metric that lets an alert detect a shard without a leader. At each scrape, leads returns the shards that should
// run, and for each whether this process leads it.
func AddShards(r prometheus.Registerer, leads func() map[string]bool) {
	const help = "1 for the shard that this process leads, 0 for the other shards that should run."
	r.MustRegister(&shards{prometheus.NewDesc("etcd_operator_shard_leader", help, []string{"shard"}, nil), leads})
}

type shards struct {
	desc  *prometheus.Desc
	leads func() map[string]bool
}

func (s *shards) Describe(to chan<- *prometheus.Desc) { to <- s.desc }

func (s *shards) Collect(to chan<- prometheus.Metric) {
	for name, leads := range s.leads() {
		to <- prometheus.MustNewConstMetric(s.desc, prometheus.GaugeValue, oneIf(leads), name)
	}
}
