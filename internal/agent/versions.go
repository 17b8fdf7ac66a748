package agent

import (
	"context"
	"path"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// downloadSaved is like downloadVerified, but also finds a snapshot that was overwritten or deleted in a bucket with versions. Only a
// known checksum tells the right version: a later EtcdSnapshot may use a name again, and an attempt replaces what an earlier one damaged.
func (a *Agent) downloadSaved(ctx context.Context, t task.Task, place source, file string) (verified, error) {
	facts, failure := a.downloadVerified(ctx, t, place, file)
	if t.Expect.Checksum == "" || !mayBeOtherVersion(ctx, failure) {
		return facts, failure
	}
	for _, version := range a.hiddenVersions(ctx, t, place) {
		a.Log.Info("trying a hidden version of the snapshot", "uri", place.URI(), "version", version.object.HiddenVersion)
		facts, err := a.downloadVerified(ctx, t, version, file)
		if !mayBeOtherVersion(ctx, err) && reasonOf(ctx, err) != task.StoreAccessDenied { // versions need a permission of their own
			return facts, err
		}
	}
	return facts, failure
}

// mayBeOtherVersion reports whether the content of an object can have caused an error. Other content can have any format and key.
func mayBeOtherVersion(ctx context.Context, err error) bool {
	reasons := []task.Reason{task.SnapshotDamaged, task.SnapshotMissing, task.KeyMissing, task.BadTask}
	return err != nil && slices.Contains(reasons, reasonOf(ctx, err))
}

// hiddenVersions returns those that have the expected size. It only logs a failure, because that of the present version matters more.
func (a *Agent) hiddenVersions(ctx context.Context, t task.Task, place source) (hidden []inFolder) {
	in, isInFolder := place.(inFolder)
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
		a.Log.Info("cannot list the versions of the snapshot", "uri", place.URI(), "error", err.Error())
	}
	for _, version := range versions {
		if version.HiddenVersion != in.object.HiddenVersion && version.HiddenVersion != "" {
			hidden = append(hidden, inFolder{in.folder, version})
		}
	}
	return hidden
}
