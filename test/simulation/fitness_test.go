package simulation

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// patient is a cluster of three, with the member that falls ill.
type patient struct {
	*mixed
	name, node string
	pods       map[types.UID]bool // all that the members of the beginning have had
	first      []string           // these members
}

func newPatient(t *testing.T, with ...func(*clusterSpec)) *patient {
	t.Helper()
	return newPatientOn(t, networkDisks, with...)
}

func newPatientOn(t *testing.T, kind storageKind, with ...func(*clusterSpec)) *patient {
	t.Helper()
	t.Parallel()
	p := &patient{mixed: newSequence(t, kind), pods: map[types.UID]bool{}}
	p.waitsForRequeue = true
	p.startThree(with...)
	p.runTurns(50)
	p.name, p.first = p.follower(), p.stayingVoters()
	p.node = p.podOf(p.name).Spec.NodeName
	p.eachTurn = func() {
		for _, name := range p.first {
			if pod := p.findPod(name); pod != nil {
				p.pods[pod.UID] = true
			}
		}
	}
	p.eachTurn()
	return p
}

func inMemory(s *clusterSpec) { s.Storage.Medium = v1alpha2.StorageMediumMemory }
func manual(s *clusterSpec)   { s.MemberReplacement.Mode = v1alpha2.ReplacementManual }

// requireRemedies compares the numbers of restarts and of replacements for NotServing, and verifies the data.
func (p *patient) requireRemedies(restarts, replacements int) {
	p.t.Helper()
	records := slices.DeleteFunc(p.cluster().Status.Replacements, func(r v1alpha2.ReplacementRecord) bool {
		return r.Reason != v1alpha2.FailureNotServing
	})
	if got := p.restarts(); got != restarts || len(records) != replacements {
		p.t.Fatalf("got %d restarts and the replacements %+v, want %d and %d: %s",
			got, p.status().Replacements, restarts, replacements, p.summary())
	}
	p.verify()
}

func (p *patient) restarts() int {
	_, containers := p.countRestarts()
	return len(p.pods) - len(p.first) + containers
}

func (p *patient) isHealed() bool { return p.threeServe() && p.ready() && len(p.stayingVoters()) == 3 }

func (p *patient) awaitSuccessor(limit time.Duration) (node string) {
	p.t.Helper()
	p.expectWithin(limit, "the member is replaced", func() bool { return p.isHealed() && !slices.Contains(p.stayingVoters(), p.name) })
	successor := slices.DeleteFunc(p.stayingVoters(), func(m string) bool { return slices.Contains(p.first, m) })[0]
	return p.podOf(successor).Spec.NodeName
}

func (p *patient) expectMeasured(what string, done func() bool) {
	p.t.Helper()
	if !p.whileMeasured(done) {
		p.t.Fatalf("%s: not after three routine rounds: %s", what, p.summary())
	}
}

func (p *patient) isLeftOut() bool { return slices.Equal(p.leftOutVoters(), []string{p.name}) }

// awaitRelief waits until the slow member has left the Service, and has restarted.
func (p *patient) awaitRelief() {
	p.t.Helper()
	p.expectMeasured("the member leaves the Service", p.isLeftOut)
	p.waitFor("it has restarted", func() bool { return p.restarts() > 0 && p.isHealed() && p.isLeftOut() })
}

func TestOneRestartHealsAStuckProcess(t *testing.T) {
	for _, a := range stuckAilments {
		t.Run(a.name, func(t *testing.T) {
			p := newPatient(t)
			p.afflict(p.name, a, ofProcess)
			p.runFor(45 * time.Second)
			p.requireRemedies(1, 0)
			p.waitFor("all serve", p.isHealed)
			p.within(10*time.Minute, never)
			p.requireRemedies(1, 0)
		})
	}
}

func TestMemberThatStaysStuckIsReplacedOnAnotherNode(t *testing.T) {
	p := newPatient(t)
	p.afflict(p.name, hangingDisk, ofNode)
	p.runFor(4 * time.Minute)
	p.requireRemedies(1, 0)
	if p.awaitSuccessor(repairBound) == p.node {
		t.Errorf("the successor runs on %s too", p.node)
	}
	p.requireRemedies(1, 1)
}

func TestStuckMemberIsReplacedIfItsNextPodNeverGetsItsVolume(t *testing.T) {
	p := newPatient(t)
	p.withhold(p.claimNameOf(p.name))
	p.afflict(p.name, hangingDisk, ofProcess)
	p.runFor(5 * time.Minute)
	p.requireRemedies(1, 0)
	p.runFor(time.Minute)
	p.requireRemedies(1, 1)
	p.awaitSuccessor(repairBound)
	p.verify()
}

func TestSpareReplacesAStuckMemberAMinuteAfterItsRestart(t *testing.T) {
	p := newPatient(t)
	p.addNode("node-d", "zone-a")
	p.addNode("node-e", "zone-b")
	p.addSpare()
	spare := p.status().Spare.Name
	p.afflict(p.name, cutFromPeers, ofNode)
	p.runFor(130 * time.Second)
	if !slices.Contains(p.stayingVoters(), spare) {
		t.Fatalf("the spare does not vote: %s", p.summary())
	}
	p.cure(false) // a spare does not avoid the node
	p.waitFor("another spare is ready", p.hasReadySpare)
	p.requireRemedies(1, 1)
}

func TestStuckMemberInMemoryIsReplacedWithoutARestart(t *testing.T) {
	p := newPatient(t, inMemory)
	p.afflict(p.name, cutFromPeers, ofNode)
	p.runFor(100 * time.Second)
	p.requireRemedies(0, 1)
	if p.awaitSuccessor(repairBound) == p.node {
		t.Errorf("the successor runs on %s too", p.node)
	}
	p.requireRemedies(0, 1)
}

func TestStuckMemberGetsASuccessorAlthoughNoOtherNodeHasRoom(t *testing.T) {
	p := newPatient(t)
	p.kubelet.room = 1
	p.afflict(p.name, hangingDisk, ofNode)
	p.expectWithin(repairBound, "the member is removed", func() bool { return p.findPod(p.name) == nil && len(p.status().Replacements) > 0 })
	p.cure(false) // only its volume was at fault
	if node := p.awaitSuccessor(repairBound); node != p.node {
		t.Errorf("the successor runs on %s, which has no room", node)
	}
	p.requireRemedies(1, 1)
}

func TestOnlyOneStuckMemberIsReplacedInAnHour(t *testing.T) {
	p := newPatient(t)
	for _, node := range []string{"node-d", "node-e"} {
		p.addNode(node, p.zoneOf(p.name))
	}
	p.afflict(p.name, cutFromPeers, ofNode)
	p.awaitSuccessor(repairBound)
	p.name = slices.DeleteFunc(p.stayingVoters(), func(m string) bool { return !slices.Contains(p.first, m) })[0]
	p.afflict(p.name, cutFromPeers, ofNode)
	p.within(30*time.Minute, never)
	p.requireRemedies(2, 1)
	p.awaitSuccessor(time.Hour)
	p.verify()
}

func TestSlowLeaderLosesTheLeadAndItsClientsUntilItRecovers(t *testing.T) {
	p := newPatient(t)
	p.afflict(p.name, slowLeader, ofNode)
	p.expectMeasured("another member leads", func() bool { return p.leader() != p.name })
	leader := p.leader()
	p.awaitRelief()
	p.within(20*time.Minute, never)
	if !p.isLeftOut() || p.leader() != leader {
		t.Fatalf("the Service leaves out %v, and %s leads after %s", p.leftOutVoters(), p.leader(), leader)
	}
	p.cure(false)
	p.expectWithin(5*time.Minute, "it takes clients again, and is not reported", func() bool {
		return len(p.leftOutVoters()) == 0 && p.conditionOf(v1alpha2.ConditionMembersSlow) == nil
	})
	p.requireRemedies(1, 0)
}

func TestSlowMemberTakesClientsAgainWhenOthersFail(t *testing.T) {
	for name, failing := range map[string]int{"one": 1, "both": 2} {
		t.Run(name, func(t *testing.T) {
			p := newPatient(t)
			p.afflict(p.name, slowFollower, ofNode)
			p.awaitRelief()
			for _, other := range slices.DeleteFunc(p.stayingVoters(), func(m string) bool { return m == p.name })[:failing] {
				p.powerOffNodeOf(other)
			}
			if p.runFor(45 * time.Second); p.isLeftOut() {
				t.Errorf("%s is still out of the Service: %s", p.name, p.summary())
			}
		})
	}
}

func TestOperatorOnlyReportsIfNoMemberIsToBlameOrTheModeIsManual(t *testing.T) {
	for name, tc := range map[string]struct {
		ailment
		hitsAll bool
		with    []func(*clusterSpec)
	}{
		"all are slow":         {slowFollower, true, nil},
		"all are cut":          {cutFromPeers, true, nil},
		"Manual, slow leader":  {slowLeader, false, []func(*clusterSpec){manual}},
		"Manual, stuck member": {cutFromPeers, false, []func(*clusterSpec){manual}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPatient(t, tc.with...)
			for _, m := range p.first {
				if tc.hitsAll || m == p.name {
					p.afflict(m, tc.ailment, ofProcess)
				}
			}
			leader := p.leader()
			p.jump(routineRound)
			p.runFor(2 * time.Minute)
			p.within(10*time.Minute, never)
			isReported := p.conditionOf(v1alpha2.ConditionMembersSlow) != nil || !tc.isSlow() && !p.ready()
			if !isReported || p.leader() != leader || len(p.leftOutVoters()) > 0 {
				t.Errorf("%s leads after %s, and the Service leaves out %v: %s", p.leader(), leader, p.leftOutVoters(), p.summary())
			}
			p.cure(false)
			p.waitFor("all serve", p.isHealed)
			p.requireRemedies(0, 0)
		})
	}
}

// restartOperatorOften lets each operator live just long enough for a verdict.
func (p *patient) restartOperatorOften(every time.Duration) {
	countPods, started := p.eachTurn, p.clock.Now()
	p.eachTurn = func() {
		if countPods(); p.clock.Since(started) > every {
			p.startOperator()
			started = p.clock.Now()
		}
	}
}

func TestNewOperatorGoesOnWithARemedyAndRepeatsNone(t *testing.T) {
	t.Run("stuck", func(t *testing.T) {
		p := newPatient(t, func(s *clusterSpec) { s.MemberReplacement.NodeLossGracePeriodSeconds = new(int32(120)) })
		p.afflict(p.name, cutFromPeers, ofNode)
		p.restartOperatorOften(50 * time.Second)
		p.runFor(200 * time.Second)
		p.requireRemedies(1, 1)
		p.awaitSuccessor(repairBound)
	})
	t.Run("slow", func(t *testing.T) {
		p := newPatient(t)
		p.afflict(p.name, slowFollower, ofNode)
		p.awaitRelief()
		p.restartOperatorOften(100 * time.Second)
		for began := p.clock.Now(); p.clock.Since(began) < 4*time.Minute; p.turn() {
			if p.findPod(p.name) != nil && !p.isLeftOut() {
				t.Fatalf("the slow member is in the Service again: %s", p.summary())
			}
		}
		p.requireRemedies(1, 0)
	})
}
