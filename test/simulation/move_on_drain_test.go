package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// drainLocalDisk cordons the node of the leader, and evicts its Pod as soon as the PDB allows that. It reports whether it did.
func drainLocalDisk(w *world) (wasEvicted bool) {
	w.t.Helper()
	pod := w.podOf(w.status().Leader)
	w.cordon(pod.Spec.NodeName, true)
	w.waitFor("the node is empty", func() bool {
		if w.countServing() < 3 {
			w.t.Fatalf("a member is down before any eviction: %s", w.describe())
		}
		wasEvicted = slices.Contains(w.stayingVoters(), pod.Name) && w.budgetAllows(pod)
		return wasEvicted || w.podByUID(pod.UID).Name == ""
	})
	return wasEvicted
}

func TestDrainWaitsForAMoveOnlyIfThatCanSucceed(t *testing.T) {
	for name, tc := range map[string]struct {
		prepare func(*world)
		evicts  bool
	}{
		"an empty node":          {func(w *world) { w.addNode("node-d", "zone-a") }, false},
		"each node has a member": {func(*world) {}, true},
		"no disk on the empty node": {func(w *world) {
			w.addNode("node-d", "zone-a")
			w.withhold(identity.PVCName(identity.MemberName(demo.Name, w.cluster().UID, w.status().LastOrdinal+1)))
		}, true},
		"moves are forbidden": {func(w *world) {
			w.addNode("node-d", "zone-a")
			w.change(func(s *clusterSpec) { s.MemberReplacement.Mode = v1alpha2.ReplacementManual })
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			w.useStorage(localDisks)
			w.createAndSettle(3, "")
			w.change(func(s *clusterSpec) { s.MemberReplacement.MoveOnDrain = true })
			tc.prepare(w)
			w.runFor(time.Minute)
			if evicted := drainLocalDisk(w); evicted != tc.evicts {
				t.Errorf("evicted: %t: %s", evicted, w.describe())
			}
			w.waitFor("the cluster is ready", w.ready)
			w.verify()
		})
	}
}

func TestRolloutNeedsNoEvictionWithMoveOnDrain(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.6.16")(w)
	w.change(func(s *clusterSpec) { s.MemberReplacement.MoveOnDrain = true })
	w.setVersion("3.6.18")
	w.waitFor("the upgrade is finished", func() bool { return isSettledAt("3.6.18")(w) })
	w.verifySameMembers()
}

// The new member takes the only empty node, so the member on the second cordoned node cannot move. Its eviction has to wait anyway:
// the PDB cannot tell it from the member that moves.
func TestSecondDrainAllowsNoEvictionInTheMiddleOfAMove(t *testing.T) {
	w := newWorld(t, 1)
	w.useStorage(localDisks)
	w.createAndSettle(3, "")
	w.change(func(s *clusterSpec) { s.MemberReplacement.MoveOnDrain = true })
	w.addNode("node-d", "zone-a")
	w.runFor(time.Minute)
	voters := w.stayingVoters()
	first, second := w.podOf(voters[0]), w.podOf(voters[1])
	w.cordon(first.Spec.NodeName, true)
	w.cordon(second.Spec.NodeName, true)
	w.waitFor("a member has moved", func() bool {
		now := w.stayingVoters()
		hasMoved := !slices.Contains(now, first.Name) || !slices.Contains(now, second.Name)
		if !hasMoved && w.budgetAllows(first) {
			t.Fatalf("the PDB allows an eviction: %s", w.describe())
		}
		return hasMoved
	})
	w.waitFor("the other member may be evicted", func() bool { return w.ready() && w.budgetAllows(second) })
	w.verify()
}
