package etcd

import (
	"strings"
	"testing"
)

func TestMVCCShowsSnapshotsForClientsAndMembers(t *testing.T) {
	const begun = "# TYPE grpc_server_started_total counter\ngrpc_server_started_total{grpc_method=\"Snapshot\"} 1\n"
	const ended = "# TYPE grpc_server_handled_total counter\ngrpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Snapshot\"} 1\n"
	const toPeer = "# TYPE etcd_network_snapshot_send_inflights_total gauge\netcd_network_snapshot_send_inflights_total{To=\"a\"} 1\n"
	for page, want := range map[string]bool{"": false, begun: true, begun + ended: false, toPeer: true} {
		if got, err := parseMVCC(strings.NewReader(page + leaderMetric + " 1\n")); err != nil || got.SendsSnapshot != want {
			t.Errorf("%q: got %+v, %v", page, got, err)
		}
	}
}
