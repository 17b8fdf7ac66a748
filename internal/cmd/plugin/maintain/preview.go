package maintain

import (
	"context"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// preview prints what the defragmentation frees, and whom it interrupts.
func (m *defragOptions) preview(o *remote.Observation, byOperator bool) {
	c := o.PlannerInput
	var isWorthwhile bool
	for _, member := range m.SelectedVoters(o) {
		name := member.Object.Name
		d := space.DatabaseOf(c, name)
		free := d.Parts().Free
		isWorthwhile = isWorthwhile || free >= d.Size/10
		effect := "its clients wait meanwhile"
		if byOperator && space.RestartsForDefrag(c, name) {
			effect = "it restarts, so its clients and watches reconnect"
		}
		if remote.IsLeader(member) && c.Voters() > 1 {
			effect = "leadership moves, and " + effect
		}
		_, _ = fmt.Fprintf(m.ErrOut, "Defragmenting %s frees about %s of %s; %s.\n", name, bytesize.Format(free), bytesize.Format(d.Size), effect)
	}
	if !isWorthwhile {
		_ = m.Fprintf(m.ErrOut, "Warning: this frees little; %s.\n", space.LargestDatabase(c).DefragAdvice())
	}
}

// databaseToCompact reads all keys for a dry run, if it can: metrics cannot tell a long history from a few large keys.
func databaseToCompact(ctx context.Context, m *cli.Target, o *remote.Observation) (space.Database, error) {
	if from, err := memberToRead(m, o); m.DryRun && err == nil {
		keys, err := scanKeys(ctx, m.Session, from, "", func(etcd.KeyValue) {})
		switch {
		case err == nil:
			d, _ := keys.database(ctx, m.Session, o)
			return d, nil
		case ctx.Err() != nil:
			return space.Database{}, context.Cause(ctx)
		}
		_, _ = fmt.Fprintf(m.ErrOut, "Warning: cannot estimate what is freed: %s: %s\n", from.Object.Name, remote.ShortError(err))
	}
	m.ReadCounts(ctx, o)
	return space.LargestDatabase(o.PlannerInput), nil
}

// compactPreview says what a compaction that keeps some revisions frees, and whom it interrupts.
func compactPreview(d space.Database, keep int64, cluster string) string {
	if d.Known && d.Revisions <= keep {
		return fmt.Sprintf("This frees nothing: these revisions are compacted already. See \"kubectl etcd usage %s\".\n", cluster)
	}
	gain := fmt.Sprintf("This frees the history, which is part of the %s in use", bytesize.Format(d.InUse))
	if d.Scanned {
		gain = fmt.Sprintf("This frees up to %s of the %s in use", bytesize.Format(d.Parts().History), bytesize.Format(d.InUse))
	}
	watchers := "Watchers"
	if d.Known {
		watchers = fmt.Sprintf("Watchers (%s now)", ui.Number(d.Watchers))
	}
	return fmt.Sprintf("%s.\nThe files shrink only with \"kubectl etcd defrag %s\".\n"+
		"No member restarts. %s get an error if they lag behind the compaction, or resume from before it.\n", gain, cluster, watchers)
}
