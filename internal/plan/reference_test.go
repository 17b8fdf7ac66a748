package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plantest"
)

// TestRulesPageIsUpToDate compares a page of docs/reference with the text that this file generates from the table of rules.
// With -rewrite, the flag that also records the scenarios, it writes the page first.
func TestRulesPageIsUpToDate(t *testing.T) {
	plantest.CheckReference(t, "rules.md", rulesPage())
}

const steadyDoc = "No step is needed: the cluster matches its spec."

func rulesPage() string {
	var b strings.Builder
	b.WriteString(`# Rules

The operator tries these rules in order, takes at most one step, and then observes the cluster again. A rule that waits blocks only
the kinds of later steps that its row names. If no step is left, the status reports the first wait. ` + "`kubectl etcd explain CLUSTER`" + `
shows which rule decides now.

| Kind of step | Meaning |
|---|---|
`)
	for _, kind := range workKinds {
		fmt.Fprintf(&b, "| %s | %s |\n", kind.name, kind.doc)
	}
	b.WriteString(`
A rule that *interrupts* a member has to meet the [invariants](invariants.md#to-interrupt-a-member). One that *needs a slot* waits
for [other clusters](../operations/fleets.md). If a rule *may fail*, others continue when its step is refused. During a join, only the rules
run whose rows say so.
`)
	number := 0
	for _, s := range stages {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| | Rule | Meaning | Steps | Blocks | Notes |\n|---|---|---|---|---|---|\n", s.name, s.doc)
		for _, r := range s.rules {
			number++
			fmt.Fprintf(&b, "| %d | `%s` | %s | %s | %s | %s |\n", number, r.name, r.doc, workText(r.does), workText(r.blocks), notesOf(r))
		}
	}
	fmt.Fprintf(&b, "| %d | `steady` | %s | | | |\n", len(rules)+1, steadyDoc)
	return b.String()
}

var workKinds = []struct {
	work
	name, doc string
}{
	{records, "records", "Statuses, owners, labels and annotations"},
	{room, "room", "More memory, larger volumes, and compaction"},
	{repairs, "repairs", "Everything that gives the cluster its desired members, and makes them healthy"},
	{rollouts, "rollouts", "New settings and versions for members that serve"},
	{upkeep, "upkeep", "Moves, requested defragmentations, and the deletion of old volumes"},
	{spares, "spares", "A new spare"},
}

func workText(w work) string {
	if w == allWork {
		return "all"
	}
	var names []string
	for _, kind := range workKinds {
		if w&kind.work != 0 {
			names = append(names, kind.name)
		}
	}
	return strings.Join(names, ", ")
}

func notesOf(r rule) string {
	notes := map[string]bool{
		"interrupts": r.interrupts != 0, "needs a slot": r.slot != 0, "may fail": r.mayFail,
		"also in a join": r.join == alsoInJoin, "only in a join": r.join == onlyInJoin,
	}
	maps.DeleteFunc(notes, func(_ string, applies bool) bool { return !applies })
	return strings.Join(slices.Sorted(maps.Keys(notes)), ", ")
}

func TestRulesAreDescribedOnce(t *testing.T) {
	describe := plantest.DescribedOnce(t, "rules")
	for _, r := range rules {
		describe(r.name, r.doc)
	}
}
