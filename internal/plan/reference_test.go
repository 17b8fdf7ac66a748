package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/plantest"
)

// TestRulesPageIsUpToDate compares a page of docs/reference with the text that this file generates from the table of rules.
// With -rewrite, the flag that also records the scenarios, it writes the page first.
func TestRulesPageIsUpToDate(t *testing.T) {
	plantest.CheckReference(t, "rules.md", rulesPage())
}

// TestInvariantPagesAreUpToDate compares two pages of docs/reference with the text that this file generates from the tables of invariants
// and of evidence. With -rewrite, it writes the pages first.
func TestInvariantPagesAreUpToDate(t *testing.T) {
	plantest.CheckReference(t, "invariants.md", invariantsPage())
	plantest.CheckReference(t, "evidence.md", evidencePage())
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

var invariantLists = map[string][]Invariant{
	"To add a member as a learner":    AdditionInvariants,
	"To promote a learner to a voter": PromotionInvariants,
	"To remove a member":              RemovalInvariants,
	"To replace a member":             ReplacementInvariants,
	"To let an external member stop":  stopInvariants,
	"To remove an external member":    retirementInvariants,
}

func invariantsPage() string {
	var b strings.Builder
	b.WriteString(`# Invariants

The operator changes or interrupts a member, and deletes or copies data, only if all invariants of the change hold. Otherwise the message
names the first one that does not, with the numbers. A member whose state is unknown counts as unhealthy.
`)
	for _, title := range slices.Sorted(maps.Keys(invariantLists)) {
		fmt.Fprintf(&b, "\n## %s\n\n| Invariant | Meaning |\n|---|---|\n", title)
		for _, inv := range invariantLists[title] {
			fmt.Fprintf(&b, "| `%s` | %s |\n", inv.Name, inv.Doc)
		}
	}
	b.WriteString("\n## To delete or copy data\n\n| Invariant | Meaning |\n|---|---|\n")
	for _, inv := range []dataInvariant{newestCopyStays, notWrong} {
		fmt.Fprintf(&b, "| `%s` | %s |\n", inv.name, inv.doc)
	}
	return b.String() + interruptionsSection()
}

func interruptionsSection() string {
	var b strings.Builder
	b.WriteString(`
## To interrupt a member

A member does not respond while it restarts or is defragmented, and it delays writes while its data is compared. A restart needs no quorum
if the member is down anyway, or if members reject each other's certificates.

| Invariant | Meaning | Restart | Defragmentation of a full database | EtcdDefrag | kubectl etcd defrag | Comparison | ` +
		"Stop of an orphaned member |" + `
|---|---|---|---|---|---|---|---|
`)
	for _, inv := range interruptionInvariants {
		fmt.Fprintf(&b, "| `%s` | %s |", inv.Name, inv.Doc)
		for _, by := range []Interruption{Restart, FullDefrag, RequestedDefrag, ManualDefrag, Comparison, HandOver} {
			b.WriteString(map[bool]string{true: " yes |", false: " |"}[inv.before&by != 0])
		}
		b.WriteString("\n")
	}
	return b.String()
}

func evidencePage() string {
	var b strings.Builder
	b.WriteString(`# Evidence

This table lists all failures of a member by the reason in ` + "`status.failure.reason`" + ` of its EtcdMember, and says when the member is
replaced. It is replaced only if the others can do without it: see the invariants for removing a member. At most
` + "`spec.memberReplacement.maxPerHour`" + ` replacements begin within an hour. Those marked "paced" begin at least a minute apart.

| Reason | Meaning | Replaced |
|---|---|---|
`)
	for _, class := range EvidenceClasses {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", class.Reason, class.Doc, remedyText(class))
	}
	return b.String()
}

// remedyText returns when a class of failures leads to a replacement.
func remedyText(class Evidence) string {
	if class.Remediation != Replace {
		return "never"
	}
	var when []string
	if class.Times > 0 {
		when = append(when, fmt.Sprintf("after %d failures in a row", class.Times))
	}
	if class.Grace > 0 {
		when = append(when, fmt.Sprintf("after %s", class.Grace))
	}
	if class.ByNode {
		when = append(when, "after `nodeLossGracePeriodSeconds`")
	}
	if class.RestartFirst {
		when = append(when, "if a restart has not helped")
	}
	if class.Compared {
		when = append(when, "once the others are found to hold the same data")
	}
	if len(when) == 0 {
		when = append(when, "at once")
	}
	if class.MayBeInfraFault {
		when = append(when, "paced")
	}
	return strings.Join(when, ", ")
}

func TestRulesAreDescribedOnce(t *testing.T) {
	describe := plantest.DescribedOnce(t, "rules")
	for _, r := range rules {
		describe(r.name, r.doc)
	}
}

func TestInvariantsAreDescribedOnce(t *testing.T) {
	describe := plantest.DescribedOnce(t, "evidence")
	for _, class := range EvidenceClasses {
		describe(class.Reason, class.Doc)
	}
	describe = plantest.DescribedOnce(t, "interruptions")
	for _, inv := range interruptionInvariants {
		describe(inv.Name, inv.Doc)
	}
	for name, list := range invariantLists {
		describe = plantest.DescribedOnce(t, name)
		for _, inv := range list {
			describe(inv.Name, inv.Doc)
		}
	}
}
