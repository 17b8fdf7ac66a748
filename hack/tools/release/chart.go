package main

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"strconv"

	"helm.sh/helm/v3/pkg/chart/loader"
)

// change replaces a text in a file of a chart.
type change struct {
	file string
	text *regexp.Regexp
	to   string
}

// writeCharts packages both charts. It puts the version and the registry of this release into their values, links and instructions.
func (r release) writeCharts() error {
	common := []change{
		{"Chart.yaml", regexp.MustCompile(`(?m)^version: .*$`), "version: " + r.version},
		{"Chart.yaml", regexp.MustCompile(`(?m)^appVersion: .*$`), fmt.Sprintf("appVersion: %q", r.version)},
		{"README.md", regexp.MustCompile(`# in a checkout of the repository\n`), ""},
	}
	if r.repository != "" {
		manual := strconv.Quote(r.tree() + "docs/operations")
		common = append(common,
			change{"values.yaml", regexp.MustCompile(`(?m)^  manual: ""$`), "  manual: " + manual},
			change{"README.md", regexp.MustCompile("`alerts.manual` \\| "), "`alerts.manual` | `" + manual + "`"},
			change{"README.md", regexp.MustCompile(`\]\(\.\./\.\./`), "](" + r.tree()})
	}
	address := func(chart string) string {
		return "oci://" + r.registry + "/charts/" + chart + " --version " + r.version
	}
	install := "helm install etcd-operator " + address("etcd-operator") + " --namespace etcd-operator-system --create-namespace"
	cluster := []change{{"README.md", regexp.MustCompile(`\./charts/etcd-cluster`), address("etcd-cluster")}}
	operator := []change{
		{"README.md", regexp.MustCompile(`(?m)^make install .*$`), install},
		{"values.yaml", regexp.MustCompile(`(?m)^  repository: localhost/etcd-operator$`), "  repository: " + r.image()},
		{"README.md", regexp.MustCompile(`localhost/etcd-operator`), r.image()},
	}
	for chart, changes := range map[string][]change{"etcd-operator": operator, "etcd-cluster": cluster} {
		if err := r.writeChart(chart, append(changes, common...)); err != nil {
			return fmt.Errorf("%s: %w", chart, err)
		}
	}
	return nil
}

func (r release) writeChart(name string, changes []change) error {
	chart, err := loader.LoadDir(filepath.Join("charts", name)) // without the files that .helmignore excludes
	if err != nil {
		return err
	}
	var files []file
	for _, raw := range chart.Raw {
		content := raw.Data
		for _, c := range changes {
			if c.file != raw.Name {
				continue
			}
			if !c.text.Match(content) {
				return fmt.Errorf("%s has no text that matches %s", c.file, c.text)
			}
			content = c.text.ReplaceAllLiteral(content, []byte(c.to))
		}
		files = append(files, file{name: path.Join(name, raw.Name), content: content})
	}
	sortFiles(files)
	packed, err := packTarGz(files, r.date)
	if err != nil {
		return err
	}
	return r.write(fmt.Sprintf("%s-%s.tgz", name, r.version), packed)
}
