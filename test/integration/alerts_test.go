package integration_test

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// metricRecorder records the descriptions of registered metrics.
type metricRecorder struct {
	prometheus.Registerer
	descriptions []string
}

func (r *metricRecorder) MustRegister(all ...prometheus.Collector) {
	described := make(chan *prometheus.Desc)
	go func() {
		defer close(described)
		for _, c := range all {
			c.Describe(described)
		}
	}()
	for d := range described {
		r.descriptions = append(r.descriptions, d.String())
	}
}

func (r *metricRecorder) has(metric string) bool {
	for _, d := range r.descriptions {
		if strings.Contains(d, `fqName: "`+metric+`"`) {
			return true
		}
	}
	return false
}

// TestMetricsKeepTheNamespaceOfTheirCluster requires honorLabels. Without it, Prometheus replaces the namespace of each cluster by that of
// the operator, and alerts cannot distinguish the clusters.
func TestMetricsKeepTheNamespaceOfTheirCluster(t *testing.T) {
	objects, err := renderChart("--set", "podMonitor.enabled=true")
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		if o.GetKind() != "PodMonitor" {
			continue
		}
		endpoints, _, err := unstructured.NestedSlice(o.Object, "spec", "podMetricsEndpoints")
		if err != nil || len(endpoints) != 1 || endpoints[0].(map[string]any)["honorLabels"] != true {
			t.Errorf("scrapes %v: %v", endpoints, err)
		}
		return
	}
	t.Error("there is no PodMonitor")
}

// TestPrometheusCanReadMetrics requires a ServiceAccount with a token that may read the operator's metrics.
func TestPrometheusCanReadMetrics(t *testing.T) {
	objects, err := renderChart("--set", "podMonitor.enabled=true")
	if err != nil {
		t.Fatal(err)
	}
	text := func(kind string, path ...string) string {
		for _, o := range objects {
			value, found, _ := unstructured.NestedString(o.Object, path...)
			if o.GetKind() == kind && found && strings.HasSuffix(o.GetName(), "-scraper") {
				return value
			}
		}
		return ""
	}
	account := text("ServiceAccount", "metadata", "name")
	if account == "" || text("ClusterRoleBinding", "roleRef", "name") != strings.TrimSuffix(account, "-scraper")+"-metrics-reader" {
		t.Errorf("the ServiceAccount %q is bound to %q", account, text("ClusterRoleBinding", "roleRef", "name"))
	}
	if text("Secret", "type") != "kubernetes.io/service-account-token" ||
		text("Secret", "metadata", "annotations", "kubernetes.io/service-account.name") != account {
		t.Error("the ServiceAccount has no token")
	}
}

// alerts returns the expressions of all alerts by their names.
func alerts(t *testing.T, settings ...string) map[string]string {
	t.Helper()
	args := []string{"--set", "alerts.enabled=true"}
	for _, s := range settings {
		args = append(args, "--set", s)
	}
	objects, err := renderChart(args...)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, o := range objects {
		if o.GetKind() != "PrometheusRule" {
			continue
		}
		groups, _, err := unstructured.NestedSlice(o.Object, "spec", "groups")
		if err != nil {
			t.Fatal(err)
		}
		for _, group := range groups {
			rules, _, err := unstructured.NestedSlice(group.(map[string]any), "rules")
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range rules {
				rule := r.(map[string]any)
				all[rule["alert"].(string)] = rule["expr"].(string)
			}
		}
	}
	return all
}

func TestAlertsUseExistingMetrics(t *testing.T) {
	known := &metricRecorder{}
	metrics.New(known)
	metrics.AddShards(known, nil)
	exists := map[string]func(string) bool{
		"etcd_operator_": known.has,
		// controller-runtime exports this metric. TestOperatorWorksWithItsOwnPermissions checks that it exists.
		"controller_runtime_": func(name string) bool { return name == leaderMetric },
		"etcd_":               etcdMetrics(t),
	}
	selectors := regexp.MustCompile(`(by|on) \([^)]*\)|{[^}]*}`)
	metric := regexp.MustCompile(`(etcd_operator_|controller_runtime_|etcd_)[a-z_]+`)
	all := alerts(t, "podMonitor.members=true", "alerts.snapshotWithinHours=2", "alerts.certificateHoursLeft=1")
	for name, expr := range all {
		used := metric.FindAllStringSubmatch(selectors.ReplaceAllString(expr, ""), -1)
		if len(used) == 0 {
			t.Errorf("%s uses no metric: %s", name, expr)
		}
		for _, m := range used {
			if !exists[m[1]](m[0]) {
				t.Errorf("%s uses %s, which does not exist", name, m[0])
			}
		}
	}
	for name, end := range map[string]string{
		"EtcdOperatorAway": `controller="cluster"})`, "EtcdClusterUnavailable": "> 0", "EtcdMembersUnhealthy": "", "EtcdDataDiverged": "== 1",
		"EtcdCertificateExpires": "< 3600", "EtcdRolloutFailed": "== 1", "EtcdRolloutStuck": "", "EtcdSnapshotsFailing": ">= 2",
		"EtcdSnapshotOverdue": "> 7200", "EtcdSnapshotNotVerified": "> 86400", "EtcdDatabaseNearlyFull": "> 0.9",
	} {
		expr, found := all[name]
		condition, _, _ := strings.Cut(expr, "unless on")
		if !found || !strings.HasSuffix(strings.TrimSpace(condition), end) {
			t.Errorf("the alert %s should end in %q: %s", name, end, expr)
		}
	}
	if _, found := alerts(t)["EtcdDatabaseNearlyFull"]; found {
		t.Error("without podMonitor.members, Prometheus does not read the metrics of etcd, but there are alerts for them")
	}
}

// etcdMetrics returns a function that reports whether the etcd behind the test's kube-apiserver exports a metric.
func etcdMetrics(t *testing.T) func(string) bool {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, etcdURL+"/metrics", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return func(name string) bool {
		return strings.Contains(string(text), "\n"+name+"{") || strings.Contains(string(text), "\n"+name+" ")
	}
}

// leaderMetric exists only while an operator leads. The alert EtcdOperatorAway depends on that.
const leaderMetric = "controller_runtime_max_concurrent_reconciles"

// countLeaderMetric returns how many series of leaderMetric this process has for the controller "cluster".
func countLeaderMetric(t *testing.T) (n int) {
	t.Helper()
	families, err := ctrlmetrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == leaderMetric && m.GetLabel()[0].GetValue() == "cluster" {
				n++
			}
		}
	}
	return n
}

// TestPrometheusReadsMetricsOfMembers compares the PodMonitor with the Pods that the operator creates.
func TestPrometheusReadsMetricsOfMembers(t *testing.T) {
	objects, err := renderChart("--set", "podMonitor.members=true")
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "PodMonitor" })
	if at < 0 {
		t.Fatal("there is no PodMonitor")
	}
	c := &v1alpha2.EtcdCluster{Name: "demo"}
	pod := resource.Pod(resource.Member(c, resource.MemberIntent{}), resource.PodIntent{})
	selected, _, err := unstructured.NestedStringMap(objects[at].Object, "spec", "selector", "matchLabels")
	if err != nil || len(selected) == 0 || !labels.SelectorFromSet(selected).Matches(labels.Set(pod.Labels)) {
		t.Errorf("the PodMonitor selects %v, and the Pod of a member has %v", selected, pod.Labels)
	}
}

func countShardMetric() (int, error) {
	return testutil.GatherAndCount(ctrlmetrics.Registry, "etcd_operator_shard_leader")
}
