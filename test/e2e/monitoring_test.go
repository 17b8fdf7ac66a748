//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
)

// onCall watches a cluster through Prometheus, with the alerts and the dashboards of the chart.
type onCall struct {
	*bucketCluster
	prometheus *bed.Prometheus
	panels     map[string][]string // the queries, by "dashboard: title"
}

// monitor configures Prometheus as the manual does. Only its intervals and the delays of the alerts are shorter.
func monitor(d *bucketCluster) *onCall {
	section, err := manual.Find("monitoring.md#without-the-prometheus-operator")
	d.Expect(err).NotTo(gomega.HaveOccurred())
	kubectl := func(args ...string) string {
		out, err := testbed.Kubectl(d.t, append(args, "--namespace="+d.namespace)...)
		d.Expect(err).NotTo(gomega.HaveOccurred())
		return out
	}
	kubectl("create", "serviceaccount", "prometheus")
	kubectl("create", "clusterrolebinding", d.namespace, "--clusterrole=etcd-operator-metrics-reader",
		"--serviceaccount="+d.namespace+":prometheus")
	d.t.Cleanup(func() { kubectl("delete", "clusterrolebinding", d.namespace) })
	rendered, err := exec.Command("../../hack/render-chart.sh", "--set", "alerts.enabled=true,podMonitor.enabled=true,podMonitor.members=true",
		"--show-only", "templates/alerts.yaml", "../../charts/etcd-operator").Output()
	d.Expect(err).NotTo(gomega.HaveOccurred())
	_, rules, _ := strings.Cut(string(rendered), "\nspec:\n")
	config := "global: {scrape_interval: 2s, evaluation_interval: 2s}\n" + strings.NewReplacer(
		"{role: pod}", "{role: pod, kubeconfig_file: "+testbed.Kubeconfig()+"}", "/var/run/secrets/kubernetes.io/serviceaccount/", "",
	).Replace(section.Manifests[0])
	dir := d.t.TempDir()
	d.Expect(writeFiles(dir, map[string][]byte{
		"prometheus.yml": []byte(config), "token": []byte(kubectl("create", "token", "prometheus")),
		"etcd-alerts.yaml": regexp.MustCompile(`for: \d+m`).ReplaceAll([]byte(rules), []byte("for: 30s")),
	})).To(gomega.Succeed())
	o := &onCall{bucketCluster: d, panels: map[string][]string{}}
	o.prometheus, err = bed.StartPrometheus(d.t, dir)
	d.Expect(err).NotTo(gomega.HaveOccurred())
	o.readDashboard("operator")
	o.readDashboard("cluster")
	return o
}

func (o *onCall) readDashboard(name string) {
	text, err := os.ReadFile("../../charts/etcd-operator/dashboards/" + name + ".json")
	o.Expect(err).NotTo(gomega.HaveOccurred())
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	o.Expect(json.Unmarshal(text, &dashboard)).To(gomega.Succeed())
	variables := strings.NewReplacer("$__rate_interval", "20s", "$__range", "1h", "$namespace", o.namespace, "$cluster", o.name)
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			o.panels[name+": "+panel.Title] = append(o.panels[name+": "+panel.Title], variables.Replace(target.Expr))
		}
	}
}

func (o *onCall) query(expression string) []bed.Sample {
	o.t.Helper()
	samples, err := o.prometheus.Query(o.ctx, expression)
	o.Expect(err).NotTo(gomega.HaveOccurred())
	return samples
}

// shows returns the sum of each query of a panel that has a result.
func (o *onCall) shows(panel string) (sums []float64) {
	o.t.Helper()
	o.Expect(o.panels).To(gomega.HaveKey(panel))
	for _, expression := range o.panels[panel] {
		for _, sum := range o.query("sum(" + expression + ")") {
			sums = append(sums, sum.Value)
		}
	}
	return sums
}

// firing returns the alerts that fire for the cluster, and match the labels.
func (o *onCall) firing(labels string) (names []string) {
	o.t.Helper()
	for _, alert := range o.query(`ALERTS{alertstate="firing", namespace="` + o.namespace + `", ` + labels + `}`) {
		names = append(names, alert.Labels["alertname"])
	}
	return names
}

func TestPrometheusFollowsAStoppedBackupAndAnOutage(t *testing.T) {
	parallel(t, 4)
	const patience, pages, backupOld = 5 * time.Minute, `severity="critical"`, `alertname="EtcdBackupOld"`
	d := newBucketCluster(t)
	d.awaitReady(3)
	w := &busyCluster{d.cluster, d.startLoad()}
	d.schedule("@every 24h", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Continuous = &v1alpha2.ContinuousBackup{} })
	o := monitor(d)
	d.awaitArchiveReason("Following", 0)
	onlyInTrouble := []string{
		"operator: Archive problems", "operator: Failed steps", "operator: Steps delayed by an invariant", "cluster: Failed requests",
	}
	o.awaitFor(patience, "each panel shows the healthy cluster", func() {
		for panel := range o.panels {
			o.Expect(len(o.shows(panel)) > 0 || slices.Contains(onlyInTrouble, panel)).To(gomega.BeTrue(), panel)
		}
		o.Expect(o.shows("operator: All clusters")).To(gomega.HaveExactElements(0.0, 0.0, 2.0, 0.0, gomega.Not(gomega.BeZero()),
			gomega.BeNumerically(">", 86400)))
		o.Expect(o.shows("cluster: Serving")).To(gomega.HaveExactElements(1.0, 3.0))
		o.Expect(o.shows("cluster: Successful requests")).To(gomega.ConsistOf(gomega.BeNumerically(">", 5)))
	})
	busy := o.shows("cluster: Successful requests")[0]

	t.Log("the schedule is suspended")
	d.changeSchedule(`{"spec":{"suspend":true}}`)
	o.awaitFor(patience, "the alert fires", func() { o.Expect(o.firing(backupOld)).To(gomega.HaveLen(1)) })
	o.Expect(o.shows("cluster: RPO")).To(gomega.ConsistOf(gomega.BeNumerically(">", 62)))
	o.Expect(d.runPlugin("status")).To(gomega.MatchRegexp(`s! .*BackupOld`))
	d.changeSchedule(`{"spec":{"suspend":false}}`)
	o.awaitFor(patience, "the alert resolves", func() { o.Expect(o.firing(backupOld)).To(gomega.BeEmpty()) })

	t.Log("two members lose their data")
	lost := w.memberNames()[:2]
	w.breakVolumes(map[string]func(string) error{lost[0]: bed.Wipe, lost[1]: bed.Wipe})
	o.awaitFor(patience, "only the outage pages, although the archive is behind too", func() {
		o.Expect(o.firing(pages)).To(gomega.ConsistOf("EtcdClusterUnavailable"))
		o.Expect(o.query(`min_over_time(etcd_operator_archive_lag_seconds{namespace="` + o.namespace + `"}[35s]) > 62`)).NotTo(gomega.BeEmpty())
	})
	o.Expect(o.shows("operator: All clusters")[:2]).To(gomega.HaveExactElements(1.0, 3.0))
	o.Expect(o.shows("cluster: Successful requests")).To(gomega.ConsistOf(gomega.BeNumerically("<", busy/2)))
	o.Expect(o.shows("cluster: Failed requests")).NotTo(gomega.BeEmpty())
	w.awaitQuorumLoss()
	w.recover(3)
	o.awaitFor(patience, "no alert pages", func() { o.Expect(o.firing(pages)).To(gomega.BeEmpty()) })
	o.Expect(o.shows("cluster: Availability")).To(gomega.ConsistOf(gomega.BeNumerically("~", 0.5, 0.45)))
	o.Expect(d.runPlugin("history", d.name)).To(gomega.MatchRegexp(`(?s)Outage .*%s DataLost.*QuorumGone.*Restore`, lost[0]))
}
