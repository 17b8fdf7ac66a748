package alerts_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
)

// checkLink requires that an alert links to its own runbook.
func checkLink(t *testing.T, alert, link string) {
	t.Helper()
	const page = "/docs/reference/alerts.md"
	if !strings.HasSuffix(link, page+"#"+strings.ToLower(alert)) {
		t.Errorf("%s has the link %q", alert, link)
	}
	text, err := os.ReadFile("../.." + page)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), "\n### "+alert+"\n") {
		t.Errorf("%s has no section %s", page, alert)
	}
}

func TestRulesOnlyLinkToRunbooksInTheConfiguredManual(t *testing.T) {
	for _, chart := range []string{"etcd-operator", "etcd-cluster"} {
		for manual, want := range map[string]string{
			"https://git.example/docs/operations":  "https://git.example/docs/reference/alerts.md#etcdclusteratrisk",
			"https://git.example/docs/operations/": "https://git.example/docs/reference/alerts.md#etcdclusteratrisk",
			"https://git.example/operations/etcd":  "https://git.example/operations/etcd/../reference/alerts.md#etcdclusteratrisk",
		} {
			out, err := exec.Command("../../hack/render-chart.sh", "--set", "alerts.enabled=true,alerts.manual="+manual,
				"--show-only", "templates/alerts.yaml", "../../charts/"+chart).Output()
			if err != nil {
				t.Fatalf("render %s: %v", chart, err)
			}
			if !strings.Contains(string(out), want) {
				t.Errorf("%s with the manual %s has no link %s", chart, manual, want)
			}
			if strings.Contains(string(out), "runbook:") {
				t.Errorf("the rules of %s contain runbooks, which Prometheus rejects", chart)
			}
		}
	}
}

func TestRulesHaveNoLinksWithoutAManual(t *testing.T) {
	for _, chart := range []string{"etcd-operator", "etcd-cluster"} {
		out, err := exec.Command("../../hack/render-chart.sh", "--set", "alerts.enabled=true",
			"--show-only", "templates/alerts.yaml", "../../charts/"+chart).Output()
		if err != nil || strings.Contains(string(out), "runbook") {
			t.Errorf("the rules of %s have links, or cannot be rendered: %v", chart, err)
		}
	}
}

// TestDashboardsHaveValidQueries replaces the variables of Grafana, and parses each query.
func TestDashboardsHaveValidQueries(t *testing.T) {
	files, err := filepath.Glob("../../charts/etcd-operator/dashboards/*.json")
	if err != nil || len(files) != 2 {
		t.Fatalf("found %v: %v", files, err)
	}
	variables := strings.NewReplacer("$__rate_interval", "5m", "$__range", "3h", "$namespace", "default", "$cluster", "demo")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var dashboard struct {
			Panels []struct {
				Title   string
				Targets []struct{ Expr string }
			}
		}
		if err := json.Unmarshal(text, &dashboard); err != nil || len(dashboard.Panels) == 0 {
			t.Fatalf("%s: %v", file, err)
		}
		for _, panel := range dashboard.Panels {
			for _, target := range panel.Targets {
				if _, err := parser.NewParser(parser.Options{}).ParseExpr(variables.Replace(target.Expr)); err != nil {
					t.Errorf("%s, %s: %v", file, panel.Title, err)
				}
			}
		}
	}
}

func TestValuesDropAnAlertAndAddALabel(t *testing.T) {
	for _, chart := range []string{"etcd-operator", "etcd-cluster"} {
		alerts := renderAlerts(t, chart, "--set", "alerts.disabled={EtcdClusterUnavailable}")
		if alerts["EtcdClusterUnavailable"] != "" || !strings.Contains(alerts["EtcdArchiveBehind"], "lag") ||
			strings.Contains(alerts["EtcdArchiveBehind"], "unless") {
			t.Errorf("%s must drop the alert, and let the others report an outage: %v", chart, alerts)
		}
		render := func(values string) (string, error) {
			out, err := exec.Command("../../hack/render-chart.sh", "--set", "alerts.enabled=true,"+values,
				"--show-only", "templates/alerts.yaml", "../../charts/"+chart).CombinedOutput()
			return string(out), err
		}
		out, err := render("alerts.ruleLabels.team=storage,alerts.ruleLabels.severity=none")
		if err != nil || strings.Count(out, "team: storage") != strings.Count(out, "alert: ") || strings.Contains(out, "severity: none") {
			t.Errorf("%s must add the label to each alert: %v\n%s", chart, err, out)
		}
		if out, err := render("alerts.disabled={EtcdTypo}"); err == nil || !strings.Contains(out, "no alert named EtcdTypo") {
			t.Errorf("%s accepts a typo: %s", chart, out)
		}
	}
}
