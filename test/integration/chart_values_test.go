package integration_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
)

// renderDeployment renders the operator's Deployment with settings, as in --set.
func renderDeployment(t *testing.T, settings ...string) appsv1.Deployment {
	t.Helper()
	objects, err := renderChart("--set", strings.Join(settings, ","))
	if err != nil {
		t.Fatal(err)
	}
	return deploymentOf(t, objects)
}

// TestOperatorsWithoutElectionNeverOverlap requires that an update ends the old operator before it starts the new one.
func TestOperatorsWithoutElectionNeverOverlap(t *testing.T) {
	const alone = "leaderElection=false,replicas=1"
	want := appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}
	for _, more := range []string{"replicas=1", "strategy=null", "strategy.type=Recreate,strategy.rollingUpdate=null"} {
		if diff := cmp.Diff(want, renderDeployment(t, alone, more).Spec.Strategy); diff != "" {
			t.Errorf("%s: %s", more, diff)
		}
	}
	for _, more := range []string{"strategy.type=RollingUpdate", "strategy.rollingUpdate.maxSurge=0"} {
		_, err := renderChart("--set", alone+","+more)
		if err == nil || !strings.Contains(err.Error(), "RollingUpdate needs leaderElection: true") {
			t.Errorf("%s: want a refusal, got %v", more, err)
		}
	}
	if got := renderDeployment(t).Spec.Strategy; got.Type != "" {
		t.Errorf("with an election, the strategy is %v", got)
	}
}

// TestEnvironmentVariablesAreRenderedAsStrings gives numbers and booleans to all variables that users can set. Kubernetes accepts only
// strings.
func TestEnvironmentVariablesAreRenderedAsStrings(t *testing.T) {
	file := filepath.Join(t.TempDir(), "values.yaml")
	const values = "goMemLimit: 104857600\nextraEnv: [{name: FILE, value: 10000000}, {name: FIELD, valueFrom: {}}]\n"
	if err := os.WriteFile(file, []byte(values), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		args []string
		want map[string]string
	}{
		{[]string{"--values", file}, map[string]string{"FILE": "10000000", "FIELD": "", "GOMEMLIMIT": "104857600"}},
		{[]string{"--set", "goMemLimit=104857600,goGC=80"}, map[string]string{"GOMEMLIMIT": "104857600", "GOGC": "80"}},
		{[]string{"--set-string", "goMemLimit=104857600,etcdImageRepository=5000"},
			map[string]string{"GOMEMLIMIT": "104857600", "ETCD_IMAGE_REPOSITORY": "5000"}},
		{[]string{"--set", "extraEnv[0].name=N,extraEnv[0].value=1,extraEnv[1].name=B,extraEnv[1].value=true"},
			map[string]string{"N": "1", "B": "true"}},
	} {
		objects, err := renderChart(tc.args...)
		if err != nil {
			t.Errorf("%q: %v", tc.args, err)
			continue
		}
		got := environment(deploymentOf(t, objects))
		for name, want := range tc.want {
			if value, set := got[name]; !set || value != want {
				t.Errorf("%q: %s is %q instead of %q", tc.args, name, value, want)
			}
		}
	}
}

// environment returns the variables of the operator.
func environment(d appsv1.Deployment) map[string]string {
	all := map[string]string{}
	for _, v := range d.Spec.Template.Spec.Containers[0].Env {
		all[v.Name] = v.Value
	}
	return all
}

// TestGoStaysBelowTheMemoryLimit requires that Go collects garbage before the kernel ends the operator.
func TestGoStaysBelowTheMemoryLimit(t *testing.T) {
	for settings, want := range map[string]string{
		"":                                          "1800MiB",
		"resources.limits.memory=4Gi":               "1800MiB",
		"resources.limits.memory=null":              "1800MiB",
		"resources.limits=null":                     "1800MiB",
		"resources.limits.memory=128Mi":             "115MiB",
		"resources.limits.memory=0.2G":              "171MiB",
		"resources.limits.memory=134217728":         "115MiB",
		"goMemLimit=2GiB":                           "1843MiB",
		"goMemLimit=,resources.limits.memory=128Mi": "",
		// values of version 0.5, in which the user has changed only the CPU limit
		"manager.resources.limits.memory=128Mi,manager.resources.limits.cpu=1": "115MiB",
	} {
		if got := environment(renderDeployment(t, settings))["GOMEMLIMIT"]; got != want {
			t.Errorf("%q: Go may use %q instead of %q", settings, got, want)
		}
	}
}
