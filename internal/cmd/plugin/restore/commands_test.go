package restore

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestTheHelpOfRestoreNamesEverySource(t *testing.T) {
	help := restoreCommand(cli.NewSession(cli.Environment{})).Flag("from").Usage
	sources := []string{previousData, presentData}
	for _, store := range task.Stores {
		sources = append(sources, store.Scheme+"://")
	}
	for _, source := range sources {
		if !strings.Contains(help, source) {
			t.Errorf("%s is missing in %q", source, help)
		}
	}
}
