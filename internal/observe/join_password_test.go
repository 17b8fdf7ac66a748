package observe

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestRejectedJoinNamesTheLineBreakInThePassword(t *testing.T) {
	jo := &JoinObserver{cluster: &v1alpha2.EtcdCluster{}, passwords: []string{"swordfish\n"}}
	probe := &endpointProbe{}
	probe.Client, probe.Err = struct{ etcd.Client }{}, etcd.ErrAuthFailed
	if got := jo.problemAt(probe).Message; !strings.HasSuffix(got, "ends with a line break") {
		t.Error(got)
	}
}
