package status

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plugin/ui"
)

// PointText describes a point of an archive, which may be nil.
func PointText(p *v1alpha2.ArchivePoint) string {
	if p == nil {
		return "no known point"
	}
	return fmt.Sprintf("revision %s of timeline %s, as of %s", ui.Number(p.Revision), p.Timeline, ui.Time(p.Time.Time))
}

func standbyText(st *v1alpha2.StandbyStatus, p ui.Page) string {
	switch {
	case st == nil || st.Reached == nil:
		return ""
	case st.Ended:
		return p.Field("Standby", PointText(st.Reached)+"; the primary has stopped there", ui.Plain)
	case st.LagSeconds > 0:
		return p.Field("Standby", PointText(st.Reached)+"; "+ui.Seconds(st.LagSeconds)+strings.TrimSuffix(" behind: "+st.Message, ": "),
			ui.Yellow)
	}
	return p.Field("Standby", PointText(st.Reached), ui.Plain)
}
