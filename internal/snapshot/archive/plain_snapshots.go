package archive

import (
	"context"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// snapshotAfter returns the URI of the newest snapshot that is not a base and was uploaded after all objects of p, or "". Such a snapshot
// means that the archive is outdated. Only the store's timestamps are compared, so node clocks do not matter.
func (a Archive) snapshotAfter(ctx context.Context, p Plan, all []TimelineSummary) (string, error) {
	end := p.Base.Snapshot.Modified
	for _, s := range p.Segments {
		end = later(end, s.Modified)
	}
	if isCopy := p.Base.Snapshot.Modified.Sub(p.Base.Time) > margin; isCopy { // a copied bucket has new timestamps, in any order
		end = end.Add(margin)
	}
	newest := store.Object{Modified: end}
	for o, err := range a.Folder.List(ctx, store.Listing{Shallow: true}) {
		if err != nil {
			return "", err
		}
		if o.Modified.After(newest.Modified) && task.IsSnapshotName(o.Name) && !isBase(all, o.Name) {
			newest = o
		}
	}
	if newest.Name == "" {
		return "", nil
	}
	return a.Folder.URI() + "/" + newest.Name, nil
}

func isBase(all []TimelineSummary, snapshot string) bool {
	return slices.ContainsFunc(all, func(o TimelineSummary) bool {
		return slices.ContainsFunc(o.Bases, func(b Base) bool { return b.Snapshot.Name == snapshot })
	})
}
