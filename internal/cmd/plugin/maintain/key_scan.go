package maintain

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// maxListedLeases is the number from which the count in the metrics has to do. A list of all leases costs the member memory.
const maxListedLeases = 500_000

// keyScan is the result of reading the current keys of a member.
type keyScan struct {
	member    *observe.Member
	total     KeyGroup
	creations []int64 // the sorted revisions of the keys that were written only once
}

func scanKeys(ctx context.Context, s *cli.Session, from *observe.Member, prefix string, visit func(etcd.KeyValue)) (*keyScan, error) {
	k := &keyScan{member: from}
	reader, able := etcd.SaverOf(from.Probe.Client)
	if !able {
		return k, errors.New("this connection to etcd does not support reading all keys")
	}
	progress := ui.NewProgress(s.ErrOut)
	defer progress.End()
	query := etcd.KeyQuery{Prefix: prefix, OutlastsCompaction: true, Progress: progress.Count("Reading keys", s.Clock.Now)}
	_, err := reader.ReadKeys(ctx, query, func(kv etcd.KeyValue) {
		k.total.Keys++
		k.total.Bytes += int64(len(kv.Key) + len(kv.Value))
		if kv.Version == 1 {
			k.creations = append(k.creations, kv.ModRevision)
		}
		visit(kv)
	})
	slices.Sort(k.creations)
	k.creations = slices.Compact(k.creations)
	return k, err
}

// database combines a scan of all keys with the metrics and the leases.
func (k *keyScan) database(ctx context.Context, s *cli.Session, o *remote.Observation) (d space.Database, leasesListed bool) {
	s.ReadCounts(ctx, o)
	d = space.DatabaseOf(o.PlannerInput, k.member.Object.Name).WithKeys(k.total.Keys, k.total.Bytes)
	firstKept := k.member.Probe.Status.Revision - d.Revisions + 1
	compacted, _ := slices.BinarySearch(k.creations, firstKept)
	d.OnlyCreations = d.Known && int64(len(k.creations)-compacted) >= d.Revisions
	if d.Leases >= maxListedLeases {
		return d, false
	}
	_, ids, err := listLeases(ctx, k.member)
	if err != nil {
		_, _ = fmt.Fprintf(s.ErrOut, "Warning: cannot list the leases, so they may count as history or overhead: %s\n", remote.ShortError(err))
		return d, false
	}
	d.Leases = int64(len(ids))
	return d, true
}
