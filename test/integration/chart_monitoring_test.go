package integration_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

// TestValuesOfTheManualLabelAllThatPrometheusSelects fills in the labels of the first example on the page about monitoring.
func TestValuesOfTheManualLabelAllThatPrometheusSelects(t *testing.T) {
	g, file := NewWithT(t), filepath.Join(t.TempDir(), "values.yaml")
	page, err := os.ReadFile(filepath.Join(repository, "docs/operations/monitoring.md"))
	g.Expect(err).NotTo(HaveOccurred())
	_, values, _ := strings.Cut(string(page), "```yaml\n")
	values, _, _ = strings.Cut(values, "```")
	values = strings.ReplaceAll(values, "labels: {}", "labels: {release: prometheus}")
	g.Expect(os.WriteFile(file, []byte(values), 0o600)).To(Succeed())
	objects, err := renderChart("--values", file)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(countKinds(objects)).To(And(HaveKey("PodMonitor"), HaveKey("PrometheusRule")))
	for _, o := range objects {
		if o.GroupVersionKind().Group == "monitoring.coreos.com" {
			g.Expect(o.GetLabels()).To(HaveKeyWithValue("release", "prometheus"), o.GetKind())
		}
	}
}
