package status

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// overdueSeconds is how long the operator may take for a step that is due. It covers the longest requeue interval (30 s)
// and a leader election among the operator's replicas.
const overdueSeconds = 60

// Explain evaluates the operator's rules on an observation. It is pure.
func Explain(o *remote.Observation) Explanation {
	e := Explanation{
		APIVersion: cli.Schema, Kind: "Explanation",
		Name: o.Cluster.Name, Namespace: o.Cluster.Namespace,
		Operator: PublishedSummary(o.Cluster), OperatorAgeSeconds: statusAgeSeconds(o.Cluster, o.At), Verdicts: []Verdict{},
	}
	if o.State != nil {
		e.Rollout, _ = buildRollout(o, e.Operator)
	}
	if o.Unreachable != nil {
		e.Notes = append(e.Notes, "cannot reach the members, so the rules cannot be evaluated: "+remote.ShortError(o.Unreachable))
		return e
	}
	e.Notes = append(measurementNotes(o.PlannerInput), buildNotes(o, e.OperatorAgeSeconds)...)
	e.Decision = DecisionOf(o.Decision)
	e.Verdicts = buildVerdicts(o.PlannerInput)
	computed := summaryOf(o.Decision)
	e.Agrees = e.Operator.Behind == "" && computed.Outlook == e.Operator.Outlook && computed.Reason == e.Operator.Reason
	if !e.Agrees {
		e.Difference = explainDifference(e)
	}
	return e
}

// DecisionOf describes a decision of the operator's rules.
func DecisionOf(d model.Decision) *Decision {
	return &Decision{
		Summary: Summary{d.Status.String(), d.Reason, d.Message},
		Rule:    d.Rule, RuleDoc: plan.RuleDoc(d.Rule), Step: stepText(d.Step),
		Refusal: d.Refusal.String(), RecheckSeconds: d.RequeueAfter.Seconds(),
	}
}

// explainDifference returns the likely causes why the operator's last reported decision differs from the one that the plugin has made.
func explainDifference(e Explanation) string {
	switch {
	case e.Operator.followsFromMeasurements():
		return "that step is based on the operator's measurements, which this command does not have"
	case e.OperatorAgeSeconds == nil:
		return "the operator has not reported anything yet: it is starting, not running, or not responsible for this namespace"
	case e.Decision.Step != "" && *e.OperatorAgeSeconds > overdueSeconds:
		return fmt.Sprintf("a step is due, but the operator has not reported anything for %s: "+
			"it is not running, lacks permissions, or sees a different state than this command; check its logs",
			ui.Seconds(*e.OperatorAgeSeconds))
	case e.Operator.Outlook == progress.Progressing.String():
		return "the operator is making changes, and may be between two steps"
	}
	return "the operator reconciles at least every 30 s: if its decision still differs in a minute, it is not running, or sees a " +
		"different state than this command"
}

// stepText names a step with its arguments, for example "Promote demo-abc12". It is empty if there is no step.
func stepText(s model.Step) string {
	if _, nothing := s.(model.Nothing); nothing || s == nil {
		return ""
	}
	value := reflect.ValueOf(s)
	text := []string{model.StepName(s)}
	for i := range value.NumField() {
		switch field := value.Field(i).Interface().(type) {
		case model.Ref:
			text = append(text, field.Name)
		case uint64:
			text = append(text, observe.FormatID(field))
		case bool:
			if field {
				text = append(text, "as "+strings.ToLower(value.Type().Field(i).Name))
			}
		default:
			text = append(text, fmt.Sprint(field))
		}
	}
	return strings.Join(text, " ")
}

// buildVerdicts lists which changes of each member the rules allow now, and whether a new member can be added.
func buildVerdicts(c model.Cluster) []Verdict {
	out := []Verdict{verdictOf("", "add", safety.MayAdd(c, model.Member{}))}
	for _, m := range c.Members {
		switch {
		case m.Role == model.Learner:
			out = append(out, verdictOf(m.Name, "promote", safety.MayPromote(c, m)), verdictOf(m.Name, "remove", safety.MayRemove(c, m)))
		case m.Role == model.Voter:
			out = append(out, verdictOf(m.Name, "remove", safety.MayRemove(c, m)))
		case !m.Leaving():
			out = append(out, verdictOf(m.Name, "add", safety.MayAdd(c, m)))
		}
	}
	for _, s := range c.UnknownMembers {
		m := model.Member{ID: s.ID, Role: model.Voter}
		if s.Learner {
			m.Role = model.Learner
		}
		out = append(out, verdictOf(observe.FormatID(s.ID), "remove", safety.MayRemove(c, m)))
	}
	return out
}

func verdictOf(member, change string, no model.Refusal) Verdict {
	return Verdict{Member: member, Change: change, Allowed: no.Allowed(), Invariant: no.Invariant, Why: no.Why}
}
