package plan

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// realSpare is the true state of the spare of a world. Once it is enlisted, it is one of the members.
type realSpare struct {
	realMember
	wanted, exists bool
}

const spareName = "spare"

var readySpare = learner.with(func(m *realMember) { m.caughtUp = true })

var spareStates = []realMember{
	newMember, readySpare, learner,
	learner.with(func(m *realMember) { m.admitted, m.recorded, m.process = false, false, noPod }),
	readySpare.with(func(m *realMember) { m.process = down }),
	readySpare.with(func(m *realMember) { m.process = unreachable }),
	readySpare.with(func(m *realMember) { m.leaving = true }),
	readySpare.with(func(m *realMember) { m.template, m.podTemplate = 2, 2 }),
}

func (w *world) hasReadySpare() bool {
	s := w.spare
	return s.role == model.Learner && s.process == up && s.caughtUp && s.recorded && !s.leaving
}

// isGivenUp reports whether m may be replaced: it has lost its data, or it is down beside a ready spare.
func (w *world) isGivenUp(m realMember) bool {
	return m.lost || w.hasReadySpare() && hasVanished(m)
}

func hasVanished(m realMember) bool {
	return m.role == model.Voter && m.process == down && !m.lost && !m.broken && !m.orphaned
}

// withSpareAsMember returns a copy of w whose last member is the spare.
func (w world) withSpareAsMember() *world {
	w.members[w.n], w.spare = w.spare.realMember, realSpare{wanted: w.spare.wanted}
	w.n++
	return &w
}

func (w *world) observeSpare(c *model.Cluster) {
	c.Spare = model.Spare{Wanted: w.spare.wanted, GracePeriod: testGracePeriod}
	if !w.spare.exists {
		return
	}
	m := w.withSpareAsMember().observeMember(w.n)
	m.Name = spareName
	if c.Spare.Members = []model.Member{m}; w.overdue && !c.Spare.IsReady() {
		c.Spare.UnreadyFor = time.Hour
	}
	for i := range c.Members {
		if m := &c.Members[i]; hasVanished(*w.memberNamed(m.Name)) {
			vanish(m)
		}
	}
}

func (w *world) isForSpare(s model.Step) bool {
	return s == model.Step(model.CreateSpare{}) || w.spare.exists && strings.Contains(fmt.Sprint(s), spareName)
}

// actOnSpare takes a step for the spare, and returns a complaint if the step is unsafe.
func (w *world) actOnSpare(step model.Step) string {
	s, isSafe := &w.spare, w.answers()
	switch step.(type) {
	case model.CreateSpare:
		isSafe = !s.exists && s.wanted && w.want >= 3 && w.reachable() == w.want
		s.exists, s.template = true, w.target()
	case model.AddLearner:
		isSafe = w.addLearner(&s.realMember) == nil
	case model.GrantEmptyStart:
		isSafe, s.granted = isSafe && s.role == model.Learner && !s.recorded, true
	case model.AdmitMember:
		isSafe, s.admitted, s.process, s.podTemplate = s.granted, true, starting, s.template
	case model.RecordMember:
		isSafe, s.recorded = s.process == up, true
	case model.EnlistSpare:
		isSafe = isSafe && s.process == up && !s.leaving
		*w = *w.withSpareAsMember()
	case model.MarkLeaving:
		s.leaving = true
	case model.Remove:
		isSafe = s.leaving && w.remove(&s.realMember) == nil
	case model.ConfirmRemoval:
		isSafe, s.removalConfirmed = s.role == model.Unlisted, true
	case model.DeleteMember:
		isSafe, *s = s.gone, realSpare{wanted: s.wanted}
	case model.PauseMember:
		isSafe, s.paused = w.want == 0, true
	default: // above all, a promotion
		isSafe = false
	}
	return unless(isSafe, "the step is not safe for the spare")()
}

// eachClusterWithSpare visits the clusters with up to three members in any state, others that serve, and a spare in any state.
func eachClusterWithSpare(visit func(*world)) {
	withSpares := func(w world) {
		for _, state := range spareStates {
			if state.role == model.Learner && w.learners() > 0 {
				continue
			}
			w.spare = realSpare{state, true, true}
			for _, w.want = range []int{0, 2, 3, 5} {
				visit(&w)
			}
		}
	}
	eachMultiset(0, 1, 3, func(w world) {
		for w.n <= maxSize {
			withSpares(w)
			w.members[w.n] = serving
			w.n++
		}
	})
}

// TestEveryClusterWithASpareReachesAStableState also stops members and the spare at random moments.
func TestEveryClusterWithASpareReachesAStableState(t *testing.T) {
	sim, dice := newSimulator(t), &dice{}
	eachClusterWithSpare(func(start *world) {
		w := *start
		w.advancesEveryReconcile, w.oldEtcd = dice.roll(2) == 0, dice.roll(4) == 0
		w.budgetSpent, w.manualReplacement, w.specTemplate = dice.roll(8) == 0, dice.roll(8) == 0, template(dice.roll(8)/7)
		if dice.roll(2) == 0 {
			w = sim.interrupt(w, dice)
		}
		if dice.roll(4) == 0 && w.spare.process == up {
			w.spare.process = down
		}
		sim.checkEnd(w)
		if f := sim.play(w); f.reason == "AsDesired" && f.end.hasReadySpare() != (w.want >= 3) {
			t.Fatalf("the spare does not match the spec:\n%s", describeWorld(&f.end))
		}
	})
}
