package agent

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const prefixListTimeout = time.Minute

// listPrefix lists the snapshots beside that of a Save or a Verify, so that the operator learns what the store has deleted or moved.
// It returns nil for other tasks, and after any failure.
func (a *Agent) listPrefix(ctx context.Context, kind task.Kind, t task.Task) *task.Listing {
	if (kind != task.Save || t.Adopt) && kind != task.Verify {
		return nil
	}
	if kind == task.Save && !t.Exact {
		t.Location = task.StoredAt(t.Snapshot, t.Location, t.Compression)
	}
	prefix, _ := path.Split(task.KeyOf(t.Location))
	ctx, cancel := context.WithTimeout(ctx, prefixListTimeout)
	defer cancel()
	list := a.listBucket
	if !task.InBucket(t.Location) {
		list = a.listVolume
	}
	listing, err := list(ctx, task.WithKey(t.Location, prefix), t.UID+a.Now().String())
	if err != nil {
		a.Log.Info("cannot list the other snapshots in the store", "error", err.Error())
		return nil
	}
	return listing
}

// listBucket counts deleted objects that still have a version, because a restore reads those.
func (a *Agent) listBucket(ctx context.Context, at v1alpha2.SnapshotLocation, seed string) (*task.Listing, error) {
	folder, err := a.folder(at)
	if err != nil {
		return nil, err
	}
	stored := map[string]store.Object{}
	for o, err := range folder.List(ctx, store.Listing{Shallow: true, Hidden: true}) {
		if err != nil {
			return nil, err
		}
		if task.IsSnapshotName(o.Name) {
			stored[o.Name] = o
		}
	}
	return task.NewListing(seed, stored, func(o store.Object) bool { return store.CheckWarm(ctx, folder, o) != nil }), ctx.Err()
}

func (a *Agent) listVolume(_ context.Context, at v1alpha2.SnapshotLocation, seed string) (*task.Listing, error) {
	files, err := os.ReadDir(filepath.Join(a.Roots.Volume, task.KeyOf(at)))
	stored := map[string]os.DirEntry{}
	for _, file := range files {
		if task.IsSnapshotName(file.Name()) {
			stored[file.Name()] = file
		}
	}
	return task.NewListing(seed, stored, func(os.DirEntry) bool { return false }), err
}
