package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// rule is a row of the table in rules.go. Next enforces what the row declares, whatever decide returns.
type rule struct {
	name, doc string
	decide    func(model.Cluster) (model.Decision, bool)

	does       work               // the kind of its steps; none if it only waits
	blocks     work               // the kinds of later steps that are blocked while it waits
	interrupts model.Interruption // how its steps keep a member from serving; none forbids such steps
	slot       model.Slot         // the concurrency slot that it needs
	mayFail    bool               // if its step is refused, the next rule runs: a Service quota must not delay a replacement
	join       joinMode

	laterWork work // the kinds of the steps of all later rules
}

// work is a set of kinds of steps.
type work uint8

const (
	records  work = 1 << iota // statuses, owners, labels and annotations
	room                      // more memory, larger volumes, and compaction
	repairs                   // everything that gives the cluster its desired members, and makes them healthy
	rollouts                  // new settings and versions for members that serve
	upkeep                    // moves, requested defragmentations, and the deletion of old volumes
	spares                    // a new spare

	plannedWork = rollouts | upkeep | spares
	memberWork  = repairs | plannedWork
	allWork     = records | room | memberWork
)

// joinMode says whether a rule runs during a join. By default it does not: most rules assume that the operator runs every member.
type joinMode uint8

const (
	notInJoin joinMode = iota
	alsoInJoin
	onlyInJoin
)

var (
	ordinaryRules   = rulesExcept(rules, onlyInJoin)
	rulesDuringJoin = rulesExcept(rules, notInJoin)
)

func rulesExcept(all []rule, mode joinMode) []rule {
	active := slices.DeleteFunc(slices.Clone(all), func(r rule) bool { return r.join == mode })
	for i := len(active) - 1; i > 0; i-- {
		active[i-1].laterWork = active[i].laterWork | active[i].does
	}
	return active
}

func activeRules(c model.Cluster) []rule {
	if c.Join != nil {
		return rulesDuringJoin
	}
	return ordinaryRules
}

// ruleNamed returns the rule "steady" for an unknown name: a decision has that name if no rule applies.
func ruleNamed(name string) rule {
	if i := slices.IndexFunc(rules, func(r rule) bool { return r.name == name }); i >= 0 {
		return rules[i]
	}
	return rule{name: "steady", doc: "No step is needed: the cluster matches its spec."}
}

// mattersDespite reports whether r can still change the decision after an earlier rule's wait: by taking a step, or by blocking a later
// one.
func (r *rule) mattersDespite(blocked work) bool {
	affected := r.does | (r.blocks & r.laterWork)
	return affected&^blocked != 0
}

// enforce returns d, or a wait if d has no concurrency slot or the gate refuses its step. It also returns the work that a wait blocks.
// It returns the zero Decision if a later rule reports the wait.
func (r *rule) enforce(c model.Cluster, d model.Decision) (model.Decision, work) {
	d.Rule = r.name
	if isSlotNeeded(r.slot, c, d) {
		d.Slot = r.slot
		if why := c.NoSlot[r.slot]; why != "" {
			return awaitSlot(d, why)
		}
	}
	if refusal := safety.Check(c, d.Step, r.interrupts); !refusal.Allowed() {
		message := fmt.Sprintf("%s; this step is blocked: %s", d.Message, refusal)
		d, _ = model.WaitForInvariant(safety.RefusalReason(d.Step), message, refusal, progress.RetryDelay)
		d.Rule = r.name
	}
	return d, r.blocks
}
