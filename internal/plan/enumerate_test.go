package plan

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// maxSize is the largest number of members in an enumerated cluster. This file enumerates small simulated clusters (see world), and checks
// that the planner's next step is safe in each of them.
const maxSize = 5

var (
	serving   = realMember{role: model.Voter, process: up, admitted: true, recorded: true, recordedVoter: true, ready: true}
	learner   = realMember{role: model.Learner, process: up, admitted: true, recorded: true}
	newMember = realMember{ready: true}
)

// memberStates are all states of a member in a formed cluster. An enumerated cluster is a multiset of them.
var memberStates = []realMember{
	serving,
	serving.with(func(m *realMember) { m.process = down }),
	serving.with(func(m *realMember) { m.process = unreachable }),
	serving.with(func(m *realMember) { m.process, m.lost = down, true }),
	serving.with(func(m *realMember) { m.process, m.lost, m.replacementRecorded = down, true, true }),
	serving.with(func(m *realMember) { m.replacementRequested = true }),
	serving.with(func(m *realMember) { m.replacementRequested, m.replacementRecorded = true, true }),
	serving.with(func(m *realMember) { m.process, m.broken = down, true }),
	serving.with(func(m *realMember) { m.process, m.orphaned, m.volumeRecordsVote = noPod, true, true }),
	serving.with(func(m *realMember) { m.process, m.orphaned, m.lost = noPod, true, true }),
	serving.with(func(m *realMember) {
		m.process, m.volumeRecordsVote, m.recorded, m.recordedVoter = noPod, true, false, false
	}), // its EtcdMember was just created again for its volume
	serving.with(func(m *realMember) { m.process = starting }),
	serving.with(func(m *realMember) { m.ready = false }),
	serving.with(func(m *realMember) { m.initialMember, m.recorded, m.recordedVoter = true, false, false }),
	serving.with(func(m *realMember) { m.recordedVoter = false }), // just promoted
	serving.with(func(m *realMember) { m.leaving = true }),
	serving.with(func(m *realMember) { m.leaving, m.process = true, down }),
	serving.with(func(m *realMember) { m.leaving, m.process, m.lost = true, down, true }),
	serving.with(func(m *realMember) { m.paused = true }), // its Pod is about to stop
	serving.with(func(m *realMember) { m.paused, m.process = true, noPod }),
	serving.with(func(m *realMember) { m.paused, m.process, m.leaving = true, noPod, true }),

	learner.with(func(m *realMember) { m.admitted, m.recorded, m.process = false, false, noPod }),
	learner.with(func(m *realMember) { m.recorded, m.process = false, starting }),
	learner, // it has not caught up with the leader
	learner.with(func(m *realMember) { m.caughtUp = true }),
	learner.with(func(m *realMember) { m.caughtUp, m.recorded = true, false }),
	learner.with(func(m *realMember) { m.process, m.lost = down, true }),
	learner.with(func(m *realMember) { m.process, m.replacementRecorded = down, true }),
	learner.with(func(m *realMember) { m.process, m.orphaned = noPod, true }),
	learner.with(func(m *realMember) { m.leaving = true }),
	learner.with(func(m *realMember) { m.paused, m.process = true, noPod }),

	newMember,
	newMember.with(func(m *realMember) { m.leaving = true }),
	serving.with(func(m *realMember) { m.role, m.process = model.Unlisted, down }), // removed from etcd without the operator
	serving.with(func(m *realMember) {
		m.role, m.process, m.leaving, m.removalConfirmed = model.Unlisted, down, true, true
	}),
	serving.with(func(m *realMember) {
		m.role, m.process, m.leaving, m.removalConfirmed, m.gone = model.Unlisted, noPod, true, true, true
	}),
}

func (m realMember) with(change func(*realMember)) realMember {
	change(&m)
	return m
}

// eachMultiset calls visit for the formed clusters with up to size members: one for each multiset of memberStates that etcd allows. It
// visits only one in sampleInterval of those with more than two members, and splits these among the shards, which run in parallel.
func eachMultiset(shard, shards, size int, visit func(world)) {
	number := 0
	var choose func(w world, from int)
	choose = func(w world, from int) {
		number++
		isSampled := number%(shards*sampleInterval) == shard || w.n <= 2 && number%shards == shard
		if isSampled && w.isPossible() {
			visit(w)
		}
		if w.n == size {
			return
		}
		for k := from; k < len(memberStates); k++ {
			if memberStates[k].role == model.Learner && w.learners() > 0 {
				continue
			}
			bigger := w
			bigger.members[w.n] = memberStates[k]
			bigger.n++
			choose(bigger, k)
		}
	}
	choose(world{formed: true, clientService: true, leader: -1}, 0)
}

// isPossible reports whether a cluster can have these members. A voter whose promotion is not recorded yet needs an older voter
// beside it, because only a cluster with a voter can promote a learner.
func (w *world) isPossible() bool {
	return !w.any(isNewVoter) || w.any(func(m realMember) bool { return m.role == model.Voter && !isNewVoter(m) })
}

// isLostOrStuck reports whether m may need a replacement: it is lost, a user has asked for one, or it is a learner, which may get stuck.
func isLostOrStuck(m realMember) bool {
	return m.lost || m.replacementRequested || m.role == model.Learner
}

func isNewVoter(m realMember) bool {
	return m.role == model.Voter && !m.recordedVoter && !m.initialMember && !m.volumeRecordsVote
}

// eachVariant visits the clusters with the members of w in all combinations of wanted size, leader and a change of the spec. Other
// circumstances, such as storage in memory, a cordoned node, an unknown member or a missing client Service, are added one at a time.
func eachVariant(w world, visit func(*world)) {
	isPaused := w.any(func(m realMember) bool { return m.paused })
	for w.want = range maxSize + 1 {
		for _, w.leader = range w.leaders() {
			visit(&w)
			if w.n > 0 {
				visit(w.with(func(w *world) { w.specTemplate = 1 }))
			}
		}
		if !isPaused && (w.want == 0 || !w.hasQuorum()) {
			visit(w.with(func(w *world) { w.memory = true }))
		}
		if w.n > 0 && w.want <= 2 {
			visit(w.with(func(w *world) { w.hasFreeNode, w.members[0].cordoned = true, true }))
			visit(w.with(func(w *world) {
				w.members[0].cordoned, w.members[0].moving, w.members[0].replacementRecorded = true, true, true
			}))
		}
		if w.any(isLostOrStuck) {
			visit(w.with(func(w *world) { w.budgetSpent = true }))
			visit(w.with(func(w *world) { w.manualReplacement = true }))
			visit(w.with(func(w *world) { w.overdue = true }))
			visit(w.with(func(w *world) { w.oldEtcd = true }))
		}
		if w.n < maxSize {
			visit(w.with(func(w *world) { w.clientService, w.initialMembers = false, maxSize }))
			for s := unstartedLearner; s <= foreignLearner; s++ {
				if s == foreignVoter || w.learners() == 0 {
					visit(w.with(func(w *world) { w.unknownMember = s }))
				}
			}
		}
	}
}

func (w world) with(change func(*world)) *world {
	change(&w)
	w.dropInvalidLeader()
	return &w
}

// leaders returns the indexes of members that can lead, one for each member state, and -1 for no leader.
func (w *world) leaders() []int {
	leaders := []int{-1}
	for i := range w.n {
		m := w.members[i]
		if m.role == model.Voter && m.process.connected() && w.hasQuorum() && (i == 0 || m != w.members[i-1]) {
			leaders = append(leaders, i)
		}
	}
	return leaders
}

// eachUnformedCluster calls visit for every cluster that has not formed yet.
func eachUnformedCluster(visit func(*world)) {
	initial := realMember{role: model.Voter, initialMember: true, admitted: true, ready: true}
	for want := range maxSize + 1 {
		visit(&world{leader: -1, want: want, recordedTemplate: noTemplate})
		visit(&world{leader: -1, want: want, recordedTemplate: noTemplate, orphanVolumes: true})
		for recorded := 0; recorded <= maxSize; recorded++ { // 0 means that the status was lost
			var create func(w world, from process)
			create = func(w world, from process) {
				visit(&w)
				if w.n == max(recorded, 3) && recorded == 0 || recorded > 0 && w.n == recorded {
					return
				}
				for _, p := range []process{starting, up, down} {
					if p >= from {
						bigger := w
						bigger.members[w.n] = initial.with(func(m *realMember) { m.process = p })
						bigger.n++
						create(bigger, p)
					}
				}
			}
			create(world{leader: -1, want: want, recordedTemplate: noTemplate, initialMembers: recorded}, starting)
		}
	}
}

// TestNoStepIsUnsafe checks the next step of small clusters: of all with PLAN_FULL=1, otherwise of a sample (see sampleInterval).
func TestNoStepIsUnsafe(t *testing.T) {
	var multisets, clusters [shards]int
	var reached [shards]map[string]bool
	t.Run("shard", func(t *testing.T) {
		for shard := range shards {
			t.Run(fmt.Sprint(shard), func(t *testing.T) {
				t.Parallel()
				reached[shard] = map[string]bool{}
				var c model.Cluster
				eachMultiset(shard, shards, maxSize, func(w world) {
					multisets[shard]++
					eachVariant(w, func(w *world) {
						clusters[shard]++
						checkDecision(t, w, &c, reached[shard])
					})
				})
			})
		}
	})
	unformed, all := 0, map[string]bool{}
	var c model.Cluster
	eachUnformedCluster(func(w *world) { unformed++; checkDecision(t, w, &c, all) })
	eachClusterWithSpare(func(w *world) { checkDecision(t, w, &c, all) })
	eachBusyCluster(func(w *world) { checkDecision(t, w, &c, all) })
	formed, total := 0, unformed
	for shard := range shards {
		formed, total = formed+multisets[shard], total+clusters[shard]
		maps.Copy(all, reached[shard])
	}
	if t.Failed() {
		return
	}
	checkReach(t, all)
	t.Logf("%d clusters: %d multisets of up to %d members in %d states, with all wanted sizes, leaders and more, "+
		"and %d clusters before they have formed: no step is unsafe", total, formed, maxSize, len(memberStates), unformed)
	if total < minClusters/sampleInterval {
		t.Errorf("only %d clusters, want at least %d", total, minClusters/sampleInterval)
	}
}

// unreachedRules never decide in TestNoStepIsUnsafe. The key says what the enumerated clusters lack. Only scenarios and other tests cover
// these rules.
var unreachedRules = map[string][]string{
	"annotations and objects of others": {"disabled", "names-taken", "copies", "namesake", "first-data"},
	"take-overs and snapshots":          {"take-over", "restore", "retained-volumes"},
	"outside members":                   joinRules(), // TestNoStepOfAJoinIsUnsafe enumerates those
	"recoveries":                        {"recover", "read-remains", "prepare-recovery", "reuse-volumes", "await-recovery"},
	"certificates and authentication":   {"secure", "reconnect", "readmit", "barred", "readdress", "await-certificates", "await-auth"},
	"versions":                          {"cancel-downgrade", "confirm-version", "downgrade", "preflight", "refused-version"},
	"startup checks":                    {"rehearse", "await-verdict", "await-rehearsal"},
	"sizes of volumes":                  {"expand", "await-larger-volume", "await-expansion", "await-volumes", "grow-volumes"},
	"CPU and memory":                    {"resize-pods", "autoscale", "withdraw-recommendation", "add-memory", "unmark-memory"},
	"first logins and customization":    {"protect", "ignored-settings"},
	"kept volumes":                      {"retain-volumes", "make-room", "expire-volumes"},
	"history":                           {"compact", "compact-early", "compact-for-hash", "lead-for-hash"},
	"corrupt data":                      {"corrupt", "disputed", "lead-with-kept-data"},
	"failed rollouts":                   {"go-back", "change-learner", "try-again", "await-trial", "rollout-failed"},
	"other ways to change settings":     {"record-template", "adapt", "renew", "await-node", "await-deletion"},
	"late starts, ends and pauses":      {"grant-late", "await-end", "await-pause"},
	"optional restarts":                 {"restart-container"},                                                     // see TestNoRemedyIsUnsafe
	"slow and stuck members":            {"return-clients", "restart-stuck", "relieve-leader", "relieve-follower"}, // see TestNoRemedyIsUnsafe
}

// checkReach requires that each rule is either reached or listed in unreachedRules.
func checkReach(t *testing.T, reached map[string]bool) {
	t.Helper()
	listed := slices.Concat(slices.Collect(maps.Values(unreachedRules))...)
	for _, r := range rules {
		if !reached[r.name] && !slices.Contains(listed, r.name) {
			t.Errorf("the rule %s decides in no cluster: extend the enumeration, or list it in unreachedRules", r.name)
		}
	}
	for _, name := range listed {
		if reached[name] || RuleDoc(name) == steadyDoc {
			t.Errorf("the rule %s is reached, or does not exist: remove it from unreachedRules", name)
		}
	}
	t.Logf("%d of %d rules never decide: %v", len(listed), len(rules), unreachedRules)
}

// minClusters is how many clusters a complete enumeration has at least.
const minClusters = 8_900_000

// sampleInterval: one in so many formed clusters is checked. With PLAN_FULL=1 all are, which takes minutes. "make test-change" does that
// when this package has changed.
var sampleInterval = map[bool]int{true: 1, false: 5}[os.Getenv("PLAN_FULL") != ""]

const shards = 2 // shards do not share the outcomes that they remember, so more of them would repeat more work

// checkDecision checks the next step, and the one that follows at once if Kubernetes refuses it. It adds their rules to reached.
func checkDecision(t *testing.T, w *world, c *model.Cluster, reached map[string]bool) {
	w.observe(c)
	for observed, goesOn := *c, true; goesOn; {
		d := Next(observed)
		reached[d.Rule] = true
		if s := violation(w, d); s != "" {
			t.Fatalf("%s: %s %s: %s\nafter the refusal of %v\n%s", s, d.Rule, describe(d.Step), d.Message, observed.RefusedSteps, describeWorld(w))
		}
		if goesOn = d.Step != model.Step(model.Nothing{}); goesOn {
			observed, goesOn = WithoutStep(observed, d, model.StepFailure{Why: "refused"})
		}
	}
}

// TestMemberStatesAreDistinct makes sure that the enumeration counts no cluster twice.
func TestMemberStatesAreDistinct(t *testing.T) {
	for i, k := range memberStates {
		if slices.Contains(memberStates[:i], k) {
			t.Errorf("state %d is listed twice", i)
		}
	}
}
