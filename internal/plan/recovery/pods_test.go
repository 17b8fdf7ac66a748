package recovery

import (
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestOnlyPassingSetbacksAreRetried(t *testing.T) {
	for _, c := range []struct {
		ContainerFailure
		beside string
		state  model.SuccessorState
		lacks  model.Shortage
	}{
		{ContainerFailure{Reason: "StoreUnreachable", Restarts: 3}, "", model.SuccessorFetching, model.LacksNothing},
		{ContainerFailure{Reason: "StoreUnreachable", Restarts: 4}, "", model.SuccessorFailed, model.LacksNothing},
		{ContainerFailure{Reason: "SnapshotDamaged"}, "data-a", model.SuccessorFailed, model.LacksNothing},
		{ContainerFailure{Reason: "NoRoom"}, "", model.SuccessorFailed, model.LacksNothing},
		{ContainerFailure{Reason: "NoRoom"}, "data-a", model.SuccessorFetching, model.LacksSpace},
	} {
		got := SuccessorAfter(model.Successor{State: model.SuccessorFetching, SharedVolume: c.beside}, c.ContainerFailure)
		if got.State != c.state || got.Lacks != c.lacks {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestAPodOfARecoveryStaysWhileItCanDoItsWork(t *testing.T) {
	for pod, want := range map[Pod]bool{
		{}:                               true,
		{HasWork: true, Age: time.Hour}:  false,
		{HasWork: true, Displaced: true}: true,
		{HasWork: true, Broken: true}:    false,
		{HasWork: true, Broken: true, Age: time.Minute}:    true,
		{HasWork: true, IsCleanup: true, Age: time.Minute}: false,
		{HasWork: true, IsCleanup: true, Age: time.Hour}:   true,
		{Deleting: true}: false,
		{Deleting: true, HasWork: true, EndOverdueFor: time.Minute}: true,
	} {
		if pod.IsLeftover() != want {
			t.Errorf("%+v is a leftover: got %t", pod, !want)
		}
	}
}

func TestHeirsSpreadOutAndSpareTheVolumeOfTheLeader(t *testing.T) {
	got := RankReusableVolumes([]ReusableVolume{
		{Volume: "e", FailedBefore: true, SetAsideAt: time.Unix(1, 0)}, {Volume: "d", FailedBefore: true, OfLeader: true},
		{Volume: "c2", OnMemberNode: true}, {Volume: "c1", InMemberZone: true}, {Volume: "b", OfLeader: true}, {Volume: "a"},
	})
	if !slices.Equal(got, []string{"a", "b", "c1", "c2", "d", "e"}) {
		t.Errorf("got %v", got)
	}
}
