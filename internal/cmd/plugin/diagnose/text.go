package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

// listedClusters is how many clusters are named for one check.
const listedClusters = 10

var severityPaints = map[doctor.Severity]ui.Paint{doctor.Problem: ui.Red, doctor.Warning: ui.Yellow}

// Text renders the findings and notes. Those of several clusters are grouped by check.
func (l ReportList) Text(p ui.Page) string {
	var parts []string
	switch {
	case len(l.Items) == 1:
		parts = append(parts, l.clusterText(p, l.Items[0]))
	case len(l.Items) > 1:
		parts = l.checkTexts(p)
	case l.selector != nil && l.selector.IsSet():
		parts = append(parts, l.selector.NoMatch())
	default:
		parts = append(parts, "There is no EtcdCluster here; use -A for all namespaces.\n")
	}
	for _, r := range l.Retained {
		parts = append(parts, r.text(p))
	}
	if l.Note != "" {
		parts = append(parts, p.Field("Note", l.Note, ui.Dim))
	}
	return strings.Join(parts, "\n")
}

// pageFor makes the commands in a text name the namespace of a cluster.
func (l ReportList) pageFor(p ui.Page, d Report) ui.Page {
	if l.allNamespaces {
		p.Namespace = d.Namespace
	}
	return p
}

func remediationText(p ui.Page, f doctor.Finding) string {
	return p.Field("", strings.ReplaceAll(f.Remediation, "`", ""), ui.Plain)
}

func (l ReportList) clusterText(p ui.Page, d Report) string {
	var b strings.Builder
	p = l.pageFor(p, d)
	fmt.Fprintf(&b, "%s (%s)\n", p.Paint(d.Name, ui.Bold), d.Namespace)
	for _, f := range d.Findings {
		b.WriteString(p.Field(string(f.Severity), f.Check+": "+f.Evidence, severityPaints[f.Severity]) + remediationText(p, f))
	}
	switch {
	case len(d.Findings)+len(d.Notes)+len(l.Note) == 0:
		fmt.Fprintf(&b, "%d checks have found nothing.\n", len(doctor.Checks))
	case len(d.Findings) == 0:
		b.WriteString("Some checks were not possible. The others have found nothing.\n")
	}
	for _, text := range d.Notes {
		b.WriteString(p.Field("Note", text, ui.Dim))
	}
	return b.String()
}

// checkTexts returns a paragraph for each check that has found something, one for each note, and a summary.
func (l ReportList) checkTexts(p ui.Page) (parts []string) {
	for _, check := range doctor.Checks {
		if text := l.checkText(p, check); text != "" {
			parts = append(parts, text)
		}
	}
	var notes []string
	noted := map[string][]string{}
	affected := 0
	for _, d := range l.Items {
		for _, note := range d.Notes {
			if noted[note] == nil {
				notes = append(notes, note)
			}
			noted[note] = append(noted[note], l.nameOf(d))
		}
		if len(d.Findings) > 0 {
			affected++
		}
	}
	for _, note := range notes {
		parts = append(parts, p.Field("Note", nameList(noted[note])+": "+note, ui.Dim))
	}
	return append(parts, fmt.Sprintf("Checked %s: %s with findings.\n", ui.Plural(len(l.Items), "cluster"), ui.Number(affected)))
}

// checkText has a line for each cluster. Advice follows the first cluster that needs it, and is not repeated with other names.
func (l ReportList) checkText(p ui.Page, check doctor.Check) string {
	var lines strings.Builder
	found, isAdvised := 0, map[string]bool{}
	for _, d := range l.Items {
		i := slices.IndexFunc(d.Findings, func(f doctor.Finding) bool { return f.Check == check.Name })
		if i < 0 {
			continue
		}
		found++
		if found > listedClusters {
			continue
		}
		f, own := d.Findings[i], l.pageFor(p, d)
		lines.WriteString(own.Field("", l.nameOf(d)+": "+f.Evidence, ui.Plain))
		if advice := withoutNames(f.Remediation, d); !isAdvised[advice] {
			isAdvised[advice] = true
			lines.WriteString(own.Field("", strings.ReplaceAll(f.Remediation, "`", ""), ui.Dim))
		}
	}
	if found == 0 {
		return ""
	}
	if found > listedClusters {
		lines.WriteString(p.Field("", "and "+ui.Number(found-listedClusters)+" more (-o json)", ui.Dim))
	}
	return p.Field(string(check.Severity), check.Name+" in "+ui.Plural(found, "cluster"), severityPaints[check.Severity]) + lines.String()
}

func withoutNames(advice string, d Report) string {
	words := strings.FieldsFunc(advice, func(c rune) bool { return c == ' ' || c == '`' })
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == d.Name || word == d.Namespace }), " ")
}

func (l ReportList) nameOf(d Report) string {
	if l.allNamespaces {
		return d.Namespace + "/" + d.Name
	}
	return d.Name
}

func nameList(names []string) string {
	if more := len(names) - listedClusters; more > 0 {
		return strings.Join(names[:listedClusters], ", ") + " and " + ui.Number(more) + " more"
	}
	return strings.Join(names, ", ")
}
