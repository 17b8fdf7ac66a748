package plugin

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

func TestEveryCommandHasAGroup(t *testing.T) {
	for _, cmd := range Command(cli.NewSession(cli.Environment{})).Commands() {
		if cmd.IsAvailableCommand() && cmd.GroupID == "" {
			t.Errorf("%s is missing in commandGroups", cmd.Name())
		}
	}
}

func TestBackupSuggestsTheCommandsForIt(t *testing.T) {
	contains(t, testEnv{}.transcript(t, "backup demo"), "Did you mean", "snapshot", "schedule")
}

func TestTyposAndInterruptsAreReportedInPlainWords(t *testing.T) {
	_, err := testEnv{}.run(t, "statsu")
	contains(t, cli.Describe(t.Context(), err), "Did you mean this?\n  status")
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	contains(t, cli.Describe(ctx, ctx.Err()), "interrupted: the operator goes on")
}

func TestGlobalFlagsAndPermissionsHaveTheirOwnHelp(t *testing.T) {
	for _, tc := range []struct{ args, has, lacks string }{
		{"--help", "kubectl etcd options", "--kubeconfig"},
		{"--help", "kubectl etcd permissions", "pods/portforward"},
		{"restore --help", "--valid-for duration", "--kubeconfig"},
		{"restore --help", "cannot be restored in place", "--kubeconfig"},
		{"snapshot create --help", "kubectl etcd options", "--kubeconfig"},
		{"options", "--kubeconfig", "pods/portforward"},
		{"permissions", "pods/portforward", "--kubeconfig"},
	} {
		var out strings.Builder
		root := Command(cli.NewSession(cli.Environment{}))
		root.SetOut(&out)
		root.SetArgs(strings.Fields(tc.args))
		err := root.Execute()
		if help := out.String(); err != nil || !strings.Contains(help, tc.has) || strings.Contains(help, tc.lacks) {
			t.Errorf("%s: want %q without %q, got %v:\n%s", tc.args, tc.has, tc.lacks, err, help)
		}
	}
}

func TestHelpFitsANarrowTerminalAndLosesNoWord(t *testing.T) {
	const width = 80
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		fitted := fitHelp(cmd.Long, width)
		if !slices.Equal(strings.Fields(fitted), strings.Fields(cmd.Long)) {
			t.Errorf("the help of %s has other words:\n%s", cmd.Name(), fitted)
		}
		for line := range strings.SplitSeq(fitted, "\n") {
			if len(line) > width && !strings.HasPrefix(strings.TrimSpace(line), "kubectl ") {
				t.Errorf("the help of %s has a long line: %s", cmd.Name(), line)
			}
		}
		for _, child := range cmd.Commands() {
			check(child)
		}
	}
	check(Command(cli.NewSession(cli.Environment{})))
}
