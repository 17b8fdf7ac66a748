package archive

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// listedKeys is how many keys of each outcome are listed without --list-all.
const listedKeys = 10

var outcomeTexts = [numOutcomes]struct {
	name, sign, reason string
	paint              ui.Paint
}{
	created:      {"Create", "+", "deleted since then", ui.Green},
	overwritten:  {"Overwrite", "~", "changed since then", ui.Yellow},
	deleted:      {"Delete", "-", "created since then", ui.Red},
	notMissing:   {"Skip", " ", "written since then, because of --only-missing", ui.Plain},
	leaseGone:    {"Skip", " ", "whose lease is gone; --renew-leases grants it again", ui.Plain},
	changedSince: {"Skip", "!", "that a client has changed after the plan", ui.Yellow},
	tooLarge:     {"Skip", "!", "too large for a request: raise spec.options.maxRequestBytes", ui.Red},
}

func (r *keyRestore) previewText(p ui.Page, d *difference, canUndo bool) string {
	asOf := fmt.Sprintf("%s, revision %d of timeline %s", ui.Time(r.archived.Time), r.archived.Revision, r.archived.Timeline)
	text := p.CommandField("Restore", fmt.Sprintf("%s in %s", r.keys, r.name), ui.Plain) +
		p.Field("As of", asOf, ui.Plain) +
		r.groupsText(p, d.groups)
	if d.equal > 0 {
		text += p.Field("Unchanged", ui.Plural(d.equal, "key"), ui.Plain)
	}
	for _, warning := range r.warnings(d, canUndo) {
		text += p.Field("Warning", warning, ui.Yellow)
	}
	switch {
	case len(d.pending()) == 0:
		return text + "\nThere is nothing to change.\n"
	case !r.apply:
		return text + "\nNothing was changed. To apply this plan:\n  " + p.ScopeCommands(r.applyCommand(d)) + "\n"
	case canUndo:
		present := archive.Point{Timeline: r.cluster.Status.ClusterID, Revision: cmp.Or(r.plannedAt, d.revision)}
		text += p.CommandField("Undo", r.restoreCommand(r.name, r.keys, present), ui.Plain)
	}
	return text + "\n"
}

func (r *keyRestore) warnings(d *difference, canUndo bool) (all []string) {
	for _, end := range r.archived.PassedOver {
		all = append(all, IgnoredTimelineText(end))
	}
	for _, notice := range r.archived.notices {
		if notice != "" {
			all = append(all, notice)
		}
	}
	if r.quotaProblem != "" {
		all = append(all, r.quotaProblem)
	}
	if len(r.archived.keys) == 0 {
		all = append(all, "no such key existed then: check the prefix and the time")
	}
	if d.leased > 0 {
		all = append(all, "this overwrites or deletes "+ui.Plural(d.leased, "key")+" with a lease, which a running client may hold as a lock")
	}
	if !canUndo && len(d.groups[overwritten])+len(d.groups[deleted]) > 0 {
		all = append(all, "the archive may lack the values that this overwrites or deletes. To keep them, take a snapshot first")
	}
	return all
}

// IgnoredTimelineText warns that the restore plan ignores the timeline with this end point.
func IgnoredTimelineText(end archive.Point) string {
	return fmt.Sprintf("the restore ignores timeline %[1]s, which reaches revision %[2]d at %[3]s: --timeline %[1]s selects it",
		end.Timeline, end.Revision, ui.Time(end.Time))
}

func (r *keyRestore) groupsText(p ui.Page, all groups) string {
	var out strings.Builder
	indent := strings.Repeat(" ", ui.Margin)
	for f, edits := range all {
		t := outcomeTexts[f]
		if len(edits) > 0 {
			out.WriteString(p.Field(t.name, ui.Plural(len(edits), "key")+" "+t.reason, ui.Plain))
		}
		for i, e := range edits {
			if i == listedKeys && !r.listAll {
				out.WriteString(indent + p.Paint("  and "+ui.Number(len(edits)-i)+" more (--list-all)", ui.Dim) + "\n")
				break
			}
			out.WriteString(indent + p.Paint(t.sign+" "+ui.Key(e.Key), t.paint) + "\n")
		}
	}
	return out.String()
}

// applyCommand names revisions instead of times, so that it means the same whenever it runs.
func (r *keyRestore) applyCommand(d *difference) string {
	text := r.restoreCommand(r.name, r.keys, r.archived.Point)
	if r.onlyMissing {
		text += " --only-missing"
	}
	if r.renewLeases {
		text += " --renew-leases"
	}
	return fmt.Sprintf("%s --planned-at %d --apply", text, cmp.Or(r.plannedAt, d.revision))
}
