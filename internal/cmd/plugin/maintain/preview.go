package maintain

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/plan"
)

// preview prints what the defragmentation frees, and whom it interrupts.
func (m *defragOptions) preview(o *remote.Observation, byOperator bool) {
	c := o.PlannerInput
	var isWorthwhile bool
	for _, member := range m.SelectedVoters(o) {
		name := member.Object.Name
		d := c.DatabaseOf(name)
		free := d.Parts().Free
		isWorthwhile = isWorthwhile || free >= d.Size/10
		effect := "its clients wait meanwhile"
		if byOperator && plan.RestartsForDefrag(c, name) {
			effect = "it restarts, so its clients and watches reconnect"
		}
		if remote.IsLeader(member) && c.Voters() > 1 {
			effect = "leadership moves, and " + effect
		}
		_, _ = fmt.Fprintf(m.ErrOut, "Defragmenting %s frees about %s of %s; %s.\n", name, bytesize.Format(free), bytesize.Format(d.Size), effect)
	}
	if !isWorthwhile {
		_ = m.Fprintf(m.ErrOut, "Warning: this frees little; %s.\n", c.LargestDatabase().DefragAdvice())
	}
}

// compactPreview says what a compaction that keeps some revisions frees, and whom it interrupts.
func compactPreview(d plan.Database, keep int64, cluster string) string {
	dropped := d.Revisions - keep
	if d.Known && dropped <= 0 {
		return fmt.Sprintf("This frees nothing: these revisions are compacted already. See \"kubectl etcd usage %s\".\n", cluster)
	}
	gain := fmt.Sprintf("Metrics do not show how much this frees: \"kubectl etcd usage %s\" estimates it", cluster)
	if history := d.Parts().History; history > 0 {
		freed := int64(float64(history) * float64(dropped) / float64(d.Revisions))
		gain = fmt.Sprintf("This frees about %s of the %s in use, or more, if the %s revisions are of similar size",
			bytesize.Format(freed), bytesize.Format(d.InUse), ui.Number(d.Revisions))
	}
	watchers := "Watchers"
	if d.Known {
		watchers = fmt.Sprintf("Watchers (%s now)", ui.Number(d.Watchers))
	}
	return fmt.Sprintf("%s.\nThe files shrink only with \"kubectl etcd defrag %s\".\n"+
		"No member restarts. %s get an error if they lag behind the compaction, or resume from before it.\n", gain, cluster, watchers)
}
