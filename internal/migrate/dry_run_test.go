package migrate

import (
	"slices"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestADryRunOutranksApply(t *testing.T) {
	for _, start := range [][]string{{"shop/etcd"}, {"join", "--to=shop/main"}, {"from", "http://old", "--to=shop/main"}} {
		for flag, want := range map[string]string{"--yes": "true", "--dry-run": "false"} {
			root := Command(genericiooptions.NewTestIOStreamsDiscard(), time.Now)
			args := slices.Concat(start, []string{"--apply", flag})
			cmd, _, err := root.Find(args)
			kubetest.Must(t, err)
			cmd.RunE = func(*cobra.Command, []string) error { return nil }
			root.SetArgs(args)
			kubetest.Must(t, root.Execute())
			if got := cmd.Flag("apply").Value.String(); got != want {
				t.Errorf("with %q, --apply is %s", args, got)
			}
		}
	}
}
