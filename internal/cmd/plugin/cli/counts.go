package cli

import (
	"context"

	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/plan/compaction"
)

// ReadCounts adds to an observation what the members' metrics say about their database. If none can be read, the counts stay unknown.
func (s *Session) ReadCounts(ctx context.Context, o *remote.Observation) {
	var counts compaction.Counts
	all, _ := remote.ForEachMember(ctx, o, s.ReadMVCC)
	for _, metrics := range all {
		counts = counts.With(compaction.Metrics(metrics))
	}
	o.PlannerInput.History.Counts = counts
}
