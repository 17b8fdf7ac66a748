package metrics_test

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func unfitCluster() model.Cluster {
	c := degradedCluster()
	c.Members[0].Slow, c.Members[1].Stuck = fitness.SlowDisk, fitness.NoLeader
	return c
}

func TestAVerdictHasASeriesOnlyWhileItHolds(t *testing.T) {
	const slow, notServing = "etcd_operator_member_slow", "etcd_operator_member_not_serving"
	const ofOther = `
# HELP etcd_operator_member_not_serving 1 while a voter runs without serving. Absent otherwise.
# TYPE etcd_operator_member_not_serving gauge
etcd_operator_member_not_serving{cause="NoLeader",cluster="demo",etcd_cluster="demo",member="y",namespace="b"} 1
# HELP etcd_operator_member_slow 1 while a voter has a slow disk or network, or lacks CPU. Absent otherwise.
# TYPE etcd_operator_member_slow gauge
etcd_operator_member_slow{cause="SlowDisk",cluster="demo",etcd_cluster="demo",member="x",namespace="b"} 1
`
	gone, paused, changed := unfitCluster(), unfitCluster(), degradedCluster()
	gone.Members, paused.Want, changed.Members[0].Slow = gone.Members[2:], 0, fitness.SlowNetwork
	for claim, c := range map[string]struct {
		then func(*metrics.Metrics)
		left string
	}{
		"the members recover":    {then: func(m *metrics.Metrics) { m.SetCluster(demo, degradedCluster()) }},
		"the members are gone":   {then: func(m *metrics.Metrics) { m.SetCluster(demo, gone) }},
		"the cluster is paused":  {then: func(m *metrics.Metrics) { m.SetCluster(demo, paused) }},
		"the cluster is deleted": {then: func(m *metrics.Metrics) { m.Forget(demo) }},
		"the cause changes": {func(m *metrics.Metrics) { m.SetCluster(demo, changed) },
			slow + `{cause="SlowNetwork",cluster="demo",etcd_cluster="demo",member="x",namespace="a"} 1` + "\n"},
	} {
		t.Run(claim, func(t *testing.T) {
			r := prometheus.NewPedanticRegistry()
			m := metrics.New(r)
			m.SetCluster(demo, unfitCluster())
			m.SetCluster(other, unfitCluster())
			c.then(m)
			expect(t, r, ofOther+c.left, slow, notServing)
		})
	}
}
