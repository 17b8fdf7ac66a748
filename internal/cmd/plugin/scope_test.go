package plugin

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// People paste the commands that the plugin suggests, so these must repeat --namespace and --context of the call. testEnv.run always adds
// --namespace=default.
func TestSuggestedCommandsWorkWhenPasted(t *testing.T) {
	for args, want := range map[string]string{
		"doctor demo":                      "kubectl etcd -n default schedule set demo --every 6h --keep-for 72h\n",
		"doctor -A":                        "kubectl etcd -n default schedule set demo --every 6h --keep-for 72h\n",
		"snapshot list demo":               "kubectl etcd -n default schedule set demo --every 6h --keep-for 72h\n",
		"snapshot create demo":             "kubectl etcd -n default schedule set demo --every 6h --keep-for 72h",
		"schedule set demo --every 30m":    "kubectl etcd -n default snapshot create demo --like demo\n",
		"snapshot describe nope":           "kubectl etcd -n default snapshot list",
		"restart demo --yes --context dev": "kubectl etcd --context dev -n default status demo -w\n",
	} {
		out, err := testEnv{state: demoState(3)}.run(t, strings.Fields(args)...)
		if err != nil {
			out += err.Error()
		}
		if !strings.Contains(out, want) {
			t.Errorf("%s does not suggest %q:\n%s", args, want, out)
		}
	}
	root := Command(cli.NewSession(cli.Environment{}))
	if found, _, err := root.Find(strings.Fields("--context dev -n x snapshot list demo")); err != nil || found.Name() != "list" {
		t.Errorf("with flags before the command: %v, %v", found, err)
	}
	_, err := testEnv{}.run(t, "schedule", "set", "demo", "--every", "30m")
	if err == nil || !strings.Contains(err.Error(), `"kubectl get etcdclusters -A" lists all`) {
		t.Errorf("in a namespace without clusters: %v", err)
	}
}
