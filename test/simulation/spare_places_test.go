package simulation

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func (x *mixed) hasVoterInEachZone() bool {
	return x.ready() && slices.Equal(x.voterZones(), []string{"zone-a", "zone-b", "zone-c"})
}

// withSpareIn returns three voters in three zones, and a spare on a further node.
func withSpareIn(t *testing.T, zone string, kind storageKind) *mixed {
	t.Helper()
	x := newSequence(t, kind)
	x.startThree()
	x.addNode("node-d", zone)
	x.addSpare()
	return x
}

func TestSpareDoesNotOustTheVoterWithTheOnlyDiskOfAZone(t *testing.T) {
	x := withSpareIn(t, "zone-a", localDisks)
	x.powerOff("node-c")
	x.runFor(45 * time.Second)
	x.powerOn("node-c")
	x.expectWithin(time.Minute, "each zone has a voter", x.hasVoterInEachZone)
}

func TestVotersSpreadAgainAfterTheSpareHasCrowdedAZone(t *testing.T) {
	x := withSpareIn(t, "zone-a", zonalFirstConsumer)
	spare := x.cluster().Status.Spare.Name
	node := x.podOf(x.voterIn("zone-c")).Spec.NodeName
	x.powerOff(node)
	x.expectWithin(time.Minute, "the spare votes", func() bool { return slices.Contains(x.stayingVoters(), spare) })
	x.powerOn(node)
	x.expectWithin(10*time.Minute, "each zone has a voter", x.hasVoterInEachZone)
}

func TestRequestedReplacementBesideASpareCrowdsNoZone(t *testing.T) {
	x := withSpareIn(t, "zone-a", zonalFirstConsumer)
	old := x.voterIn("zone-c")
	members := x.members()
	x.requestReplacement(&members[slices.IndexFunc(members, func(m v1alpha2.EtcdMember) bool { return m.Name == old })])
	x.waitFor("it leaves", func() bool { return !slices.Contains(x.stayingVoters(), old) })
	if zones := x.voterZones(); !slices.Contains(zones, "zone-c") {
		t.Errorf("the voters are in %v", zones)
	}
}

func TestSpareOutlastsADrainAndVotesOnceTheNodeIsDeleted(t *testing.T) {
	x := withSpareIn(t, "zone-d", localDisks)
	drained := x.follower()
	node := x.podOf(drained).Spec.NodeName
	x.cordon(node, true)
	x.stopPod(drained)
	x.runTurns(30)
	x.jump(10 * time.Minute)
	x.runTurns(30)
	if x.cluster().Status.Spare == nil {
		t.Errorf("the spare is gone: %s", x.summary())
	}
	x.destroyNodes(node)
	x.expectWithin(time.Minute, "three voters serve", x.threeServe)
}

func TestSpareWithoutAZoneLeavesThatOfARestartingVoterFree(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(apartBy(corev1.LabelTopologyZone))
	spare := x.askForSpare()
	x.runTurns(40)
	x.stopPod(x.follower())
	x.expectWithin(time.Minute, "the voter is back", x.threeServe)
	if now := x.cluster().Status.Spare; now == nil || now.Name != spare {
		t.Errorf("the spare had to make room: %s", x.summary())
	}
}

// The zone of a drained voter has one other node, and the spare is there.
func TestSpareSoonGivesItsNodeToADrainedVoter(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(apartBy(corev1.LabelHostname))
	x.addSpare()
	drained := x.voterIn(x.zoneOf(x.cluster().Status.Spare.Name))
	x.cordon(x.podOf(drained).Spec.NodeName, true)
	x.stopPod(drained)
	x.expectWithin(time.Minute, "the voter is back", x.threeServe)
}

func TestClusterIsNotSlowedDownWhileItsSpareIsAboutToVote(t *testing.T) {
	x := withSpareIn(t, "zone-d", localDisks)
	x.powerOffNodeOf(x.follower())
	x.runFor(3 * time.Second)
	x.syncCache()
	result, err := x.clusterReconciler.Reconcile(t.Context(), reconcile.Request{NamespacedName: demo})
	if err != nil || result.Priority == nil || *result.Priority < 0 {
		t.Errorf("the next pass has no priority of its own: %+v, %v", result, err)
	}
}

// Karpenter ignores a Pod whose required affinity names nodes.
func TestSpareOnKarpenterWaitsForANewNodeWithoutNamingTheOthers(t *testing.T) {
	x := newSequence(t, networkDisks)
	x.useKarpenter()
	x.startThree()
	spare := x.askForSpare()
	x.runTurns(40)
	if spec := x.podOf(spare).Spec; spec.NodeName != "" || spec.Affinity.NodeAffinity != nil {
		t.Fatalf("the spare is on %q, with %v", spec.NodeName, spec.Affinity.NodeAffinity)
	}
	x.stopPod(x.follower())
	x.expectWithin(time.Minute, "the voter is back", x.threeServe)
	x.addNode("node-d", "zone-d")
	x.waitFor("the spare is ready on the new node", func() bool {
		return x.hasReadySpare() && x.zoneOf(x.cluster().Status.Spare.Name) == "zone-d"
	})
}

func (x *mixed) useKarpenter() {
	for _, node := range x.nodes() {
		node.Labels["karpenter.sh/nodepool"] = "default"
		x.must(x.store.Update(x.t.Context(), &node))
	}
}
