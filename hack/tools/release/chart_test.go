package main

import (
	"path/filepath"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
)

func TestChartsLinkOnlyToTheManualOfTheReleasedRepository(t *testing.T) {
	t.Chdir("../../..")
	const own = "https://git.example/etcd"
	for repository, want := range map[string]string{"": "", own: own + "/blob/v1.0.0/docs/operations"} {
		r := release{version: "1.0.0", registry: "registry.example/team", repository: repository, out: t.TempDir()}
		if err := r.writeCharts(); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"etcd-operator", "etcd-cluster"} {
			chart, err := loader.Load(filepath.Join(r.out, name+"-1.0.0.tgz"))
			if err != nil {
				t.Fatal(err)
			}
			if got := chart.Values["alerts"].(map[string]any)["manual"]; got != want {
				t.Errorf("%s from %q has the manual %q", name, repository, got)
			}
		}
	}
}
