package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// Text renders a Proposal as text.
func (r Proposal) Text(p ui.Page) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s (%s)   %s\n", p.Paint(r.Name, ui.Bold), r.Namespace, p.Paint(r.title(), ui.Bold))
	if len(r.Checks) > 0 {
		out.WriteString("\n" + checkTable(r.Checks, p) + "\n")
	}
	if r.Refused != "" {
		out.WriteString(p.Field("Refused", r.Refused, ui.Red))
	}
	if r.Refused == "" {
		orderText(&out, r, p)
	}
	for _, note := range r.Notes {
		out.WriteString(p.Field("Note", note, ui.Dim))
	}
	return out.String()
}

// orderText renders the order of the members, and the effects.
func orderText(out *strings.Builder, r Proposal, p ui.Page) {
	if d := r.First; d != nil {
		defer func() { out.WriteString(d.Field("Decision", p)) }()
	}
	switch {
	case r.CancelsPending:
		out.WriteString(p.Field("Order", fmt.Sprintf("no member is restarted: all of them run %s, and the change to %s is cancelled",
			r.ToVersion, r.FromVersion), ui.Plain))
		return
	case len(r.Order) == 0:
		out.WriteString(p.Field("Order", "no member is restarted: all of them are up to date", ui.Plain))
		return
	}
	if r.ViaVersion != "" {
		out.WriteString(p.Field("Steps", fmt.Sprintf("all members get %s first, then %s", r.ViaVersion, r.ToVersion), ui.Yellow))
	}
	out.WriteString(p.Field("Order", r.order(), ui.Plain))
	if r.Down {
		out.WriteString(p.Field("Downgrade", "until it is finished, no member can join or be replaced", ui.Yellow))
	}
	out.WriteString(impactText(r, p))
}

// impactText renders the effects on clients, and the duration.
func impactText(r Proposal, p ui.Page) string {
	if r.Manual {
		return p.Field("Manual", "members are updated when you delete their Pods (spec.updateStrategy is OnDelete)", ui.Yellow)
	}
	impact := ""
	if r.Outage != "" {
		impact = p.Field("Outage", r.Outage, ui.Yellow)
	}
	if r.EstimateSeconds == 0 { // the cluster is paused
		return impact
	}
	impact = cmp.Or(impact, p.Field("Impact", "one member at a time; the cluster stays available", ui.Plain))
	return impact + p.Field("Estimate", fmt.Sprintf("about %s, plus any wait for volumes, images or the rollouts of other clusters",
		ui.Seconds(r.EstimateSeconds)), ui.Plain)
}

// title names the proposed change, for example "3.6.16 -> 3.7.4".
func (r Proposal) title() string {
	switch {
	case r.ViaVersion != "":
		return r.FromVersion + " -> " + r.ViaVersion + " -> " + r.ToVersion
	case r.FromVersion != r.ToVersion:
		return r.FromVersion + " -> " + r.ToVersion
	case slices.Contains(r.Changes, "restartedAt"):
		return "restart, version " + r.ToVersion
	}
	return "version " + r.ToVersion + ", unchanged"
}

// order lists the members in their order.
func (r Proposal) order() string {
	parts := make([]string, len(r.Order))
	for i, update := range r.Order {
		parts[i] = update.Member
		if update.Replaced {
			parts[i] += " (replaced)"
		}
		if update.Leads && len(r.Order) > 1 {
			parts[i] = "then the leader " + parts[i] + ", after it has transferred leadership"
		}
	}
	return strings.Join(parts, ", ")
}

func checkTable(checks []Check, p ui.Page) string {
	t := &ui.Table{Fold: true, Columns: []ui.Column{{Head: "CHECK"}, {Head: "RESULT"}, {Head: "DETAILS"}}}
	for _, c := range checks {
		result := ui.Cell{Text: "ok", Paint: ui.Green}
		switch {
		case c.Later:
			result = ui.Cell{Text: "pending", Paint: ui.Yellow}
		case !c.OK:
			result = ui.Cell{Text: "failed", Paint: ui.Red}
		}
		t.Add(ui.Cell{Text: c.Name}, result, ui.Cell{Text: ui.OrDash(c.Message)})
	}
	return t.Render(p)
}
