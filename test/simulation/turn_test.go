package simulation

import (
	"context"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
	"github.com/cozystack/etcd-operator/internal/controller/turn"
	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

func TestReplacementWaitsForItsTurnAndThenHoldsAPlace(t *testing.T) {
	w := runningOn(t, zonalFirstConsumer)
	running := func() turn.Work {
		work, err := cluster.RunningReplacements(t.Context(), w.store, v1alpha2.DefaultShard)
		w.must(err)
		return work
	}
	others := turn.Work{{Name: "other"}: w.clock.Now()}
	w.clusterReconciler.(*cluster.Reconciler).Replacements = &turn.Line{
		Places: 1, MaxTurn: 24 * time.Hour, Now: w.clock.Now, Running: func(context.Context) (turn.Work, error) { return others, nil },
	}
	w.destroyNodes(w.nodesInZoneOf(w.members()[0].Name)...)
	w.runTurns(50)
	w.clock.Step(10 * time.Minute)
	w.waitFor("the cluster says that it waits", func() bool {
		return meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady).Reason == pass.AwaitingTurn
	})
	w.runTurns(50)
	w.verifySameMembers()

	others = nil
	w.waitFor("the cluster has a place", func() bool { return len(running()) == 1 })
	w.waitFor("the place is free again", func() bool { return len(running()) == 0 })
	if !isOneReplaced(w) {
		t.Error("the place is free before the member is replaced")
	}
	w.verify()
}
