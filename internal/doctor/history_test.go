package doctor

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestHistoryIsReportedOnlyIfNothingCompactsIt(t *testing.T) {
	old, recent := now.Add(-day), now.Add(-10*time.Minute)
	for name, c := range map[string]struct {
		retention string
		measured  etcd.Measurements
		reported  bool
	}{
		"never compacted":          {"", etcd.Measurements{History: 5000, Started: old}, true},
		"compacted once, long ago": {"", etcd.Measurements{History: 5000, Started: old, Compacted: old.Add(time.Hour)}, true},
		"turned off":               {"0s", etcd.Measurements{History: 5000, Started: old}, true},
		"a long retention":         {"72h", etcd.Measurements{History: 5000, Started: old}, false},
		"a client compacts":        {"", etcd.Measurements{History: 5000, Started: old, Compacted: recent}, false},
		"just started":             {"", etcd.Measurements{History: 5000, Started: recent}, false},
		"few writes":               {"", etcd.Measurements{History: 50, Started: old}, false},
	} {
		s := healthy()
		s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: c.retention}
		s.Measurements["b"] = c.measured
		if got := noCompaction(s); (got != "") != c.reported {
			t.Errorf("%s: the finding is %q", name, got)
		}
	}
}
