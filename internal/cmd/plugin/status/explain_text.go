package status

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Text renders an Explanation as text.
func (e Explanation) Text(p ui.Page) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s (%s)\n", p.Paint(e.Name, ui.Bold), e.Namespace)
	if e.Decision != nil {
		decisionText(&out, *e.Decision, p)
	}
	out.WriteString(rolloutText(e.Rollout, e.Operator, p))
	publishedText(&out, e, p)
	for _, note := range e.Notes {
		out.WriteString(p.Field("Note", note, ui.Dim))
	}
	verdictText(&out, e.Verdicts, p)
	return out.String()
}

func decisionText(out *strings.Builder, d Decision, p ui.Page) {
	step := d.Step
	if step == "" {
		step = "none"
	}
	out.WriteString(d.Field("Decision", p))
	out.WriteString(p.Field("Rule", d.Rule+": "+d.RuleDoc, ui.Plain))
	if d.Refusal != "" {
		out.WriteString(p.Field("Refused", d.Refusal, ui.Red))
	}
	out.WriteString(p.Field("Step", step, ui.Plain))
	out.WriteString(p.Field("Next", nextText(d), ui.Plain))
	if known, _ := reasons.Find("Clusters", d.Reason); known.Do != "" {
		out.WriteString(p.Field("Advice", reasons.Plain(known.Do), ui.Plain))
	}
}

func nextText(d Decision) string {
	switch {
	case d.Step != "" && d.RecheckSeconds == 0:
		return "reconciles again immediately after the step"
	case d.Step != "":
		return fmt.Sprintf("reconciles again %gs after the step", d.RecheckSeconds)
	case d.Outlook == progress.Stalled.String():
		return fmt.Sprintf("needs manual action; reconciles again in %gs, or when something changes", d.RecheckSeconds)
	}
	return fmt.Sprintf("reconciles again in %gs, or when something changes", d.RecheckSeconds)
}

// publishedText renders the last decision that the operator has published, and how it differs from the one that the plugin has just made.
func publishedText(out *strings.Builder, e Explanation, p ui.Page) {
	ago := ""
	if e.OperatorAgeSeconds != nil {
		ago = fmt.Sprintf(" %s ago", ui.Seconds(*e.OperatorAgeSeconds))
	}
	label := "Operator" // only on the first line
	write := func(text string, with ui.Paint) {
		if text != "" {
			out.WriteString(p.Field(label, text, with))
			label = ""
		}
	}
	switch {
	case e.Agrees:
		write("made the same decision"+ago, ui.Green)
	case e.Operator.Reason != "":
		write(fmt.Sprintf("last decision%s: %s", ago, e.Operator.sentence()), ui.Yellow)
	}
	write(e.Operator.Behind, ui.Red)
	write(e.Difference, ui.Plain)
}

// verdictText renders which changes of the members are allowed now, and which rule forbids the others.
func verdictText(out *strings.Builder, verdicts []Verdict, p ui.Page) {
	if len(verdicts) == 0 {
		return
	}
	t := &ui.Table{Fold: true, Columns: []ui.Column{{Head: "MEMBER"}, {Head: "CHANGE"}, {Head: "ALLOWED"}, {Head: "REASON"}}}
	for _, v := range verdicts {
		member, allowed, reason, with := v.Member, "no", "violates "+v.Invariant+": "+v.Why, ui.Red
		if member == "" {
			member = "(new member)"
		}
		if v.Allowed {
			allowed = "yes"
			reason = "no rule forbids it"
			with = ui.Green
		}
		t.Add(ui.Cell{Text: member}, ui.Cell{Text: v.Change}, ui.Cell{Text: allowed, Paint: with}, ui.Cell{Text: reason})
	}
	out.WriteString("\n" + t.Render(p))
}
