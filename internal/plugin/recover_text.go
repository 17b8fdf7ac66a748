package plugin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func noLossText(c *v1alpha2.EtcdCluster) string {
	if r := resource.ActiveRecovery(c); r != nil {
		return fmt.Sprintf("A recovery of %[1]s has been running since %[2]s.\nFollow it with: kubectl etcd status %[1]s -w\n",
			c.Name, formatTime(r.StartedAt.Time))
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	if ready != nil && ready.Reason == v1alpha2.ReasonQuorumLost {
		return c.Name + " has lost its quorum just now. The operator is checking which data is left: try again in a few seconds.\n"
	}
	return fmt.Sprintf("%[1]s has not lost its quorum, so there is nothing to recover.\n"+
		"To go back to earlier data, use: kubectl etcd restore %[1]s --in-place --from SNAPSHOT\n", c.Name)
}

// remainingPaint is the colour of what is left of a member.
var remainingPaint = map[v1alpha2.RemainingState]paint{
	v1alpha2.MemberRunning: green, v1alpha2.MemberStartable: yellow, v1alpha2.MemberLost: red,
}

func quorumLossText(c *v1alpha2.EtcdCluster, p page) string {
	loss := c.Status.QuorumLoss
	var out strings.Builder
	fmt.Fprintf(&out, "%s has lost its quorum since %s.\n\n", p.paint(c.Name, bold), formatTime(loss.Since.Time))
	t := &table{fold: true, columns: []column{{head: "MEMBER"}, {head: "STATE"}, {head: "PROBLEM"}}}
	for _, m := range loss.Members {
		t.add(cell{text: m.Name}, cell{strings.ToLower(string(m.State)), remainingPaint[m.State]}, cell{text: orDash(m.Message)})
	}
	if len(loss.Members) > 0 {
		out.WriteString(t.render(p) + "\n")
	}
	hasVolumes := slices.ContainsFunc(loss.Members, func(m v1alpha2.RemainingMember) bool { return m.State != v1alpha2.MemberLost })
	next := fmt.Sprintf("kubectl etcd recover %s --yes", c.Name)
	switch {
	case !loss.Permanent: // the volumes are read only if they are needed
	case loss.Data != nil:
		out.WriteString(p.field("Data", dataText(loss.Data), plain))
		out.WriteString(p.field("Loss", lossText(loss.Data, loss.Since), plain))
		if hasVolumes && !isOnVolume(loss) {
			out.WriteString(p.field("Hint", "the remaining volumes may have newer data. The operator reads them, and uses the newest", yellow))
		}
	case hasVolumes:
		out.WriteString(p.field("Data", "the operator has not read the remaining volumes yet: try again in a few seconds", yellow))
	default:
		out.WriteString(p.field("Data", "no volume is left, and there is no snapshot", red))
	}
	switch {
	case !loss.Permanent:
		next = "repair the members: the cluster serves again as soon as a majority runs. If they are on nodes that will not come back, delete " +
			"these nodes, or name them with --node-off"
	case loss.Data == nil && !hasVolumes:
		next = fmt.Sprintf("kubectl etcd restore %s --in-place --from SNAPSHOT, with the location of any snapshot", c.Name)
	}
	out.WriteString(p.field("Next", next, bold))
	return out.String()
}

// isOnVolume reports whether the newest known data is that of a member, not a snapshot.
func isOnVolume(loss *v1alpha2.QuorumLossStatus) bool {
	return slices.ContainsFunc(loss.Members, func(m v1alpha2.RemainingMember) bool { return strings.HasSuffix(loss.Data.Name, m.Name) })
}

func dataText(data *v1alpha2.RecoveryData) string {
	text := data.Name
	if data.Revision > 0 {
		text += ", revision " + groupThousands(data.Revision)
	}
	if data.WrittenAt != nil {
		text += ", last written " + formatTime(data.WrittenAt.Time)
	}
	return text
}

// lossText says which acknowledged writes may be missing in the data.
func lossText(data *v1alpha2.RecoveryData, until metav1.Time) string {
	switch {
	case data.Complete:
		return "none: this data has every acknowledged write"
	case data.WrittenAt == nil || !data.WrittenAt.Before(&until):
		return "writes of the last moments before " + formatTime(until.Time) + " may be missing"
	}
	return fmt.Sprintf("writes between %s and %s may be missing", formatTime(data.WrittenAt.Time), formatTime(until.Time))
}

func recoveredText(c *v1alpha2.EtcdCluster, took time.Duration) string {
	r := c.Status.Recovery
	text := fmt.Sprintf("%s serves again after %s, with the data of %s.\n", c.Name, formatDuration(took), dataText(r.Data))
	if r.LostSince != nil {
		text += "Lost writes: " + lossText(r.Data, *r.LostSince) + ".\n"
	}
	return text + "The other members join now, and the old volumes are set aside. Follow it with: kubectl etcd status " + c.Name + " -w\n"
}
