package simulation

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func TestMemberOfALostZoneIsReplacedAfterTheGracePeriod(t *testing.T) {
	for name, lose := range map[string]func(*world, ...string){"down": (*world).powerOff, "deleted": (*world).destroyNodes} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := runningOn(t, zonalFirstConsumer)
			lost := w.members()[0].Name
			lose(w, w.nodesInZoneOf(lost)...)
			w.runTurns(50)
			w.clock.Step(4 * time.Minute)
			w.runTurns(100)
			w.verifySameMembers()
			w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
			if !storage.IsSetAside(w.claimOf(lost)) {
				t.Error("the volume in the lost zone is not set aside")
			}
			w.verify()
		})
	}
}

// An autoscaler has removed the nodes of a paused cluster, and needs some minutes for new ones.
func TestZonesThatGetNewNodesInTimeLoseNoMember(t *testing.T) {
	w := runningOn(t, zonalFirstConsumer)
	w.scale(0)
	w.waitFor("the cluster is paused", func() bool { return w.countPods() == 0 })
	w.destroyNodes("node-b", "node-b-2", "node-c", "node-c-2")
	w.clock.Step(time.Hour)
	w.scale(3)
	w.runTurns(100)
	w.clock.Step(4 * time.Minute)
	w.runTurns(100)
	if loss := w.cluster().Status.QuorumLoss; loss != nil && loss.Permanent {
		t.Fatalf("the loss of quorum counts as permanent: %+v", loss)
	}
	w.addNode("new-b", "zone-b")
	w.addNode("new-c", "zone-c")
	w.waitFor("the cluster has resumed", w.ready)
	w.verifySameMembers()
}

// Each case loses the zone of a member, and returns the nodes for spec.recovery.nodesOff.
func TestClusterRecoversWithoutForceFromTheLossOfTwoZones(t *testing.T) {
	for name, lose := range map[string]func(w *world, node string, zone []string) []string{
		"all nodes are named":            func(_ *world, _ string, zone []string) []string { return zone },
		"the members' nodes are named":   func(_ *world, node string, _ []string) []string { return []string{node} },
		"all nodes are deleted":          func(w *world, _ string, zone []string) []string { w.destroyNodes(zone...); return nil },
		"the members' nodes are deleted": func(w *world, node string, _ []string) []string { w.destroyNodes(node); return nil },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := runningOn(t, zonalFirstConsumer)
			var off []string
			for _, m := range w.members()[:2] {
				zone := w.nodesInZoneOf(m.Name)
				w.powerOff(zone...)
				off = append(off, lose(w, w.podOf(m.Name).Spec.NodeName, zone)...)
			}
			w.runTurns(50)
			w.clock.Step(10 * time.Minute)
			w.runTurns(100)
			loss := w.cluster().Status.QuorumLoss
			if deleted := off == nil; loss == nil || loss.Permanent != deleted {
				t.Fatalf("got the loss %+v, want it permanent: %t", loss, deleted)
			}
			w.change(func(s *v1alpha2.EtcdClusterSpec) {
				s.Recovery = &v1alpha2.RecoverySpec{Token: loss.Token, NodesOff: off}
			})
			w.waitFor("the cluster is recovered", func() bool { return isRecovered(w) })
			w.verify()
		})
	}
}
