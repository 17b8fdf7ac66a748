package agent

import (
	"context"
	"path"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// downloadSaved is like downloadVerified, but falls back to noncurrent versions in a versioned bucket. That requires a known checksum,
// because versions may be different snapshots: an EtcdSnapshot may reuse a name, and a retry overwrites a damaged upload.
func (a *Agent) downloadSaved(ctx context.Context, t task.Task, object source, file string) (verified, error) {
	facts, failure := a.downloadVerified(ctx, t, object, file)
	if t.Expect.Checksum == "" || !shouldTryOtherVersion(ctx, failure) {
		return facts, failure
	}
	for _, version := range a.hiddenVersions(ctx, t, object) {
		a.Log.Info("trying a hidden version of the snapshot", "uri", object.URI(), "version", version.object.HiddenVersion)
		facts, err := a.downloadVerified(ctx, t, version, file)
		if !shouldTryOtherVersion(ctx, err) && reasonOf(ctx, err) != task.StoreAccessDenied { // versions need a permission of their own
			return facts, err
		}
	}
	return facts, failure
}

// shouldTryOtherVersion reports whether err could be caused by an overwritten or deleted object. The new content may have any format or
// key.
func shouldTryOtherVersion(ctx context.Context, err error) bool {
	reasons := []task.Reason{task.SnapshotDamaged, task.SnapshotMissing, task.KeyMissing, task.BadTask}
	return err != nil && slices.Contains(reasons, reasonOf(ctx, err))
}

// hiddenVersions returns the noncurrent versions with the expected size. It only logs a failure: the current version's error matters more.
func (a *Agent) hiddenVersions(ctx context.Context, t task.Task, object source) (hidden []inFolder) {
	in, isInFolder := object.(inFolder)
	var versions []store.Object
	var err error
	if !isInFolder {
		if !task.InBucket(t.Location) {
			return nil
		}
		prefix, name := path.Split(task.KeyOf(t.Location))
		in.object.Name = name
		in.folder, err = a.folder(task.WithKey(t.Location, prefix))
	}
	if err == nil {
		versions, err = store.Versions(ctx, in.folder, in.object.Name, t.Expect.StoredBytes)
	}
	if err != nil {
		a.Log.Info("cannot list the versions of the snapshot", "uri", object.URI(), "error", err.Error())
	}
	for _, version := range versions {
		if version.HiddenVersion != in.object.HiddenVersion && version.HiddenVersion != "" {
			hidden = append(hidden, inFolder{in.folder, version})
		}
	}
	return hidden
}
