package metrics_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/version"
)

// nameRecorder records the names of all metrics.
type nameRecorder struct {
	*prometheus.Registry
	names []string
}

var describedName = regexp.MustCompile(`fqName: "([^"]*)"`)

func (r *nameRecorder) MustRegister(all ...prometheus.Collector) {
	for _, c := range all {
		described := make(chan *prometheus.Desc, 100)
		c.Describe(described)
		close(described)
		for d := range described {
			r.names = append(r.names, describedName.FindStringSubmatch(d.String())[1])
		}
	}
}

const alertsFile = "../../charts/etcd-operator/templates/_alerts.tpl"

func TestManualDescribesAllMetrics(t *testing.T) {
	manual, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	r := &nameRecorder{Registry: prometheus.NewRegistry()}
	metrics.New(r)
	metrics.AddBuildInfo(r, version.Build{})
	metrics.AddShards(r, nil)
	if len(r.names) < 20 {
		t.Errorf("found only %v", r.names)
	}
	for _, name := range r.names {
		if !strings.Contains(string(manual), "| `"+name+"` |") {
			t.Errorf("metrics.md does not describe %s", name)
		}
	}
}

func TestDashboardsAndAlertsUseExistingMetrics(t *testing.T) {
	r := &nameRecorder{Registry: prometheus.NewRegistry()}
	metrics.New(r)
	metrics.AddShards(r, nil)
	for _, file := range append(dashboardFiles(t), alertsFile) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`etcd_operator_[a-z_]+`).FindAllString(string(text), -1) {
			if !slices.Contains(r.names, name) {
				t.Errorf("%s: there is no metric %s", filepath.Base(file), name)
			}
		}
	}
}

// By default, Grafana shows the last value of the time range, in green below 80. It would show one unavailable cluster in green, and
// former leaders beside the present one.
func TestSingleValuesOfDashboardsArePresentAndChooseTheirColors(t *testing.T) {
	for _, file := range dashboardFiles(t) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var dashboard struct {
			Panels []struct {
				Title, Type string
				Targets     []struct{ Instant bool }
				FieldConfig struct {
					Defaults struct{ Thresholds json.RawMessage }
				}
			}
		}
		if err := json.Unmarshal(text, &dashboard); err != nil {
			t.Fatal(err)
		}
		for _, panel := range dashboard.Panels {
			if panel.Type != "stat" {
				continue
			}
			if !panel.Targets[0].Instant {
				t.Errorf("%s queries a time range", panel.Title)
			}
			if panel.FieldConfig.Defaults.Thresholds == nil {
				t.Errorf("%s has no thresholds", panel.Title)
			}
		}
	}
}

func dashboardFiles(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("../../charts/etcd-operator/dashboards/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %v: %v", files, err)
	}
	return files
}
