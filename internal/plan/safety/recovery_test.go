package safety

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// A quorum has stored each acknowledged write. So the remaining logs have all such writes if every possible quorum includes one of them.
func TestDataIsCompleteIfTheLogsOverlapWithEveryQuorum(t *testing.T) {
	for _, tc := range []struct {
		voters, logs int
		want         bool
	}{{1, 1, true}, {2, 1, true}, {3, 1, false}, {3, 2, true}, {4, 1, false}, {4, 2, true}, {5, 2, false}, {5, 3, true}, {0, 0, false}} {
		if got := IsDataComplete(tc.voters, tc.logs); got != tc.want {
			t.Errorf("%d logs of %d voters: got %v", tc.logs, tc.voters, got)
		}
	}
}

// After a recovery, the log of the new cluster begins again with low terms.
func TestLogsOfDifferentClustersAreComparedByRevision(t *testing.T) {
	before := model.DataSource{Name: "before", State: model.Read, ClusterID: "a", Term: 9, Index: 5000, Revision: 4000}
	after := model.DataSource{Name: "after", State: model.Read, ClusterID: "b", Term: 2, Index: 20, Revision: 1_000_004_010}
	for _, sources := range [][]model.DataSource{{before, after}, {after, before}} {
		if newest, _ := NewestData((model.Recovery{Sources: sources})); newest.Name != "after" {
			t.Errorf("the newest data is that from %s the recovery", newest.Name)
		}
	}
}
