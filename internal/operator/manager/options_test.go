package manager

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/operator"
)

func parse(t *testing.T, env map[string]string, args ...string) Options {
	t.Helper()
	var o Options
	fs := pflag.NewFlagSet("manager", pflag.ContinueOnError)
	o.AddFlags(fs, func(name string) string { return env[name] })
	if err := fs.Parse(args); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestEnvironmentGivesDefaultsAndFlagsWin(t *testing.T) {
	env := map[string]string{
		"OPERATOR_IMAGE": "registry.example/operator:1", "ETCD_IMAGE_REPOSITORY": "registry.example/etcd", "WATCH_NAMESPACE": "a,b",
	}
	for _, tc := range []struct {
		claim                      string
		env                        map[string]string
		args                       []string
		operator, etcd, namespaces string // the expected operator image, etcd repository and watched namespaces
	}{
		{claim: "without environment and flags", etcd: operator.Defaults().EtcdImageRepository},
		{claim: "with an environment", env: env, operator: "registry.example/operator:1", etcd: "registry.example/etcd", namespaces: "a b"},
		{claim: "a flag wins over the environment", env: env,
			args:     []string{"--operator-image=o:2", "--etcd-image-repository=e", "--watch-namespace=c", "--watch-namespace=d"},
			operator: "o:2", etcd: "e", namespaces: "c d"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			o := parse(t, tc.env, tc.args...)
			got := []string{o.OperatorImage, o.EtcdImageRepository, strings.Join(o.WatchNamespaces, " ")}
			if diff := cmp.Diff([]string{tc.operator, tc.etcd, tc.namespaces}, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestDocumentedFlagsExist(t *testing.T) {
	o := parse(t, nil, "--metrics-bind-address=:1", "--health-probe-bind-address=:2", "--leader-elect", "--cluster-domain=example",
		"--consistency-check-interval=0")
	if o.ConsistencyInterval != 0 {
		t.Errorf("data is compared every %s, although comparisons are disabled", o.ConsistencyInterval)
	}
	if o.MetricsAddress != ":1" || o.ProbeAddress != ":2" || !o.LeaderElect || o.ClusterDomain != "example" {
		t.Errorf("the flags have no effect: %+v", o)
	}
}

func TestInvalidOptionsAreReportedByName(t *testing.T) {
	for _, tc := range []struct{ flag, value, want string }{
		{"operator-image", "", "OPERATOR_IMAGE"},
		{"etcd-image-repository", "", "--etcd-image-repository"},
		{"etcd-image-repository", "registry.example:5000/mirror/etcd:v3.6.17", "must not end in a tag or digest, as etcd:v3.6.17 does"},
		{"etcd-image-repository", "registry.example/etcd@sha256:0123", "must not end in a tag or digest, as etcd@sha256:0123 does"},
		{"etcd-image-repository", "https://registry.example/etcd", "without a scheme"},
		{"etcd-image-repository", "registry.example/etcd/", "final slash"},
		{"etcd-images", "3.7.4=etcd:3.7.4", "must have the form REPOSITORY:v3.7.4@sha256:DIGEST"},
		{"shard", "Team B", "lower-case letters"},
		{"shard", "b", "needs --cluster-selector"},
		{"cluster-selector", "shard in b", "must be a label selector"},
		{"cluster-selector", "shard=b", "needs --leader-elect"},
		{"max-concurrent-snapshots", "-1", "must not be negative"},
		{"join-allow", "anywhere", "--join-allow"},
		{"max-turn", "0", "above 0"},
		{"platform-user-ids", "yes", "must be true, false or auto"},
		{"max-concurrent-reconciles", "0", "at least 1"},
		{"consistency-check-interval", "1s", "at least 10s"},
		{"member-shutdown-delay", "2s", "from 3s to 15s"},
		{"member-shutdown-delay", "16s", "from 3s to 15s"},
		{"watch-namespace", "no_namespace", `"no_namespace" is not a valid namespace`},
		{"watch-namespace", "a,,b", `"" is not a valid namespace`},
	} {
		t.Run(tc.flag+"="+tc.value, func(t *testing.T) {
			o := parse(t, map[string]string{"OPERATOR_IMAGE": "o", "ETCD_IMAGE_REPOSITORY": "registry.example:5000/mirror/etcd"})
			if err := o.Validate(); err != nil {
				t.Fatalf("valid options are rejected: %v", err)
			}
			o = parse(t, map[string]string{"OPERATOR_IMAGE": "o"}, "--"+tc.flag+"="+tc.value)
			if err := o.Validate(); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("want an error with %q, got %v", tc.want, err)
			}
		})
	}
}

func TestEnvironmentTakesUsualSpellings(t *testing.T) {
	o := parse(t, map[string]string{"OPERATOR_IMAGE": "o", "WATCH_NAMESPACE": "a, b", "PROTECT_DEFINITIONS": "True"})
	if err := o.Validate(); err != nil || len(o.WatchNamespaces) != 2 || !o.ProtectDefinitions {
		t.Errorf("got %q, %t, %v", o.WatchNamespaces, o.ProtectDefinitions, err)
	}
}
