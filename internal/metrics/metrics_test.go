package metrics_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var (
	demo  = types.NamespacedName{Namespace: "a", Name: "demo"}
	other = types.NamespacedName{Namespace: "b", Name: "demo"}
)

// degradedCluster has a ready voter, a healthy one that is not ready, a broken one, and a learner.
func degradedCluster() model.Cluster {
	return model.Cluster{Want: 3, ClusterID: 1, Members: []model.Member{
		{Name: "x", Role: model.Voter, Health: model.Serves, Ready: true},
		{Name: "y", Role: model.Voter, Health: model.Serves},
		{Name: "z", Role: model.Voter, Damage: model.DataUnusable},
		{Name: "l", Role: model.Learner, Health: model.Serves, Ready: true},
	}}
}

func TestGaugesShowTheStateOfACluster(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	m.SetCluster(demo, degradedCluster())
	m.SetRollout(demo, 2, true)
	expect(t, r, `
# HELP etcd_operator_cluster_available 1 if a cluster serves linearizable reads and writes, 0 if it does not or is paused.
# TYPE etcd_operator_cluster_available gauge
etcd_operator_cluster_available{cluster="demo",etcd_cluster="demo",namespace="a"} 1
# HELP etcd_operator_cluster_members Number of a cluster's members by state: wanted (by the spec), healthy (voters), `+
		`ready (voters with a ready Pod), broken (data lost or unusable), updated (have the desired configuration).
# TYPE etcd_operator_cluster_members gauge
etcd_operator_cluster_members{cluster="demo",etcd_cluster="demo",namespace="a",state="broken"} 1
etcd_operator_cluster_members{cluster="demo",etcd_cluster="demo",namespace="a",state="healthy"} 2
etcd_operator_cluster_members{cluster="demo",etcd_cluster="demo",namespace="a",state="ready"} 1
etcd_operator_cluster_members{cluster="demo",etcd_cluster="demo",namespace="a",state="updated"} 2
etcd_operator_cluster_members{cluster="demo",etcd_cluster="demo",namespace="a",state="wanted"} 3
# HELP etcd_operator_cluster_rollout_failed 1 if a member failed to start with the desired configuration, else 0.
# TYPE etcd_operator_cluster_rollout_failed gauge
etcd_operator_cluster_rollout_failed{cluster="demo",etcd_cluster="demo",namespace="a"} 1
`)
}

func TestARiskHasASeriesOnlyWhileItsCheckWarns(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	m.SetRisk(demo, "NoBackup", true)
	m.SetRisk(demo, "OneMember", true)
	m.SetRisk(other, "NoBackup", true)
	m.SetRisk(demo, "NoBackup", false)
	expect(t, r, `
# HELP etcd_operator_cluster_risk 1 for each check of kubectl etcd doctor that warns about a cluster.
# TYPE etcd_operator_cluster_risk gauge
etcd_operator_cluster_risk{check="NoBackup",cluster="demo",etcd_cluster="demo",namespace="b"} 1
etcd_operator_cluster_risk{check="OneMember",cluster="demo",etcd_cluster="demo",namespace="a"} 1
`)
}

func TestADeletedClusterLeavesNoGauges(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	m.SetCluster(demo, degradedCluster())
	m.SetRollout(demo, 3, true)
	m.SetRisk(demo, "NoBackup", true)
	m.SetCluster(other, model.Cluster{})
	m.Forget(demo)
	if n, err := testutil.GatherAndCount(r); err != nil || n != 5 {
		t.Errorf("want only the 5 series of the other cluster, got %d (%v)", n, err)
	}
}

func TestTheExpiryOfCertificatesIsMeasured(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	m.SetExpiry(demo, "client", "leaf", time.Unix(1000, 0))
	m.SetExpiry(demo, "peer", "ca", time.Unix(3000, 0))
	m.SetExpiry(other, "peer", "ca", time.Unix(4000, 0))
	m.SetExpiry(demo, "client", "leaf", time.Time{}) // a zero time removes the series
	m.Forget(other)
	expect(t, r, `
# HELP etcd_operator_certificate_expiration_timestamp_seconds Earliest expiry of a cluster's certificates of a kind, in seconds since 1970.
# TYPE etcd_operator_certificate_expiration_timestamp_seconds gauge
etcd_operator_certificate_expiration_timestamp_seconds{cluster="demo",etcd_cluster="demo",kind="ca",namespace="a",plane="peer"} 3000
`)
}

// A comparison of the members' data has one series for its time, and one for each possible verdict: Agreed, Diverged and Unclear.
func TestOnlyTheLastComparisonIsMeasured(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	m.SetComparison(demo, consistency.Diverged, time.Unix(1000, 0))
	m.SetComparison(demo, consistency.Agreed, time.Unix(2000, 0))
	m.SetComparison(other, consistency.Diverged, time.Unix(1000, 0))
	m.SetComparison(other, "", time.Time{}) // a zero time removes the series
	if n, err := testutil.GatherAndCount(r); err != nil || n != 4 {
		t.Errorf("want three verdicts and the time of one comparison, got %d series (%v)", n, err)
	}
}

func TestStepsAndRefusalsAreCounted(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	m.CountStep("join", "Promote", time.Millisecond, nil)
	m.CountStep("join", "Promote", time.Millisecond, errors.New("no"))
	m.CountRefusal("remove-leaving", "QuorumToAgree")
	expect(t, r, `
# HELP etcd_operator_refusals_total How often a safety invariant forbade a step, by the rule that wanted the step, and the invariant.
# TYPE etcd_operator_refusals_total counter
etcd_operator_refusals_total{invariant="QuorumToAgree",rule="remove-leaving"} 1
# HELP etcd_operator_steps_total Steps (writes) of the operator, by the rule that chose the step, the step, and its result (ok or error).
# TYPE etcd_operator_steps_total counter
etcd_operator_steps_total{result="error",rule="join",step="Promote"} 1
etcd_operator_steps_total{result="ok",rule="join",step="Promote"} 1
`, "etcd_operator_refusals_total", "etcd_operator_steps_total")
	if n, err := testutil.GatherAndCount(r, "etcd_operator_step_duration_seconds"); err != nil || n != 1 {
		t.Errorf("want one duration series, got %d (%v)", n, err)
	}
}

func expect(t *testing.T, r prometheus.Gatherer, want string, names ...string) {
	t.Helper()
	if err := testutil.GatherAndCompare(r, strings.NewReader(want), names...); err != nil {
		t.Error(err)
	}
}

func TestSpareHasASeriesOnlyWhileItIsWanted(t *testing.T) {
	const name = "etcd_operator_cluster_spare_ready"
	const series = "# HELP " + name + " 1 if the spare of a cluster could replace a lost voter at once, else 0. " +
		"Absent unless the spec asks for one.\n# TYPE " + name + " gauge\n" + name + `{cluster="demo",etcd_cluster="demo",namespace="a"} `
	ready := model.Member{Role: model.Learner, Health: model.Serves}
	ready.CaughtUp, ready.Recorded, ready.VolumeMarked = true, true, true
	r := prometheus.NewPedanticRegistry()
	m := metrics.New(r)
	check := func(spare model.Spare, want string) {
		t.Helper()
		m.SetCluster(demo, model.Cluster{Want: 3, Spare: spare})
		if err := testutil.GatherAndCompare(r, strings.NewReader(want), name); err != nil {
			t.Error(err)
		}
	}
	check(model.Spare{Wanted: true}, series+"0\n")
	check(model.Spare{Wanted: true, Members: []model.Member{ready}}, series+"1\n")
	check(model.Spare{}, "")
}
