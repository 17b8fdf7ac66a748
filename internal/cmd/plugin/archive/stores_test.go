package archive

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/snapshot/task/tasktest"
)

func TestEveryStoreAcceptsLocalCredentials(t *testing.T) {
	keyFile := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(keyFile, []byte("key"), 0o600); err != nil {
		t.Fatal(err)
	}
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		if s.At.PVC != nil {
			return
		}
		o := opener{Session: &cli.Session{Environment: cli.Environment{}}, at: s.At}
		help := archiveCommand(o.Session).Long
		o.Getenv = func(name string) string {
			if strings.Contains(o.variables(), name) && strings.Contains(help, name) {
				return keyFile
			}
			return ""
		}
		credentials, err := o.credentialsFromEnv()
		if err != nil {
			t.Fatalf("the variables in the help and in opener.variables are not enough for %s: %v", s.Field, err)
		}
		for _, alternatives := range task.StoreOf(s.At).RequiredKeys {
			if key := (task.Need{AnyOf: alternatives}).MissingKey(credentials); key != "" {
				t.Errorf("%s is not read from the environment, or the help or opener.variables omits its variable", key)
			}
		}
	})
}

func TestEveryStoreNeedsNoSecretWithLocalCredentials(t *testing.T) {
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		var location backup.LocationFlags
		cmd := &cobra.Command{}
		location.AddFlags(cmd)
		if err := cmd.Flags().Set("endpoint", s.Endpoint); err != nil {
			t.Fatal(err)
		}
		if _, err := location.Parse(task.URI(s.At), placeholderCredentials()); err != nil {
			t.Errorf("placeholderCredentials or LocationFlags.Parse omits %s: %v", s.Field, err)
		}
	})
}
