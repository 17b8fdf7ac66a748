package migrate

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestADryRunOutranksApply(t *testing.T) {
	for _, start := range [][]string{{"shop/etcd"}, {"join", "--to=shop/main"}, {"from", "http://old", "--to=shop/main"}} {
		for flag, want := range map[string]string{
			"--yes": "true", "--dry-run=none": "true", "--dry-run": "false", "--dry-run=client": "false", "--dry-run=server": "false",
		} {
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

func TestOnlyAServerDryRunNeedsThePermissionsOfATakeover(t *testing.T) {
	for mode, isRefused := range map[dryrun.Mode]bool{dryrun.Bare: false, dryrun.Client: false, dryrun.Server: true} {
		w := newWorld(t, nil)
		w.refuse = func(client.Object) error { return kubetest.Forbidden("etcdclusters", "jane may not") }
		var out strings.Builder
		c := &command{api: apiClient{mode.Wrap(w), w.etcd}, now: time.Now, dryRun: mode}
		c.Out = &out
		m, err := c.plan(t.Context(), shop)
		if err != nil || (m == nil) != isRefused || strings.Contains(out.String(), "jane may not") != isRefused {
			t.Errorf("--dry-run=%s: %v\n%s", mode, err, &out)
		}
	}
}

func TestATimeoutEndsEachCommand(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	kubetest.Must(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `{"current-context": "a", "contexts": [{"name": "a", "context": `+
		`{"cluster": "a"}}], "clusters": [{"name": "a", "cluster": {"server": %q}}]}`, server.URL), 0o600))
	for _, start := range [][]string{{"shop/etcd"}, {"join", "shop/old", "--to=shop/main"}, {"from", server.URL, "--to=shop/main"}} {
		root := Command(genericiooptions.NewTestIOStreamsDiscard(), time.Now)
		root.SetArgs(slices.Concat(start, []string{"--kubeconfig", kubeconfig, "--timeout=1ns"}))
		if err := root.ExecuteContext(t.Context()); err == nil || !strings.HasPrefix(err.Error(), "not finished within 1ns") {
			t.Errorf("%q: got %v", start, err)
		}
	}
}

func TestAScriptConfirmsOnlyWithYes(t *testing.T) {
	streams := genericiooptions.IOStreams{In: strings.NewReader("y\n"), Out: io.Discard}
	c := &command{IOStreams: streams, now: time.Now, apply: true, skipCheck: true}
	if err := c.applyPlans(t.Context(), []*migration{{}}); err == nil || !strings.Contains(err.Error(), "add --yes") {
		t.Errorf("got %v", err)
	}
}
