package guard

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// testdata/flags.txt says for each flag whether extraArgs accepts it. It also has the flags that etcd's help leaves out.
func TestEveryFlagOfEtcdIsClassified(t *testing.T) {
	list, err := os.ReadFile("testdata/flags.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range etcdtest.Versions(t) {
		help, err := exec.Command(etcdProgram(t, version), "--help").CombinedOutput()
		flags := regexp.MustCompile(`(?m)^\s+--([a-z0-9-]+)`).FindAllStringSubmatch(string(help), -1)
		if err != nil || len(flags) < 50 {
			t.Fatalf("etcd %s lists %d flags: %v", version, len(flags), err)
		}
		for _, flag := range flags {
			line := "accepted " + flag[1]
			if etcdflags.FlagRefusal(flag[1], "") != "" {
				line = "refused " + flag[1]
			}
			if !strings.Contains(string(list), line+"\n") {
				t.Errorf("etcd %s: testdata/flags.txt lacks %q: decide whether users may set this flag", version, line)
			}
		}
	}
}

func TestTheStartupCheckTriesOwnFlagsAndVariables(t *testing.T) {
	type flags = map[string]string
	program := etcdtest.BuildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		leases := flags{"feature-gates": "LeaseCheckpoint=true"}
		if strings.HasPrefix(version, "3.5.") {
			leases = flags{"experimental-enable-lease-checkpoint": "true"}
		}
		for refusal, own := range map[string]v1alpha2.Customization{
			"":                           {ExtraArgs: leases, Env: []v1alpha2.EnvVar{{Name: "ETCD_ENABLE_PPROF", Value: "true"}}},
			"not defined: -no-such-flag": {ExtraArgs: flags{"no-such-flag": "1"}},
			"invalid boolean value":      {ExtraArgs: flags{"enable-pprof": ""}},
			"ETCD_ENABLE_PPROF":          {Env: []v1alpha2.EnvVar{{Name: "ETCD_ENABLE_PPROF", Value: "perhaps"}}},
		} {
			code, output := checkSpec(t, program, v1alpha2.EtcdClusterSpec{Version: version, Customization: own})
			_, report, _ := strings.Cut(output, `"reason":"RehearsalFailed"`)
			if (code == 0) != (refusal == "") || !strings.Contains(report, refusal) {
				t.Errorf("etcd %s with %+v: exit code %d, %s", version, own, code, report)
			}
		}
	}
}
