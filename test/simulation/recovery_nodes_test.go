package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// TestRestoreOutlivesTheNodeOfItsSuccessor switches that node off in each phase. A node that may still run a member has to be deleted, and
// the status has to say so. Nothing else may need a person.
func TestRestoreOutlivesTheNodeOfItsSuccessor(t *testing.T) {
	for _, kind := range []storageKind{networkDisks, localDisks} {
		going := runningOn(t, kind)
		restoreInPlace(going)
		for _, phase := range []v1alpha2.RecoveryPhase{v1alpha2.RecoveryStopping, v1alpha2.RecoveryReplacing, v1alpha2.RecoveryForming} {
			going.awaitPhase(phase)
			going.waitFor("an EtcdMember exists", func() bool { return len(going.members()) > 0 })
			t.Run(string(phase)+" on "+string(kind), func(t *testing.T) {
				w := going.fork(t, fault{kind: noFault})
				node := w.podOf(intent.SuccessorName(w.cluster())).Spec.NodeName
				w.powerOff(node)
				w.addNode("spare", "zone-a")
				if !w.servesWithin(15*time.Minute) && !strings.Contains(w.message(), "delete the node") {
					t.Errorf("the cluster does not serve, and says: %s", w.message())
				}
				w.destroyNodes(node)
				if !w.servesWithin(15 * time.Minute) {
					t.Fatalf("the cluster does not serve: %s\n%s", w.message(), w.describe())
				}
				(&history{world: w}).awaitRecovery()
			})
		}
	}
}

func TestRestoreGoesOnWhenTheNodeOfItsFirstMemberIsDeclaredOff(t *testing.T) {
	for _, kind := range []storageKind{networkDisks, localDisks} {
		t.Run(string(kind), func(t *testing.T) {
			w := runningOn(t, kind)
			restoreInPlace(w)
			w.awaitPhase(v1alpha2.RecoveryForming)
			w.waitFor("an EtcdMember exists", func() bool { return len(w.members()) > 0 })
			node := w.podOf(intent.SuccessorName(w.cluster())).Spec.NodeName
			w.powerOff(node)
			w.addNode("spare", "zone-a")
			if w.servesWithin(10*time.Minute) || !strings.Contains(w.message(), "--node-off "+node) {
				t.Fatalf("the cluster says: %s", w.message())
			}
			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery.NodesOff = []string{node} })
			if !w.servesWithin(15 * time.Minute) {
				t.Fatalf("the cluster does not serve: %s\n%s", w.message(), w.describe())
			}
		})
	}
}

// After the point of no return, the successor is lost together with the local disk of its source. Other data needs a new consent.
func TestRestoreThatLosesItsSourceGoesOnWithTheOtherVolumes(t *testing.T) {
	w := runningOn(t, localDisks)
	nodes := map[string]string{}
	for _, m := range w.members() {
		nodes[identity.PVCNameOf(&m)] = w.podOf(m.Name).Spec.NodeName
	}
	restoreInPlace(w)
	w.awaitPhase(v1alpha2.RecoveryReplacing)
	w.deletePod(intent.SuccessorName(w.cluster()))
	w.destroyNodes(nodes[w.cluster().Status.Recovery.Data.Name])
	w.addNode("spare", "zone-a")
	if w.servesWithin(10*time.Minute) || !strings.Contains(w.message(), "--from previous --force") || !observe.AwaitsOtherData(w.cluster()) {
		t.Fatalf("the cluster says: %s", w.message())
	}
	h := &history{world: w}
	names, _ := storage.PreviousData(w.claims())
	h.requestRestore(v1alpha2.RecoverySpec{Volumes: names, Force: true})
	h.awaitRecovery()
}

// servesWithin reports whether the recovery has ended, and members serve, before this time has passed.
func (w *world) servesWithin(limit time.Duration) bool {
	for end := w.clock.Now().Add(limit); w.clock.Now().Before(end); w.clock.Step(time.Minute) {
		if w.runTurns(30); intent.ActiveRecovery(w.cluster()) == nil && w.countServing() > 0 {
			return true
		}
	}
	return false
}
