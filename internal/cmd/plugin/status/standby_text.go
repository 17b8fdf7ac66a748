package status

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// PointText describes a restore point in an archive. p may be nil.
func PointText(p *v1alpha2.ArchivePoint) string {
	if p == nil {
		return "no known point"
	}
	return fmt.Sprintf("revision %s of timeline %s, as of %s", ui.Number(p.Revision), p.Timeline, ui.Time(p.Time.Time))
}

// DifferencesText lists how a standby differs from its primary. c may be nil.
func DifferencesText(c *v1alpha2.StandbyComparison, p ui.Page) string {
	var out strings.Builder
	label := "Differs"
	for _, text := range cmp.Or(c, &v1alpha2.StandbyComparison{}).Differences {
		out.WriteString(p.Field(label, text, ui.Yellow))
		label = ""
	}
	return out.String()
}

// NewerText describes a timeline with writes that a standby lacks.
func NewerText(end v1alpha2.ArchivePoint, p ui.Page) string {
	return p.Field("Newer", fmt.Sprintf("timeline %s has diverging data, up to revision %s at %s", end.Timeline, ui.Number(end.Revision),
		ui.Time(end.Time.Time)), ui.Red)
}

// promotedText renders the warnings after a promotion: split brain, and users that differ from spec.auth.
func promotedText(s *Cluster, p ui.Page) (out string) {
	if s.SplitBrain != "" {
		out += p.Field("Warning", s.SplitBrain, ui.Red)
	}
	if s.AccessKept != "" {
		out += p.Field("Access", s.AccessKept, ui.Yellow)
	}
	return out
}

func standbyText(st *v1alpha2.StandbyStatus, p ui.Page) string {
	if st == nil || st.Reached == nil {
		return ""
	}
	var out strings.Builder
	out.WriteString(reachedText(st, p))
	for _, end := range cmp.Or(st.Comparison, &v1alpha2.StandbyComparison{}).Newer {
		out.WriteString(NewerText(end, p))
	}
	return out.String() + DifferencesText(st.Comparison, p)
}

func reachedText(st *v1alpha2.StandbyStatus, p ui.Page) string {
	switch {
	case st.Ended:
		return p.Field("Standby", PointText(st.Reached)+"; the primary has stopped there", ui.Plain)
	case st.LagSeconds > 0:
		return p.Field("Standby", PointText(st.Reached)+"; "+ui.Seconds(st.LagSeconds)+strings.TrimSuffix(" behind: "+st.Message, ": "),
			ui.Yellow)
	}
	return p.Field("Standby", PointText(st.Reached), ui.Plain)
}
