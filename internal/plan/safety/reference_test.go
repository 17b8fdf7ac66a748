package safety

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plantest"
)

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
		for _, by := range []model.Interruption{
			model.Restart, model.FullDefrag, model.RequestedDefrag, model.ManualDefrag, model.Comparison, model.HandOver,
		} {
			b.WriteString(map[bool]string{true: " yes |", false: " |"}[inv.before&by != 0])
		}
		b.WriteString("\n")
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

var invariantLists = map[string][]Invariant{
	"To add a member as a learner":    additionInvariants,
	"To promote a learner to a voter": promotionInvariants,
	"To remove a member":              removalInvariants,
	"To replace a member":             replacementInvariants,
	"To let an external member stop":  stopInvariants,
	"To remove an external member":    externalRemovalInvariants,
}

// TestInvariantPagesAreUpToDate compares two pages of docs/reference with the text that this file generates from the tables of invariants
// and of evidence. With -rewrite, it writes the pages first.
func TestInvariantPagesAreUpToDate(t *testing.T) {
	plantest.CheckReference(t, "invariants.md", invariantsPage())
	plantest.CheckReference(t, "evidence.md", evidencePage())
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
