package plan

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// outcome is the state in which a simulated cluster (see world) stops changing, and the reason of the last decision.
type outcome struct {
	end    world
	reason string
}

// simulator runs the planner against simulated clusters until they come to rest, that is, stop changing. It remembers the outcomes, because
// equal worlds have equal ones.
type simulator struct {
	t        *testing.T
	observed model.Cluster
	outcomes map[key]*outcome
	runs     int
	passes   int
	ends     map[string]int // how many runs first came to rest with this reason
}

// maxOutcomes limits the memory of a simulator. Worlds that follow each other in the enumeration share most of their outcomes.
const maxOutcomes = 200_000

func newSimulator(t *testing.T) *simulator {
	return &simulator{t: t, outcomes: map[key]*outcome{}, ends: map[string]int{}}
}

// pass simulates one reconcile of the operator. Its step has to be safe, and etcd has to accept it.
func (sim *simulator) pass(w world) (world, model.Decision) {
	sim.passes++
	w.observe(&sim.observed)
	d := Next(sim.observed)
	if s := violation(&w, d); s != "" {
		sim.fail(w, d, s)
	}
	next := w
	if d.Step != model.Step(model.Nothing{}) {
		if err := next.act(d.Step); err != nil {
			sim.fail(w, d, err.Error())
		}
		if s := stepDamage(w, next, d.Step); s != "" {
			sim.fail(w, d, s)
		}
		if !w.advancesEveryReconcile {
			return next, d
		}
	}
	next.tick()
	return next, d
}

func (sim *simulator) fail(w world, d model.Decision, why string) {
	sim.t.Helper()
	sim.t.Fatalf("%s: %s %s: %s: %s\n%s", why, d.Rule, describe(d.Step), d.Reason, d.Message, describeWorld(&w))
}

// stepDamage returns what a step has broken, or an empty string.
func stepDamage(before, after world, s model.Step) string {
	_, backoffs := s.(model.PauseMember)
	switch {
	case before.hasQuorum() && !after.hasQuorum() && !backoffs:
		return "the step has destroyed the quorum"
	case before.unknownMember != foreignVoter && before.votersWithData() >= majority(before.voters()) &&
		after.votersWithData() < majority(after.voters()):
		return "after the step, only a minority of the voters has the data"
	}
	return ""
}

// play runs passes until nothing changes any more, not even when the progress deadline is exceeded. In sim.outcomes, nil marks the worlds
// of the current run, so meeting one of them again means an endless loop.
func (sim *simulator) play(w world) *outcome {
	f, path := (*outcome)(nil), []key(nil)
	for f == nil {
		k := w.key()
		known, ok := sim.outcomes[k]
		if ok && known == nil {
			_, d := sim.pass(w)
			sim.fail(w, d, fmt.Sprintf("the world returns to an earlier state after %d passes", len(path)))
		}
		if ok {
			f = known
			break
		}
		sim.outcomes[k] = nil
		path = append(path, k)
		next, d := sim.pass(w)
		switch {
		case next != w:
			w = next
		case d.Step != model.Step(model.Nothing{}):
			sim.fail(w, d, "the step changes nothing")
		case !w.overdue:
			w.overdue = true
		default:
			f = &outcome{w, d.Reason}
		}
	}
	for _, p := range path {
		sim.outcomes[p] = f
	}
	return f
}

// interrupt runs some passes and then stops a process, either before a reconcile or between its observation and its step.
func (sim *simulator) interrupt(w world, dice *dice) world {
	for range dice.roll(8) {
		w, _ = sim.pass(w)
	}
	running := make([]int, 0, maxMembers)
	for i := range w.n {
		if p := w.members[i].process; p.connected() || p == starting {
			running = append(running, i)
		}
	}
	if len(running) == 0 {
		return w
	}
	victim := running[dice.roll(len(running))]
	if dice.roll(2) == 0 {
		w.kill(victim)
		return w
	}
	w.observe(&sim.observed)
	d := Next(sim.observed)
	w.kill(victim)
	if d.Step != model.Step(model.Nothing{}) {
		_ = w.act(d.Step) // etcd may accept or refuse it; the operator observes the result in the next reconcile
	}
	return w
}

// checkEnd plays w until it rests, repairs everything that can be repaired, and plays it again. Both outcomes have to be right.
func (sim *simulator) checkEnd(w world) {
	f := sim.play(w)
	sim.runs++
	sim.ends[f.reason]++
	if len(sim.outcomes) > maxOutcomes {
		clear(sim.outcomes)
	}
	allowed, ok := allowedEnds[f.reason]
	if !ok || !allowed(&f.end) {
		_, d := sim.pass(f.end)
		sim.fail(f.end, d, "the world must not come to rest with this reason")
	}
	healed := f.end
	healed.heal()
	f = sim.play(healed)
	switch {
	case f.end.isDataLost():
		if !slices.Contains([]string{"BootstrapFailed", "NoMembers", "QuorumLost", "ClusterUnreachable", "Paused"}, f.reason) {
			_, d := sim.pass(f.end)
			sim.fail(f.end, d, "the data is lost, but the decision does not report it")
		}
	case f.reason == "RolloutFailed" && allowedEnds[f.reason](&f.end):
	case f.reason != "AsDesired" && f.reason != "Paused":
		_, d := sim.pass(f.end)
		sim.fail(f.end, d, "everything is repaired, but the cluster does not match its spec")
	}
}

// isDataLost reports whether a majority of the voters has lost its data.
func (w *world) isDataLost() bool {
	return (w.formed || w.n > 0) && w.votersWithData() < majority(w.voters())
}

// allowedEnds contains, for each reason, the check whether a world may come to rest with it.
var allowedEnds = map[string]func(*world) bool{
	"AsDesired": (*world).matchesSpec,
	"Paused":    (*world).matchesSpec,

	// Before the cluster has formed.
	"StatusLost":            func(w *world) bool { return !w.formed && w.initialMembers == 0 && w.n > 0 },
	"VolumesWithoutMembers": func(w *world) bool { return !w.formed && w.orphanVolumes },
	"BootstrapFailed":       func(w *world) bool { return !w.formed && !w.hasQuorum() },

	// The membership cannot be changed.
	"NoMembers":  func(w *world) bool { return w.formed && !w.any(isListedVoter) },
	"QuorumLost": func(w *world) bool { return w.formed && !w.answers() },
	"ClusterUnreachable": func(w *world) bool {
		return w.formed && !w.any(func(m realMember) bool { return m.role != model.Unlisted && m.process == up })
	},
	"UnknownMember": func(w *world) bool {
		return w.unknownMember == foreignVoter || w.unknownMember == foreignLearner || w.manualReplacement && w.any(isOrphanWithoutVolume)
	},
	"ReplacementBudgetSpent": func(w *world) bool { return w.budgetSpent && (w.any(isLostOrStuck) || w.any(w.isGivenUp)) },
	"ReplacementManual":      func(w *world) bool { return w.manualReplacement && (w.any(isLostOrStuck) || w.any(w.isGivenUp)) },
	"CannotPause":            func(w *world) bool { return w.memory && w.want == 0 },

	// A change waits for a member or a person.
	"GrowRefused": func(w *world) bool { return w.count(isStayingMember) < w.want && !w.isSafeToAdd() },
	"JoinRefused": func(w *world) bool { return w.any(isUnlistedNewMember) && !w.isSafeToAdd() },
	"LearnerStarting": func(w *world) bool {
		return w.any(w.lacksRoom) || (w.budgetSpent || w.reachable() < majority(w.voters())) &&
			w.any(func(m realMember) bool { return m.role == model.Learner && isUnhealthy(m) })
	},
	"PromotionRefused": func(w *world) bool {
		return w.hasUnhealthyVoter() && w.any(func(m realMember) bool { return m.role == model.Learner })
	},
	"ShrinkRefused": func(w *world) bool { return w.count(isStayingMember) > w.want && w.hasUnhealthyVoter() },
	"RemovalRefused": func(w *world) bool {
		return w.any(isOrphanWithoutVolume) || w.hasUnhealthyVoter() && (w.unknownMember == unstartedLearner || w.any(isListedAndLeaving))
	},
	"ReplacementRefused": func(w *world) bool {
		return w.hasUnhealthyVoter() && w.any(func(m realMember) bool { return (w.isGivenUp(m) || m.replacementRequested) && !m.leaving })
	},
	"RestartRefused": func(w *world) bool {
		return w.want <= 2 && (w.manualReplacement || w.moveGivenUp) && w.any(func(m realMember) bool { return m.cordoned })
	},
	"MemberNotReady": func(w *world) bool { return w.any(isUnhealthy) },
	"MemberBroken":   func(w *world) bool { return w.any(func(m realMember) bool { return m.broken }) },
	"RolloutFailed":  (*world).isRolledBack,
}

func isListedVoter(m realMember) bool         { return m.role == model.Voter && !isOrphanWithoutVolume(m) }
func isUnlistedNewMember(m realMember) bool   { return m.role == model.Unlisted && !m.leaving }
func isOrphanWithoutVolume(m realMember) bool { return m.orphaned && (m.lost || m.volumeSetAside) }
func isListedAndLeaving(m realMember) bool    { return m.role != model.Unlisted && m.leaving }

// isSafeToAdd applies etcd's rule for additions to the members that the operator can reach.
func (w *world) isSafeToAdd() bool {
	need := majority(w.voters() + 1)
	if w.oldEtcd {
		need = w.voters()
	}
	return w.learners() == 0 && (w.voters() == 1 || w.reachable() >= need)
}

// dice returns pseudo-random numbers. With the same seed, they are the same in every run.
type dice struct{ seed uint64 }

func (d *dice) roll(sides int) int {
	d.seed = d.seed*6364136223846793005 + 1442695040888963407
	return int(d.seed >> 33 % uint64(sides))
}

// disturbOneIn shortens the exhaustive tests: they interfere in only one state of so many. With INTERRUPT_ALL=1, they do in every state.
var disturbOneIn = map[bool]int{true: 1, false: 8}[os.Getenv("INTERRUPT_ALL") != ""]

// minRuns is how many runs a complete enumeration has at least.
const minRuns = 2_200_000

// TestEveryClusterReachesAStableState plays the combinations of member states (all of them with PLAN_FULL=1, otherwise a sample) with
// every wanted size, and every cluster that has not formed yet.
func TestEveryClusterReachesAStableState(t *testing.T) {
	simulators := make([]*simulator, shards+1)
	t.Run("shard", func(t *testing.T) {
		for shard := range shards {
			t.Run(fmt.Sprint(shard), func(t *testing.T) {
				t.Parallel()
				sim := newSimulator(t)
				eachMultiset(shard, shards, maxSize, func(w world) {
					for w.want = range maxSize + 1 {
						sim.run(w)
					}
				})
				simulators[shard] = sim
			})
		}
	})
	sim := newSimulator(t)
	eachUnformedCluster(func(w *world) {
		for range 4 * disturbOneIn { // each with other interruptions
			sim.run(*w)
		}
	})
	simulators[shards] = sim
	if t.Failed() {
		return
	}
	runs, passes := 0, 0
	ends := map[string]int{}
	for _, sim := range simulators {
		runs, passes = runs+sim.runs, passes+sim.passes
		for reason, n := range sim.ends {
			ends[reason] += n
		}
	}
	t.Logf("%d runs with %d passes: all come to rest, and match the spec once everything is repaired;"+
		" one run in %d has an interruption; reasons: %v", runs, passes, disturbOneIn+1, ends)
	for reason := range allowedEnds {
		if ends[reason] == 0 {
			t.Errorf("%s: no run ends with this reason", reason)
		}
	}
	if runs < minRuns/sampleInterval {
		t.Errorf("only %d runs, want at least %d", runs, minRuns/sampleInterval)
	}
}

// run plays w without interruption. For one of disturbOneIn worlds, it also plays a variant with a random order of the members, rare
// circumstances and an interruption.
func (sim *simulator) run(w world) {
	dice := &dice{uint64(sim.runs)}
	leaders := w.leaders()
	w.leader = leaders[dice.roll(len(leaders))]
	w.advancesEveryReconcile = dice.roll(2) == 0
	sim.checkEnd(w)
	if dice.roll(disturbOneIn) == 0 {
		sim.checkEnd(sim.interrupt(w.randomized(dice), dice))
	}
}

// randomized returns a random variant of w with the same members.
func (w world) randomized(dice *dice) world {
	leader := w.leader
	for i := w.n - 1; i > 0; i-- {
		j := dice.roll(i + 1)
		w.members[i], w.members[j] = w.members[j], w.members[i]
		switch leader {
		case i:
			leader = j
		case j:
			leader = i
		}
	}
	w.leader = leader
	if w.clientService = dice.roll(8) > 0; !w.clientService && w.formed {
		w.initialMembers = dice.roll(maxSize + 1)
		if i := slices.IndexFunc(w.members[:w.n], func(m realMember) bool { return m.role == model.Learner }); i >= 0 {
			w.initialMembers = min(w.initialMembers, i) // an initial member votes from its first start
		}
	}
	w.oldEtcd = dice.roll(4) == 0
	w.memory = dice.roll(4) == 0 && !w.any(func(m realMember) bool { return m.paused })
	w.randomizeTemplates(dice)
	w.randomizeNodes(dice)
	w.budgetSpent, w.manualReplacement = dice.roll(8) == 0, dice.roll(8) == 0
	if s := unknownKind(dice.roll(16)); s <= foreignLearner && w.formed && (s == foreignVoter || w.learners() == 0) {
		w.unknownMember = s
	}
	w.dropInvalidLeader()
	return w
}

// randomizeNodes cordons nodes, and limits the room for more members.
func (w *world) randomizeNodes(dice *dice) {
	if w.hasFreeNode = dice.roll(4) == 0; w.hasFreeNode {
		for i := range w.n {
			w.members[i].cordoned = dice.roll(2) == 0
		}
	}
	if dice.roll(4) == 0 {
		w.room = max(w.want, w.count(func(m realMember) bool { return m.process != noPod }))
	}
}

// kill stops a process. Data in memory is lost.
func (w *world) kill(i int) {
	w.members[i].process = down
	w.members[i].lost = w.members[i].lost || w.memory
	w.dropInvalidLeader()
}

// heal repairs everything except lost data.
func (w *world) heal() {
	if w.recordedTemplate == noTemplate || w.memory {
		w.badTemplates = 0 // no rollback is possible, so the settings have to work
	}
	for i := range w.n {
		m := &w.members[i]
		m.broken = false
		if isUnhealthy(*m) && w.badTemplates>>m.podTemplate&1 == 0 && m.role != model.Unlisted && !m.lost && !m.orphaned {
			m.process, m.ready = up, true
		}
	}
	w.overdue, w.orphanVolumes, w.budgetSpent, w.manualReplacement, w.room = false, false, false, false, 0
	w.moveGivenUp = false
	if w.unknownMember != unstartedLearner {
		w.unknownMember = noUnknownMember
	}
	if w.memory && w.want == 0 {
		w.want = 1
	}
	if !w.formed && w.initialMembers == 0 {
		w.initialMembers = w.n
	}
	w.dropInvalidLeader()
}
