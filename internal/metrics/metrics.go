// Package metrics provides the operator's Prometheus metrics. Their names begin with etcd_operator_.
package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Metrics holds the metrics. All methods are safe for concurrent use.
type Metrics struct {
	members   *prometheus.GaugeVec
	available *prometheus.GaugeVec
	spare     *prometheus.GaugeVec
	standbys  standbys
	fitness   *fitnessGauges
	failed    *prometheus.GaugeVec
	risks     *prometheus.GaugeVec
	rpo       *prometheus.GaugeVec
	promised  *prometheus.GaugeVec
	steps     *prometheus.CounterVec
	refusals  *prometheus.CounterVec
	durations *prometheus.HistogramVec
	compared  *prometheus.GaugeVec
	agreement *prometheus.GaugeVec
	expires   *prometheus.GaugeVec
	schedules schedules
	archives  archives
	snapshots snapshots
}

// clusterLabels returns the label names of a cluster's metric. Both "cluster" and "etcd_cluster" carry the name of the
// EtcdCluster, because many Prometheus setups overwrite "cluster" with the name of the Kubernetes cluster.
func clusterLabels(more ...string) []string {
	return append(append([]string{"namespace", "cluster"}, more...), "etcd_cluster")
}

// valuesOf returns the values of clusterLabels.
func valuesOf(cluster types.NamespacedName, more ...string) []string {
	return append(append([]string{cluster.Namespace, cluster.Name}, more...), cluster.Name)
}

// New creates the metrics and registers them with r. They must not be registered there yet.
func New(r prometheus.Registerer) *Metrics {
	m := &Metrics{
		schedules: newSchedules(),
		archives:  newArchives(r),
		members: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_members",
			Help: "Number of a cluster's members by state: wanted (by the spec), healthy (voters), " +
				"ready (voters with a ready Pod), broken (data lost or unusable), updated (have the desired configuration).",
		}, clusterLabels("state")),
		available: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_available",
			Help: "1 if a cluster serves linearizable reads and writes, 0 if it does not or is paused.",
		}, clusterLabels()),
		spare: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_spare_ready",
			Help: "1 if the spare of a cluster could replace a lost voter at once, else 0. Absent unless the spec asks for one.",
		}, clusterLabels()),
		standbys: newStandbys(r),
		fitness:  newFitnessGauges(r),
		failed: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_rollout_failed",
			Help: "1 if a member failed to start with the desired configuration, else 0.",
		}, clusterLabels()),
		risks: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_risk",
			Help: "1 for each check of kubectl etcd doctor that warns about a cluster.",
		}, clusterLabels("check")),
		rpo: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_rpo_seconds",
			Help: "Age of the newest point to which a cluster can be restored. Absent if there is none.",
		}, clusterLabels()),
		promised: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_cluster_rpo_promised_seconds",
			Help: "How old that point may get according to the schedules. Also absent while the cluster is paused or a standby.",
		}, clusterLabels()),
		steps: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "etcd_operator_steps_total",
			Help: "Steps (writes) of the operator, by the rule that chose the step, the step, and its result (ok or error).",
		}, []string{"rule", "step", "result"}),
		refusals: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "etcd_operator_refusals_total",
			Help: "How often a safety invariant forbade a step, by the rule that wanted the step, and the invariant.",
		}, []string{"rule", "invariant"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "etcd_operator_step_duration_seconds",
			Help:    "Duration of the operator's steps. Each step is one write to Kubernetes or etcd.",
			Buckets: prometheus.ExponentialBuckets(0.001, 3, 9), // 1 ms to 6.6 s
		}, []string{"step"}),
		compared: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_consistency_check_timestamp_seconds",
			Help: "When the data of a cluster's voters was last compared, in seconds since 1970.",
		}, clusterLabels()),
		agreement: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_consistency_check_result",
			Help: "Result of the last comparison of the members' data: 1 for its verdict (Agreed, Diverged or Unclear), 0 for the others.",
		}, clusterLabels("verdict")),
		expires: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcd_operator_certificate_expiration_timestamp_seconds",
			Help: "Earliest expiry of a cluster's certificates of a kind, in seconds since 1970.",
		}, clusterLabels("plane", "kind")),
	}
	r.MustRegister(m.members, m.available, m.spare, m.failed, m.risks, m.steps, m.refusals, m.durations, m.compared, m.agreement, m.expires)
	r.MustRegister(m.rpo, m.promised)
	for _, gauge := range m.schedules.all() {
		r.MustRegister(gauge)
	}
	m.snapshots = newSnapshots(r)
	return m
}

// CountStep counts a step, which is one write to Kubernetes or etcd, and records its duration. rule is the rule of package plan that chose
// the step. err is nil if the step succeeded.
func (m *Metrics) CountStep(rule, step string, took time.Duration, err error) {
	result := "ok"
	if err != nil {
		result = "error"
	}
	m.steps.WithLabelValues(rule, step, result).Inc()
	m.durations.WithLabelValues(step).Observe(took.Seconds())
}

// CountRefusal counts a decision to wait because an invariant forbids the step that a rule needs.
func (m *Metrics) CountRefusal(rule, invariant string) {
	m.refusals.WithLabelValues(rule, invariant).Inc()
}

// SetCluster sets the gauges for the numbers of a cluster's members, for those that are slow or do not serve, and for its availability.
func (m *Metrics) SetCluster(key types.NamespacedName, c model.Cluster) {
	m.setStandby(key, c.Standby)
	if c.Standby.Wanted {
		c.Want = 0 // as in a pause, so that alerts about missing members stay silent
	}
	m.fitness.set(key, c)
	ready := 0
	for _, member := range c.Members {
		if member.Ready && member.Role == model.Voter {
			ready++
		}
	}
	broken := plan.CountMembers(c).Broken
	for state, n := range map[string]int{"wanted": c.Want, "healthy": c.HealthyVoters(), "ready": ready, "broken": broken} {
		m.members.WithLabelValues(valuesOf(key, state)...).Set(float64(n))
	}
	m.available.WithLabelValues(valuesOf(key)...).Set(oneIf(plan.Available(c).Holds))
	switch spare := lifecycle.SpareReady(c); {
	case spare.Holds:
		m.spare.WithLabelValues(valuesOf(key)...).Set(1)
	case spare.Reason != "":
		m.spare.WithLabelValues(valuesOf(key)...).Set(0)
	default:
		m.spare.DeleteLabelValues(valuesOf(key)...)
	}
}

// SetRollout sets how many members of a cluster have the desired configuration, and whether a member failed with it.
func (m *Metrics) SetRollout(key types.NamespacedName, updated int, failed bool) {
	m.members.WithLabelValues(valuesOf(key, "updated")...).Set(float64(updated))
	m.failed.WithLabelValues(valuesOf(key)...).Set(oneIf(failed))
}

// SetRisk sets whether a check of "kubectl etcd doctor" warns about a cluster. The series exists only while the check warns.
func (m *Metrics) SetRisk(key types.NamespacedName, check string, warns bool) {
	if !warns {
		m.risks.DeleteLabelValues(valuesOf(key, check)...)
		return
	}
	m.risks.WithLabelValues(valuesOf(key, check)...).Set(1)
}

// SetRPO sets the age of the newest point to which a cluster can be restored, and the age that its schedules allow.
func (m *Metrics) SetRPO(key types.NamespacedName, rpo inventory.RPO) {
	set := func(gauge *prometheus.GaugeVec, exists bool, value time.Duration) {
		if !exists {
			gauge.DeleteLabelValues(valuesOf(key)...)
			return
		}
		gauge.WithLabelValues(valuesOf(key)...).Set(value.Seconds())
	}
	set(m.rpo, rpo.IsKnown, rpo.Age)
	set(m.promised, rpo.IsKnown && rpo.Promised > 0, rpo.Promised)
}

// SetComparison sets the result and the time of the last comparison of data. A zero time removes the gauges.
func (m *Metrics) SetComparison(key types.NamespacedName, agreement consistency.Agreement, at time.Time) {
	if at.IsZero() {
		if m.compared.DeleteLabelValues(valuesOf(key)...) { // checked first, because a partial match scans the series of all clusters
			m.agreement.DeletePartialMatch(prometheus.Labels{"namespace": key.Namespace, "cluster": key.Name})
		}
		return
	}
	m.compared.WithLabelValues(valuesOf(key)...).Set(float64(at.Unix()))
	for _, a := range []consistency.Agreement{consistency.Agreed, consistency.Diverged, consistency.Unclear} {
		m.agreement.WithLabelValues(valuesOf(key, string(a))...).Set(oneIf(a == agreement))
	}
}

// SetExpiry sets the earliest expiry of the certificates of a kind, such as "leaf" or "ca". plane says which connections they secure:
// "client" or "peer". A zero time removes the gauge.
func (m *Metrics) SetExpiry(key types.NamespacedName, plane, kind string, at time.Time) {
	if at.IsZero() {
		m.expires.DeleteLabelValues(valuesOf(key, plane, kind)...)
		return
	}
	m.expires.WithLabelValues(valuesOf(key, plane, kind)...).Set(float64(at.Unix()))
}

// Forget removes all series of a deleted cluster, except those of its snapshot schedules.
func (m *Metrics) Forget(key types.NamespacedName) {
	of := prometheus.Labels{"namespace": key.Namespace, "cluster": key.Name}
	m.members.DeletePartialMatch(of)
	m.available.DeletePartialMatch(of)
	m.spare.DeletePartialMatch(of)
	m.setStandby(key, model.Standby{})
	m.fitness.set(key, model.Cluster{})
	m.ForgetTwoPrimaries(key)
	m.failed.DeletePartialMatch(of)
	m.risks.DeletePartialMatch(of)
	m.SetRPO(key, inventory.RPO{})
	m.SetComparison(key, "", time.Time{})
	m.expires.DeletePartialMatch(of)
	m.snapshots.attempts.DeletePartialMatch(of)
	m.ForgetSnapshots(key)
}
