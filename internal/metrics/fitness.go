package metrics

import (
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// fitnessGauges are the gauges of members that are slow or do not serve.
type fitnessGauges struct {
	slow, notServing *prometheus.GaugeVec

	mu    sync.Mutex
	shown map[types.NamespacedName][]fitnessSeries // the exported series, so that a reconcile need not scan the series of all clusters
}

// fitnessSeries is one series of a cluster.
type fitnessSeries struct {
	gauge  *prometheus.GaugeVec
	member string
	cause  fitness.Cause
}

func newFitnessGauges(r prometheus.Registerer) *fitnessGauges {
	gauge := func(name, help string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, clusterLabels("member", "cause"))
		r.MustRegister(g)
		return g
	}
	return &fitnessGauges{
		slow:       gauge("etcd_operator_member_slow", "1 while a voter has a slow disk or network, or lacks CPU. Absent otherwise."),
		notServing: gauge("etcd_operator_member_not_serving", "1 while a voter runs without serving. Absent otherwise."),
		shown:      map[types.NamespacedName][]fitnessSeries{},
	}
}

// set replaces the series of a cluster. A paused cluster has none.
func (v *fitnessGauges) set(key types.NamespacedName, c model.Cluster) {
	var current []fitnessSeries
	for _, m := range c.Members {
		for _, one := range []fitnessSeries{{v.slow, m.Name, m.Slow}, {v.notServing, m.Name, m.Stuck}} {
			if one.cause != "" && c.Want > 0 {
				current = append(current, one)
			}
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, old := range v.shown[key] {
		if !slices.Contains(current, old) {
			old.gauge.DeleteLabelValues(valuesOf(key, old.member, string(old.cause))...)
		}
	}
	for _, one := range current {
		one.gauge.WithLabelValues(valuesOf(key, one.member, string(one.cause))...).Set(1)
	}
	v.shown[key] = current
	if len(current) == 0 {
		delete(v.shown, key)
	}
}
