package simulation

import (
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// full runs each scenario with every kind of fault at each write, and checks after each run that the operator stops writing.
var full = os.Getenv("SIMULATION_FULL") != ""

// scenario is one change of a cluster. setup runs without faults, and begin starts the change. The simulation runs until done is true, with
// a fault at one of the operator's writes. Then after checks the result.
type scenario struct {
	name  string
	setup func(*world)
	begin func(*world)
	done  func(*world) bool
	after func(*world)
}

func running(n int32, medium v1alpha2.StorageMedium) func(*world) {
	return func(w *world) {
		w.create(n, medium)
		w.waitFor("the cluster is ready", w.ready)
	}
}

func scaleTo(n int32) func(*world) { return func(w *world) { w.scale(n) } }

func ready(w *world) bool { return w.ready() }

func nothing(*world) {}

var scenarios = []scenario{
	{
		name: "create", setup: nothing,
		begin: func(w *world) { w.create(3, v1alpha2.StorageMediumDefault) }, done: ready, after: (*world).verify,
	},
	{name: "scale while the cluster forms", setup: nothing, begin: scaleDuringBootstrap, done: ready, after: (*world).verifyInitialMembers},
	{name: "restore", setup: nothing, begin: func(w *world) { w.restore(2) }, done: ready, after: (*world).verify},
	{name: "delete the Pod during a restore", setup: nothing, begin: deletePodDuringRestore, done: ready, after: (*world).verify},
	{name: "grow", setup: running(1, ""), begin: scaleTo(3), done: ready, after: (*world).verify},
	{name: "shrink", setup: running(3, ""), begin: scaleTo(1), done: ready, after: (*world).verify},
	{name: "a leaving member becomes the leader", setup: running(3, ""), begin: makeLeavingMemberLead, done: ready, after: (*world).verify},
	{name: "pause", setup: running(3, ""), begin: scaleTo(0), done: ready, after: (*world).verifyResume},
	{name: "resume", setup: pausedCluster, begin: scaleTo(3), done: ready, after: (*world).verifySameMembers},
	{
		name: "lose a memory member", setup: running(3, v1alpha2.StorageMediumMemory),
		begin: deleteRandomPod, done: isOneReplaced, after: (*world).verify,
	},
	{name: "lose a volume", setup: running(3, ""), begin: loseVolume, done: isOneReplaced, after: (*world).verifyVolumes},
	{name: "lose a volume that is in use", setup: running(3, ""), begin: deleteUsedPVC, done: isOneReplaced, after: (*world).verify},
	{name: "lose the only volume, in use", setup: running(1, ""), begin: deleteUsedPVC, done: isOnlyMemberReplaced, after: (*world).verify},
	{name: "lose the data of a volume", setup: running(3, ""), begin: wipeVolume, done: isOneReplaced, after: (*world).verifyVolumes},
	spareScenario,
	joinScenario(3, v1alpha2.JoinLearn, v1alpha2.JoinLearn, 3, 0, 1),
	joinScenario(1, v1alpha2.JoinLearn, v1alpha2.JoinVote, 1, 3, 0),
	joinScenario(3, v1alpha2.JoinVote, v1alpha2.JoinOwn, 0, 3, 0),
	joinScenario(3, v1alpha2.JoinLearn, v1alpha2.JoinLeave, 3, 0, 0),
	joinScenario(1, v1alpha2.JoinVote, v1alpha2.JoinLeave, 1, 0, 0),
	{name: "reinstall a node", setup: runningRecorded, begin: reinstallNode, done: isOneReplaced, after: (*world).verifyVolumes},
	{
		name: "cordon the node of the only member", setup: runningOnThreeNodes(1),
		begin: cordonNodeOfAMember, done: hasMoved, after: (*world).verify,
	},
	{
		name: "cordon the node of one of two members", setup: runningOnThreeNodes(2),
		begin: cordonNodeOfAMember, done: hasMoved, after: (*world).verify,
	},
	{name: "lose an EtcdMember", setup: runningRecorded, begin: deleteMembers(1), done: areMembersAdopted, after: (*world).verifySameMembers},
	{
		name: "lose all EtcdMembers", setup: runningRecorded,
		begin: deleteMembers(3), done: areMembersAdopted, after: (*world).verifySameMembers,
	},
	{name: "recover from one of three volumes", setup: runningRecorded, begin: loseQuorumForGood, done: isRecovered, after: (*world).verify},
	{name: "prepare a recovery", setup: runningRecorded, begin: loseMajority, done: isPrepared, after: (*world).verifyPreparedRecovery},
	{name: "restore in place", setup: runningRecorded, begin: restoreInPlace, done: isRecovered, after: (*world).verify},
	{name: "fill the quota", setup: runningRecorded, begin: fillQuota, done: isAvailable, after: (*world).verifySameMembers},
	{name: "scheduled patch", setup: runningWithPatches, begin: reachPatchRun, done: isPatched, after: (*world).verifySameMembers},
	{
		name: "scheduled patch that crashes", setup: runningWithPatches,
		begin: reachCrashingPatch, done: isPatchGivenUp, after: (*world).verifySameMembers,
	},
	{name: "defragment", setup: runningRecorded, begin: defragment, done: isDefragmented, after: (*world).verifySameMembers},
	{
		name: "upgrade", setup: runningVersion("3.5.35"),
		begin: changeVersion("3.6.16"), done: isSettledAt("3.6.16"), after: (*world).verifySameMembers,
	},
	{
		name: "upgrade, with a snapshot", setup: runningVersion("3.6.16"),
		begin: changeVersionWithSchedule("3.7.3"), done: isSettledAt("3.7.3"), after: (*world).verifySnapshotTaken,
	},
	{
		name: "upgrade from too old a patch", setup: runningVersion("3.5.21"),
		begin: changeVersion("3.6.16"), done: isSettledAt("3.6.16"), after: (*world).verifySameMembers,
	},
	{
		name: "downgrade", setup: runningVersion("3.7.3"),
		begin: changeVersion("3.6.16"), done: isSettledAt("3.6.16"), after: (*world).verifySameMembers,
	},
	{
		name: "downgrade to 3.5", setup: runningVersion("3.6.16"),
		begin: changeVersion("3.5.35"), done: isSettledAt("3.5.35"), after: (*world).verifySameMembers,
	},
	{
		name: "revert an upgrade halfway", setup: runningVersion("3.5.35"),
		begin: changeVersionTwice("3.6.16", "3.5.35"), done: isSettledAt("3.5.35"), after: (*world).verifySameMembers,
	},
	{
		name: "revert a downgrade halfway", setup: runningVersion("3.6.16"),
		begin: changeVersionTwice("3.5.35", "3.6.16"), done: isSettledAt("3.6.16"), after: (*world).verifySameMembers,
	},
	{
		name: "lose a volume during a downgrade", setup: runningVersion("3.6.16"),
		begin: loseVolumeDuringChange("3.5.35"), done: isSettledAt("3.5.35"), after: (*world).verify,
	},
	{
		name: "a version crashes after the point of no return", setup: runningVersion("3.6.16"),
		begin: crashAfterUpgrade("3.7.3", "3.7.4"), done: isSettledAt("3.7.4"), after: (*world).verifySameMembers,
	},
	{
		name: "revert a manual upgrade", setup: runningVersion("3.6.16"),
		begin: revertManualUpgrade("3.7.3"), done: isSettledAt("3.6.16"), after: (*world).verifySameMembers,
	},
	{
		name: "an unsupported change of the version", setup: runningVersion("3.5.35"),
		begin: changeVersion("3.7.3"), done: isVersionRefused, after: (*world).verifySameMembers,
	},
	{
		name: "take over from version 0.5", setup: running(3, ""),
		begin: inheritCluster, done: isTakenOver, after: (*world).verifyInheritedMembers,
	},
	{
		name: "take over from version 0.5, without a Pod", setup: running(3, ""),
		begin: deletePodWhileInheriting, done: isTakenOver, after: (*world).verifySameMembers,
	},
	{
		name: "take over a paused cluster from version 0.5", setup: running(1, ""),
		begin: pauseAndInherit, done: isTakenOver, after: (*world).verifyResume,
	},
	{name: "delete during scaling", setup: running(3, ""), begin: deleteWhileGrowing, done: (*world).isEmpty, after: nothing},
}

// scaleDuringBootstrap asks for five members as soon as the first of three initial members exists. The cluster has to form first.
func scaleDuringBootstrap(w *world) {
	w.create(3, "")
	w.waitFor("the first initial member exists", func() bool { return len(w.watchdog.memberUIDs) > 0 })
	w.scale(5)
	w.waitFor("the cluster has formed", func() bool { return w.cluster().Status.ClusterID != "" })
	w.expected = slices.Sorted(maps.Keys(w.watchdog.memberUIDs))
	if len(w.expected) != 3 {
		w.t.Fatalf("%v were created before the cluster had formed, want 3 initial members", w.expected)
	}
}

// verifyInitialMembers requires that the initial members are recorded and still members.
func (w *world) verifyInitialMembers() {
	w.verify()
	recorded := slices.Sorted(slices.Values(w.cluster().Status.InitialMembers))
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	initial := 0
	for _, m := range members.Items {
		if slices.Contains(w.expected, m.Name) {
			initial++
		}
	}
	if !slices.Equal(recorded, w.expected) || initial != 3 || len(members.Items) != 5 {
		w.t.Fatalf("the initial members are %v, but the status has %v; %d of them are among the %d members", w.expected, recorded, initial,
			len(members.Items))
	}
}

// makeLeavingMemberLead lets the operator choose a follower to remove, and then makes it the leader.
func makeLeavingMemberLead(w *world) {
	w.scale(1)
	leaving := ""
	w.waitFor("a member is leaving", func() bool {
		var members v1alpha2.EtcdMemberList
		w.must(w.store.List(context.Background(), &members))
		for _, m := range members.Items {
			if m.Spec.Removal != nil {
				leaving = m.Name
			}
		}
		return leaving != ""
	})
	w.makeLeader(leaving)
}

// deletePodDuringRestore deletes the first Pod after the launcher has accepted its volume, and before the snapshot is restored.
func deletePodDuringRestore(w *world) {
	w.restore(1)
	w.waitFor("the volume is admitted", func() bool { return len(w.kubelet.prepared) > 0 })
	deleteRandomPod(w)
}

func pausedCluster(w *world) {
	running(3, "")(w)
	w.recordIdentities()
	w.scale(0)
	w.waitFor("the cluster is paused", w.ready)
}

func deleteRandomPod(w *world) {
	var pods corev1.PodList
	w.must(w.store.List(context.Background(), &pods))
	w.must(w.store.Delete(context.Background(), &pods.Items[w.rng.IntN(len(pods.Items))]))
	w.kubelet.sync(context.Background())
}

// isOneReplaced reports whether the cluster is ready, with one new member among three.
func isOneReplaced(w *world) bool {
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	return w.ready() && len(w.watchdog.memberUIDs) == 4 && len(members.Items) == 3
}

// isOnlyMemberReplaced reports whether the cluster is ready, with a new member as its only one.
func isOnlyMemberReplaced(w *world) bool {
	return w.ready() && len(w.watchdog.memberUIDs) == 2 && len(w.kubelet.processes) == 1
}

func deleteWhileGrowing(w *world) {
	w.deleteVolumesWithCluster()
	w.scale(5)
	w.waitFor("another member is created", func() bool { return len(w.watchdog.memberUIDs) == 4 })
	w.watchdog.disabled = true
	w.must(w.store.Delete(context.Background(), w.cluster()))
}

// isEmpty reports whether no object of the cluster is left.
func (w *world) isEmpty() bool {
	for _, list := range newLists() {
		w.must(w.store.List(context.Background(), list))
		if _, nodes := list.(*corev1.NodeList); !nodes && meta.LenList(list) > 0 {
			return false
		}
	}
	return true
}

// verify requires that no acknowledged write is lost.
func (w *world) verify() { w.writer.verify(w) }

// identities returns the name, ID and volume of each member.
func (w *world) identities() (out []string) {
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	for _, m := range members.Items {
		out = append(out, fmt.Sprintf("%s %s %s", m.Name, m.Status.MemberID, m.Status.Incarnation.VolumeUID))
	}
	slices.Sort(out)
	return out
}

func (w *world) recordIdentities() { w.expected = w.identities() }

func (w *world) verifyResume() {
	w.scale(3)
	w.waitFor("the cluster has resumed", w.ready)
	w.verify()
}

func (w *world) verifySameMembers() {
	if now := w.identities(); !slices.Equal(w.expected, now) {
		w.t.Fatalf("members were %v and are %v", w.expected, now)
	}
	w.verify()
}

// checkpoint is a world in the middle of a scenario, and the number of writes that the operator has made in it.
type checkpoint struct {
	world  *world
	writes int
}

// play runs the scenario from a checkpoint to its end, with the fault f. If keep is not nil, it gets a new checkpoint about every 8 writes,
// so that runs with a later fault need not repeat the beginning.
func (s scenario) play(t *testing.T, from checkpoint, f fault, keep func(checkpoint)) *world {
	t.Helper()
	const apart = 8
	w, last := from.world.fork(t, f), from.writes
	w.faults.arm(from.writes)
	if from.writes == 0 {
		s.begin(w)
	}
	w.waitFor(fmt.Sprintf("%s, %s", s.name, f), func() bool {
		if keep != nil && w.faults.writes >= last+apart {
			last = w.faults.writes
			keep(checkpoint{w.fork(t, fault{kind: noFault}), last})
		}
		return s.done(w)
	})
	w.faults.armed = false
	s.after(w)
	if f.kind == noFault || full {
		w.verifyNoWrites()
	}
	return w
}

// verifyNoWrites requires that the operator writes nothing once the spec is fulfilled.
func (w *world) verifyNoWrites() {
	w.t.Helper()
	const settling, resting = 30, 190
	w.runTurns(settling)
	w.clock.Step(progress.ObstacleGrace) // then a stalled cluster reports that it is held up
	w.runTurns(settling)
	before := len(w.faults.writeNames)
	was := stored[*v1alpha2.EtcdCluster](w)
	for range resting {
		w.turn()
	}
	if writes := w.faults.writeNames[before:]; len(writes) > 0 {
		w.t.Fatalf("the operator still writes: %v: %s", writes, cmp.Diff(was, stored[*v1alpha2.EtcdCluster](w)))
	}
}

// drawFaults returns one fault for each write, with another kind than for the write before. The kinds depend on the name of the scenario,
// so that the same write fails in different ways in different scenarios.
func (s scenario) drawFaults(seed uint64, writes int) (drawn []fault) {
	all := []faultKind{crashBefore, crashAfter, conflict, lostAnswer}
	name := fnv.New64a()
	_, _ = name.Write([]byte(s.name))
	rng := rand.New(rand.NewPCG(seed, name.Sum64()))
	last := rng.IntN(len(all))
	for at := 1; at <= writes; at++ {
		if full {
			for _, k := range all {
				drawn = append(drawn, fault{k, at})
			}
			continue
		}
		last = (last + 1 + rng.IntN(len(all)-1)) % len(all)
		drawn = append(drawn, fault{all[last], at})
	}
	return drawn
}

// TestScenariosSucceedWithAFaultAtEachWrite runs each scenario with a fault at each write. SIMULATION_SEED chooses another order of
// events and other faults.
func TestScenariosSucceedWithAFaultAtEachWrite(t *testing.T) {
	seed := uint64(1)
	if s := os.Getenv("SIMULATION_SEED"); s != "" {
		var err error
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			stages := []checkpoint{{world: newWorld(t, seed)}}
			s.setup(stages[0].world)
			writes := s.play(t, stages[0], fault{kind: noFault}, func(next checkpoint) { stages = append(stages, next) }).faults.writes
			if writes == 0 {
				t.Fatal("the operator wrote nothing")
			}
			faults := s.drawFaults(seed, writes)
			for _, f := range faults {
				for len(stages) > 1 && stages[1].writes < f.at {
					stages = stages[1:]
				}
				ok := t.Run(f.String(), func(t *testing.T) {
					if w := s.play(t, stages[0], f, nil); !w.faults.happened {
						t.Fatalf("the fault did not happen: %d writes: %v", w.faults.writes, w.faults.writeNames)
					}
				})
				if !ok {
					return
				}
			}
			t.Logf("%s: %d writes, %d runs with a fault, seed %d", s.name, writes, len(faults), seed)
		})
	}
}
