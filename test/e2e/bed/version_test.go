package bed

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

func TestTestbedHasTheVersionThatClustersGetByDefault(t *testing.T) {
	minor := etcdversion.Minors[len(etcdversion.Minors)-1].Of
	file := fmt.Sprintf("../../testbed/modules/etcd%d%d/go.mod", minor.Major, minor.Minor)
	module, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(module), "go.etcd.io/etcd/server/v3 v"+etcdversion.Newest()+" ") {
		t.Errorf("a cluster without spec.version gets etcd %s, but %s has another version", etcdversion.Newest(), file)
	}
}
