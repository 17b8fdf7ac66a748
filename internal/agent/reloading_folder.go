package agent

import (
	"bytes"
	"context"
	"io"
	"iter"
	"strings"
	"sync"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// reloadingFolder is a store.Folder that reconnects when the mounted CA bundle changes. Archivers and standbys run for months.
type reloadingFolder struct {
	agent *Agent
	at    v1alpha2.SnapshotLocation

	mu      sync.Mutex
	folder  store.Folder
	trusted []byte
}

func (a *Agent) openReloading(at v1alpha2.SnapshotLocation) (store.Folder, error) {
	if a.Bucket != nil {
		return a.Bucket, nil
	}
	f := &reloadingFolder{agent: a, at: at}
	_, err := f.current()
	return f, err
}

func (f *reloadingFolder) current() (store.Folder, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	access, err := f.agent.storeAccess()
	if err == nil && (f.folder == nil || !bytes.Equal(access.CAs, f.trusted)) {
		f.trusted = access.CAs
		f.folder, err = store.OpenFolder(f.at, access)
	}
	return f.folder, err
}

// URI implements store.Folder.
func (f *reloadingFolder) URI() string { return strings.TrimSuffix(task.URI(f.at), "/") }

// Put implements store.Folder.
func (f *reloadingFolder) Put(ctx context.Context, name string, data []byte) error {
	folder, err := f.current()
	if err != nil {
		return err
	}
	return folder.Put(ctx, name, data)
}

// Get implements store.Folder.
func (f *reloadingFolder) Get(ctx context.Context, o store.Object) (io.ReadCloser, error) {
	folder, err := f.current()
	if err != nil {
		return nil, err
	}
	return folder.Get(ctx, o)
}

// List implements store.Folder.
func (f *reloadingFolder) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	folder, err := f.current()
	if err != nil {
		return func(yield func(store.Object, error) bool) { yield(store.Object{}, err) }
	}
	return folder.List(ctx, l)
}

// Delete implements store.Folder.
func (f *reloadingFolder) Delete(ctx context.Context, name string) error {
	folder, err := f.current()
	if err != nil {
		return err
	}
	return folder.Delete(ctx, name)
}
