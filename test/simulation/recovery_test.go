package simulation

import (
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// loseMajority deletes all volumes except one that has every acknowledged write.
func loseMajority(w *world) {
	kept := ""
	for _, p := range w.kubelet.processes {
		keys := p.Keys()
		if !slices.ContainsFunc(w.writer.acked, func(key string) bool { return !slices.Contains(keys, key) }) {
			kept = w.podByUID(p.pod).Name
		}
	}
	for _, m := range w.members() {
		if m.Name != kept {
			w.loseVolumeOf(m.Name)
		}
	}
}

// loseQuorumForGood loses the majority, and requests the recovery at once.
func loseQuorumForGood(w *world) {
	loseMajority(w)
	w.waitFor("the loss of quorum is permanent", func() bool {
		loss := w.cluster().Status.QuorumLoss
		return loss != nil && loss.Permanent && loss.Data != nil
	})
	token := w.cluster().Status.QuorumLoss.Token
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &v1alpha2.RecoverySpec{Token: token} })
}

// restoreInPlace requests a restore from the volumes of all members. The operator forms the cluster again from the newest data on them.
func restoreInPlace(w *world) {
	request := &v1alpha2.RecoverySpec{Token: intent.RecoveryToken(intent.RestoreToken, w.cluster().UID, w.clock.Now().Unix())}
	for _, m := range w.members() {
		request.Volumes = append(request.Volumes, identity.PVCNameOf(&m))
	}
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = request })
}

func isRecovered(w *world) bool {
	r := w.cluster().Status.Recovery
	return r != nil && r.Phase == v1alpha2.RecoveryComplete && w.ready()
}

// A user has deleted the PVC of the only member, so its data exists only as long as the Pod runs. A restore from that claim must be
// refused, because it would stop the Pod.
func TestRestoreFromAPVCThatIsBeingDeletedIsRefused(t *testing.T) {
	w := newWorld(t, 1)
	running(1, "")(w)
	w.runTurns(20)
	w.deleteUsedPVCOf(w.members()[0].Name)
	restoreInPlace(w)
	w.waitFor("the operator refuses the restore", func() bool {
		r := w.cluster().Status.Recovery
		return r != nil && r.Phase == v1alpha2.RecoveryFailed
	})
	w.waitFor("the member is replaced", func() bool { return isOnlyMemberReplaced(w) })
	w.verify()
}

// The first member after a recovery loses its disk before another one has joined. The volume from which it started still exists.
func TestASecondLossDuringARecoveryIsRecoveredFromTheOldVolumes(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	loseQuorumForGood(w)
	before := slices.Clone(w.writer.acked)
	w.waitFor("the cluster serves again", func() bool {
		r := w.cluster().Status.Recovery
		return r != nil && r.Phase == v1alpha2.RecoveryGrowing
	})
	for _, m := range w.members() {
		w.loseVolumeOf(m.Name)
	}
	w.waitFor("the old volume is read", func() bool {
		loss := w.cluster().Status.QuorumLoss
		return loss != nil && loss.Permanent && loss.Data != nil
	})
	token := w.cluster().Status.QuorumLoss.Token
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &v1alpha2.RecoverySpec{Token: token} })
	w.writer.acked = before // the writes since then were only on the lost disk
	w.waitFor("the cluster is recovered again", func() bool { return isRecovered(w) })
	w.verify()
}

// The status of a restored cluster is lost, and its spec still asks for that restore. The operator must not restore a second time.
func TestARestoreIsNotRepeatedWithoutTheStatus(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	restoreInPlace(w)
	w.waitFor("the cluster is restored", func() bool { return isRecovered(w) })
	w.runTurns(50)
	w.recordIdentities()
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	w.runTurns(200)
	w.waitFor("the cluster is ready", w.ready)
	w.verifySameMembers()
}

// The status is lost together with the quorum. A new request still recovers the cluster.
func TestANewRestoreIsPossibleWithoutTheStatus(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	loseQuorumForGood(w)
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	w.watchdog.clusterID = ""
	w.runTurns(50)
	restoreInPlace(w)
	w.waitFor("the cluster is recovered", func() bool { return isRecovered(w) })
	w.verify()
}

// While a restored cluster is forming, another restore names the volumes of all its members so far. It waits for that cluster.
func TestARestoreBeginsWhileAnotherOneIsForming(t *testing.T) {
	for _, phase := range []v1alpha2.RecoveryPhase{v1alpha2.RecoveryForming, v1alpha2.RecoveryGrowing} {
		w := newWorld(t, 1)
		runningRecorded(w)
		restoreInPlace(w)
		w.waitFor(string(phase), func() bool {
			r := w.cluster().Status.Recovery
			return r != nil && r.Phase == phase
		})
		request := &v1alpha2.RecoverySpec{Token: intent.RecoveryToken(intent.RestoreToken, w.cluster().UID, w.clock.Now().Unix()+100)}
		for _, c := range w.claims() {
			request.Volumes = append(request.Volumes, c.Name)
		}
		w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = request })
		w.waitFor("the first restore has formed a cluster", func() bool { return w.cluster().Status.ClusterID != "" })
		previous := w.cluster().Status.ClusterID
		w.waitFor("the second restore is complete", func() bool {
			return isRecovered(w) && w.cluster().Status.Recovery.Request.Token == request.Token
		})
		if got := w.cluster().Status.Recovery.PreviousClusterID; got != previous {
			t.Errorf("%s: the previous cluster is %q, want %s", phase, got, previous)
		}
		w.verify()
	}
}
