package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// withOutvotedLeader returns a cluster that keeps its leader, although a comparison has proven that its data is wrong. It is the first
// member, which wins all ties.
func withOutvotedLeader(t *testing.T) (p *patient, wrong string, intact []string) {
	p = newCompared(t, 5<<20, 5<<20)
	p.change(manual)
	wrong = p.status().Members[0].Name
	p.tryToMoveLeader(wrong)
	p.processOf(wrong).Corrupt()
	p.awaitVerdict(v1alpha2.ConsistencyDiverged)
	intact, _ = p.votersByData()
	return p, wrong, intact
}

// withDispute returns a cluster in which a new member has copied the damaged leader.
func withDispute(t *testing.T) (p *patient, intact, damaged []string) {
	p = newCompared(t, 5<<20, 5<<20)
	p.tryToMoveLeader(p.members()[0].Name)
	p.runTurns(50)
	p.name = p.follower()
	p.processOf(p.leader()).Corrupt()
	p.deleteUnusedPVCOf(p.name)
	p.expectWithin(2*time.Hour, "the dispute", func() bool { return p.reason() == "DataDisputed" })
	intact, damaged = p.votersByData()
	return p, intact, damaged
}

func (p *patient) awaitVerdict(verdict v1alpha2.ConsistencyVerdict) {
	p.t.Helper()
	p.expectWithin(2*time.Hour, "the verdict "+string(verdict), func() bool { return p.verdict() == verdict })
}

func (p *patient) awaitIntactRecovery() {
	p.t.Helper()
	p.expectWithin(10*time.Minute, "the cluster is recovered", func() bool { return isRecovered(p.world) })
	if !p.isIntact() {
		p.t.Errorf("the cluster was recovered from %+v", p.status().Recovery.Data)
	}
}

func (p *patient) restoreVolumesOf(members ...string) {
	var r v1alpha2.RecoverySpec
	for _, name := range members {
		r.Volumes = append(r.Volumes, identity.PVCName(name))
	}
	p.requestRestore(r)
}

func (p *patient) backupSources() (names []string, inDispute bool) {
	source, _, err := prerequisite.FindSource(p.t.Context(), p.store, p.cluster(), 0)
	p.must(err)
	for _, e := range source.Endpoints {
		names = append(names, e.Member)
	}
	return names, source.InDispute
}

func TestRecoveryPassesOverAnOutvotedMember(t *testing.T) {
	p, wrong, intact := withOutvotedLeader(t)
	p.loseVolumeOf(intact[0])
	p.runTurns(50)
	p.kubelet.stoppedMember = wrong
	p.stopPod(wrong)
	p.expectWithin(10*time.Minute, "a recovery is prepared", func() bool { return isPrepared(p.world) })
	p.expectWithin(time.Minute, "a recovery is offered", p.acceptLoss)
	p.awaitIntactRecovery()
}

func TestRestoreOfThePresentDataPassesOverAnOutvotedMember(t *testing.T) {
	p, wrong, _ := withOutvotedLeader(t)
	restoreInPlace(p.world)
	p.awaitIntactRecovery()
	if record := storage.DataRecordOf(p.claimNamed(identity.PVCName(wrong))); record.Trust != v1alpha2.TrustOutvoted {
		t.Errorf("the PVC that was set aside records %+v", record)
	}
}

func TestBackupsPassOverAnOutvotedMemberWithoutTheStatus(t *testing.T) {
	p, _, intact := withOutvotedLeader(t)
	p.runTurns(20)
	c := p.cluster()
	c.Status.Consistency = nil
	p.must(p.store.Status().Update(t.Context(), c))
	slices.Sort(intact)
	if got, inDispute := p.backupSources(); !slices.Equal(got, intact) || inDispute {
		t.Errorf("snapshots come from %v, want %v", got, intact)
	}
}

func TestOutvotedMemberIsNotReplacedByItsOwnCopy(t *testing.T) {
	p := newCompared(t, 70<<20, 70<<20)
	p.addNode("node-d", "zone-d")
	leader := p.leader()
	p.processOf(leader).Corrupt()
	p.addSpare()
	p.expectWithin(26*time.Hour, "the leader is replaced", func() bool {
		return !slices.Contains(p.stayingVoters(), leader) && len(p.stayingVoters()) == 3 && p.threeServe()
	})
	if !p.isIntact() {
		t.Errorf("the changed value is served again: %s", p.summary())
	}
}

func TestUnclearComparisonClearsNobody(t *testing.T) {
	p, wrong, intact := withOutvotedLeader(t)
	p.loseVolumeOf(intact[0])
	p.awaitVerdict(v1alpha2.ConsistencyUnclear)
	p.tryToMoveLeader(wrong)
	p.change(func(s *clusterSpec) { s.MemberReplacement.Mode = v1alpha2.ReplacementAutomatic })
	p.expectWithin(3*time.Hour, "all voters have the right data", p.isIntact)
}

func TestOnlyAUserEndsADispute(t *testing.T) {
	p, intact, _ := withDispute(t)
	if sources, inDispute := p.backupSources(); len(sources) != 3 || !inDispute {
		t.Errorf("snapshots come from %v; in dispute: %t", sources, inDispute)
	}
	restoreInPlace(p.world)
	p.awaitPhase(v1alpha2.RecoveryFailed)
	if message := p.status().Recovery.Message; !strings.Contains(message, "--from volume/") {
		t.Errorf("the status says: %s", message)
	}
	p.runFor(time.Minute)
	p.restoreVolumesOf(intact...)
	p.awaitIntactRecovery()
}

func TestVolumesOfADisputeKeepTheirMarksThroughARestore(t *testing.T) {
	p, intact, damaged := withDispute(t)
	p.runTurns(20)
	p.restoreVolumesOf(intact...)
	p.awaitIntactRecovery()
	slices.Sort(damaged)
	want := storage.DataRecord{Trust: v1alpha2.TrustDisputed, Group: strings.Join(damaged, ", ")}
	for _, name := range damaged {
		if got := storage.DataRecordOf(p.claimNamed(identity.PVCName(name))); got != want {
			t.Errorf("the PVC of %s records %+v, want %+v", name, got, want)
		}
	}
}

func TestDeletedEtcdMemberDoesNotEndADispute(t *testing.T) {
	p, intact, damaged := withDispute(t)
	p.change(func(s *clusterSpec) { s.Replicas = new(int32(0)) })
	p.within(5*time.Minute, never)
	p.watchdog.disabled = true // the EtcdMember is created again with the same name
	for _, m := range p.members() {
		if m.Name == intact[0] { // its PVC stays
			m.Finalizers = nil
			p.must(p.store.Update(t.Context(), &m))
			p.must(p.store.Delete(t.Context(), &m))
		}
	}
	for range 30 {
		p.runTurns(1)
		if got := storage.DataRecordOf(p.claimNamed(identity.PVCName(damaged[0]))); got.Trust != v1alpha2.TrustDisputed {
			t.Fatalf("the PVC of %s records %q", damaged[0], got.Trust)
		}
	}
}

func TestWrongDataIsRecoveredOnlyByName(t *testing.T) {
	p, wrong, intact := withOutvotedLeader(t)
	for _, name := range intact {
		p.loseVolumeOf(name)
	}
	p.within(10*time.Minute, never)
	loss := p.status().QuorumLoss
	if loss.Data != nil || len(loss.Others) != 1 || loss.Others[0].Trust != v1alpha2.TrustOutvoted {
		t.Fatalf("the status offers %+v, and lists %+v", loss.Data, loss.Others)
	}
	p.restoreVolumesOf(wrong)
	p.expectWithin(10*time.Minute, "the cluster is recovered", func() bool { return isRecovered(p.world) })
	if used := p.status().Recovery.Data; used.Complete || used.Trust != v1alpha2.TrustOutvoted {
		t.Errorf("the status describes the data as %+v", used)
	}
}
