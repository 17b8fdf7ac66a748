package plugin

import (
	"fmt"
	"slices"
	"strings"
)

// proposalText renders a Proposal as text.
func proposalText(r Proposal, p page) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s (%s)   %s\n", p.paint(r.Name, bold), r.Namespace, p.paint(r.title(), bold))
	if len(r.Checks) > 0 {
		out.WriteString("\n" + checkTable(r.Checks, p) + "\n")
	}
	if r.Refused != "" {
		out.WriteString(p.field("Refused", r.Refused, red))
	}
	if r.Refused == "" {
		orderText(&out, r, p)
	}
	for _, note := range r.Notes {
		out.WriteString(p.field("Note", note, dim))
	}
	return out.String()
}

// orderText renders the order of the members, and the effects.
func orderText(out *strings.Builder, r Proposal, p page) {
	if d := r.First; d != nil {
		defer func() { out.WriteString(p.field("Decision", d.sentence(), statusPaint(d.Outlook))) }()
	}
	switch {
	case r.TakenBack:
		out.WriteString(p.field("Order", fmt.Sprintf("no member is restarted: all of them run %s, and the change to %s is cancelled",
			r.ToVersion, r.FromVersion), plain))
		return
	case len(r.Order) == 0:
		out.WriteString(p.field("Order", "no member is restarted: all of them have these settings already", plain))
		return
	}
	if r.ViaVersion != "" {
		out.WriteString(p.field("Steps", fmt.Sprintf("all members get %s first, then %s", r.ViaVersion, r.ToVersion), yellow))
	}
	out.WriteString(p.field("Order", r.order(), plain))
	if r.Down {
		out.WriteString(p.field("Downgrade", "until it is finished, no member can join or be replaced", yellow))
	}
	out.WriteString(impactText(r, p))
}

// impactText renders the effects on clients, and the duration.
func impactText(r Proposal, p page) string {
	if r.ByHand {
		return p.field("By hand", "members are updated when you delete their Pods (spec.updateStrategy is OnDelete)", yellow)
	}
	impact := p.field("Impact", "one member at a time; the cluster stays available", plain)
	if r.Outage != "" {
		impact = p.field("Outage", r.Outage, yellow)
	}
	return impact + p.field("Estimate", fmt.Sprintf("about %s, plus the time to pull missing images",
		duration(r.EstimateSeconds)), plain)
}

// title names the proposed change, for example "3.6.16 -> 3.7.3".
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
	for i, stop := range r.Order {
		parts[i] = stop.Member
		if stop.Replaced {
			parts[i] += " (replaced)"
		}
		if stop.Leads && len(r.Order) > 1 {
			parts[i] = "then the leader " + parts[i] + ", after it has transferred leadership"
		}
	}
	return strings.Join(parts, ", ")
}

func checkTable(checks []Check, p page) string {
	t := &table{fold: true, columns: []column{{head: "CHECK"}, {head: "RESULT"}, {head: "DETAILS"}}}
	for _, c := range checks {
		result := cell{"ok", green}
		switch {
		case c.Later:
			result = cell{"pending", yellow}
		case !c.OK:
			result = cell{"failed", red}
		}
		t.add(cell{text: c.Name}, result, cell{text: orDash(c.Message)})
	}
	return t.render(p)
}
