package plugin

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// A command that is in no list has to take --dry-run and --timeout.
func TestEveryCommandFollowsTheRulesForFlags(t *testing.T) {
	changeNothing := []string{
		"alarm list", "archive", "doctor", "explain", "history", "members", "snapshot describe", "snapshot list", "snapshot save",
		"status", "support-bundle", "top", "usage", "verify",
	}
	runEtcdctl := []string{"exec", "shell"}
	endByThemselves := []string{
		"alarm disarm", "alarm list", "archive", "compact", "doctor", "explain", "history", "members", "move-leader", "schedule set",
		"snapshot describe", "snapshot list", "status", "support-bundle", "top", "usage",
	}
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			check(sub)
		}
		name := strings.TrimPrefix(cmd.CommandPath(), "kubectl etcd ")
		if cmd.HasSubCommands() || cmd.IsAdditionalHelpTopicCommand() || slices.Contains(runEtcdctl, name) {
			return
		}
		has := func(flag string) bool { return cmd.Flags().Lookup(flag) != nil }
		if has("dry-run") == slices.Contains(changeNothing, name) {
			t.Errorf("%s: --dry-run belongs to the commands that change a cluster, and only to these", name)
		}
		if !has("timeout") && !slices.Contains(endByThemselves, name) {
			t.Errorf("%s lacks --timeout", name)
		}
		if (has("apply") || has("yes")) && cmd.Flags().ShorthandLookup("y") == nil {
			t.Errorf("%s lacks -y or --yes", name)
		}
	}
	check(Command(cli.NewSession(cli.Environment{})))
}

// changesOf runs a command up to its first wait. It returns the output, and the writes to Kubernetes and etcd.
func changesOf(t *testing.T, env testEnv, line string) (out string, changes []string) {
	t.Helper()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	env.ctx = ctx
	env.operator = func(client.Client) { interrupt() }
	env.dialer = changeRecorder{stateDialer{State: env.state}, &changes, nil}
	env.onWrite = func(r kubetest.Request) { changes = append(changes, r.String()) }
	out, err := env.run(t, strings.Fields(line)...)
	if err != nil {
		out += "error: " + err.Error()
	}
	return out, changes
}

func TestNoFlagTakesADryRunBack(t *testing.T) {
	for _, flags := range []string{"--dry-run --plan=false", "--plan --dry-run=false", "--plan --dry-run=none"} {
		if out, changes := changesOf(t, testEnv{state: roomyState(3)}, "restart demo --yes "+flags); len(changes) > 0 {
			t.Errorf("%s has changed %q:\n%s", flags, changes, out)
		}
	}
}

func TestATimeoutEndsALongCommand(t *testing.T) {
	env := testEnv{state: roomyState(3)}
	contains(t, env.transcript(t, "defrag demo --timeout 1ns"), "not finished within 1ns", "deadline exceeded")
}

func TestADryRunSaysThatItIsTooLateToCancel(t *testing.T) {
	env := lossEnv(func(c *v1alpha2.EtcdCluster) {
		c.Spec.Recovery = &v1alpha2.RecoverySpec{Token: c.Status.QuorumLoss.Token}
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Request: *c.Spec.Recovery, Phase: v1alpha2.RecoveryGrowing}
	})
	contains(t, env.transcript(t, "recover demo --cancel --dry-run"), "too late")
}

func TestADryRunSaysWhatTheRealRunWouldMeet(t *testing.T) {
	serving := func() testEnv { return servingEnv(v1alpha2.StorageMediumDefault) }
	roomy := func() testEnv { return testEnv{state: roomyState(3)} }
	paused := func() testEnv {
		env := roomy()
		env.state.Cluster.Spec.Replicas = new(int32(0))
		env.state.Cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse}}
		return env
	}
	const bucket = " --to s3://backup/demo --region here --credentials s3"
	for _, c := range []struct {
		env        testEnv
		line, want string
	}{
		{serving(), "restore demo --from last-week --yes", "error: EtcdCluster demo already exists"},
		{serving(), "restore other --from last-week --yes", "Nothing was changed"},
		{roomy(), "schedule set demo --every 1h --keep 1", "--keep 1, --keep-for unset, --verify-every unset, --continuous=false"},
		{roomy(), "snapshot create demo" + bucket, "there is no Secret s3"},
		{roomy(), "snapshot create demo --to pvc://nope/demo", "as soon as the PersistentVolumeClaim nope exists"},
		{paused(), "snapshot create demo" + bucket, "as soon as demo is available"},
		{paused(), "restart demo", "the cluster is paused"},
		{roomy(), "recover dmeo --drill", `error: no EtcdCluster "dmeo"`},
		{roomy(), "recover demo --drill --yes", "error: --drill works on a copy"},
		{testEnv{state: roomyState(1)}, "recover demo --drill", "error: --drill needs at least two members"},
		{testEnv{state: roomyState(1)}, "defrag demo", "the cluster does not serve"},
	} {
		contains(t, c.env.transcript(t, c.line+" --dry-run"), c.want)
	}
}

// Commands that wait for the operator take 0 for "do not wait", so it must not mean "no limit" in the others.
func TestATimeoutOfZeroNeverMeansNoLimit(t *testing.T) {
	out, changes := changesOf(t, testEnv{state: roomyState(3)}, "defrag demo --timeout 0")
	contains(t, out, "must be positive")
	if len(changes) > 0 {
		t.Errorf("it has changed %q", changes)
	}
}

func TestAScriptRestartsAPausedClusterWithoutConsent(t *testing.T) {
	env := testEnv{state: roomyState(3)}
	env.state.Cluster.Spec.Replicas = new(int32(0))
	out, changes := changesOf(t, env, "restart demo")
	if len(changes) == 0 || strings.Contains(out, "Outage") || strings.Contains(out, "available") {
		t.Errorf("it has changed %q:\n%s", changes, out)
	}
}
