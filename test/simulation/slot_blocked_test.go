package simulation

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
)

func TestReplacementWithoutRoomGivesUpItsPlace(t *testing.T) {
	x := newSequence(t, localDisks)
	x.startThree()
	x.destroyNodes("node-c")
	hasPlace := func() bool {
		work, err := cluster.RunningReplacements(t.Context(), x.store, v1alpha2.DefaultShard)
		x.must(err)
		return len(work) > 0
	}
	if _, ok := x.within(20*time.Minute, hasPlace); !ok {
		t.Fatalf("no replacement begins: %s", x.summary())
	}
	if _, ok := x.within(2*time.Minute, func() bool { return !hasPlace() }); !ok {
		t.Errorf("the cluster keeps its place: %s", x.summary())
	}
}
