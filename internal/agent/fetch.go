package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// source is where a snapshot is read from: a store, an upload, a member or a sender Pod.
type source interface {
	URI() string
	Read(ctx context.Context) (io.ReadCloser, error)
}

// fetch downloads the stored snapshot to the file that etcdutl will restore, unless etcd has data already. The file gets its final name
// only after it was verified completely. notice warns of unencrypted data.
func (a *Agent) fetch(ctx context.Context, t task.Task, object source) (notice string, _ error) {
	if hasData(t.DataDir) {
		a.Log.Info("the snapshot is not fetched, because etcd has data already", "dataDir", t.DataDir)
		return "", nil
	}
	if t.File == "" {
		return "", withReason(task.BadTask, fmt.Errorf("%w: the file to fetch the snapshot into is not set", errTask))
	}
	temporary := t.File + ".tmp"
	defer func() { _ = os.Remove(temporary) }()
	// Before the next container starts, containerd unmounts the root file system of this container, and that flushes the
	// node's disk. Flushing the file during the download keeps that wait short.
	defer launcher.FlushEarly(temporary)()
	facts, err := a.downloadSaved(ctx, t, object, temporary)
	if err != nil {
		return "", err
	}
	if err := checkQuota(t, object.URI(), temporary); err != nil {
		return "", err
	}
	if err := a.setSnapshotAccess(t, temporary); err != nil {
		return "", err
	}
	// The rename needs no fsync before it: if the node fails, the containers of this Pod are lost too, and new ones fetch the snapshot again.
	if err := os.Rename(temporary, t.File); err != nil {
		return "", scratchError(fmt.Errorf("rename the downloaded snapshot: %w", err))
	}
	a.Log.Info("fetched", "uri", object.URI(), "file", t.File, "revision", facts.Revision, "clusterVersion", facts.ClusterVersion)
	return a.unencryptedWarning(t, facts.plain), nil
}

// unencryptedWarning returns a warning if a restore from an encrypted location used unencrypted objects, or "".
func (a *Agent) unencryptedWarning(t task.Task, plain encryption.PlainObjects) string {
	if t.Location.EncryptionSecretRef == nil || plain.Count == 0 {
		return ""
	}
	a.Log.Info("the restore uses data that is not encrypted", "objects", plain.Count, "first", plain.First)
	return plain.Notice()
}

// snapshotPoint returns the cluster and the revision of a fetched snapshot, or nil. It is informational, so errors are ignored.
func snapshotPoint(ctx context.Context, t task.Task, object store.ObjectHandle) *v1alpha2.ArchivePoint {
	if t.Expect.ClusterID != "" {
		return &v1alpha2.ArchivePoint{Timeline: t.Expect.ClusterID, Revision: t.Expect.Revision}
	}
	facts, err := database.InspectHeader(t.File)
	if err != nil {
		return nil
	}
	stored, _ := object.Stat(ctx)
	if stored == nil {
		return nil
	}
	id, err := strconv.ParseUint(stored.ClusterID, 16, 64)
	if err != nil {
		return nil
	}
	return &v1alpha2.ArchivePoint{Timeline: strconv.FormatUint(id, 16), Revision: facts.Revision}
}

// checkQuota rejects a database that already reaches etcd's quota. name describes its source.
func checkQuota(t task.Task, name, file string) error {
	if info, err := os.Stat(file); err == nil && t.Quota > 0 && info.Size() >= t.Quota {
		return quotaError(t, name, fmt.Sprintf("%d MiB", info.Size()>>20))
	}
	return nil
}

func quotaError(t task.Task, name, size string) error {
	return withReason(task.BadTask, fmt.Errorf("%s has a database of %s, and would reject writes with a quota of %d MiB: raise "+
		"options.quotaBackendBytes", name, size, t.Quota>>20))
}

// hasData reports whether a member has data, with the same check as etcd.
func hasData(dataDir string) bool {
	if dataDir == "" {
		return false
	}
	logs, err := filepath.Glob(filepath.Join(dataDir, "member", "wal", "*.wal"))
	return err == nil && len(logs) > 0
}

// downloadVerified downloads the stored snapshot to a file, and refuses it unless it is the expected one.
func (a *Agent) downloadVerified(ctx context.Context, t task.Task, object source, file string) (verified, error) {
	a.Log.Info("fetching", "uri", object.URI(), "bytes", t.Expect.StoredBytes)
	a.Progress.begin(stepStreaming, "", t.Expect.StoredBytes)
	got, err := a.download(ctx, t, object, file)
	if errors.Is(err, checksum.ErrMismatch) && t.Expect.Checksum == "" && isDatabase(file) {
		return verified{}, withReason(task.ChecksumMissing, fmt.Errorf("%s %w", object.URI(), errNoChecksum))
	}
	if err != nil {
		return verified{}, err
	}
	a.Progress.begin(stepVerifying, "", 0)
	inspect := database.Inspect
	// If the revision is known, the same bytes were inspected completely when they were saved.
	if t.Expect.Checksum == checksumPrefix+got.checksum && t.Expect.Revision != 0 {
		inspect = database.InspectHeader
	}
	facts, err := inspect(file)
	if errors.Is(err, database.ErrDamaged) {
		return verified{}, withReason(task.SnapshotDamaged, fmt.Errorf("open %s: %w", object.URI(), err))
	}
	if err != nil {
		return verified{}, scratchError(fmt.Errorf("open the downloaded copy of %s: %w", object.URI(), err))
	}
	if err := checkAsSaved(t.Expect, got, facts); err != nil {
		return verified{}, withReason(task.SnapshotDamaged, fmt.Errorf("%s %w", object.URI(), err))
	}
	if err := checkVersion(facts, t.EtcdVersion); err != nil {
		return verified{}, fmt.Errorf("%s: %w", object.URI(), err)
	}
	if got.key == "" {
		return verified{facts, encryption.Plain(object.URI())}, nil
	}
	return verified{Facts: facts}, nil
}

// verified describes a downloaded snapshot.
type verified struct {
	database.Facts
	plain encryption.PlainObjects
}

// errNoChecksum: somebody copied the database of a member instead of saving a snapshot.
var errNoChecksum = errors.New("is a database file without the checksum that etcd adds to snapshots")

// isDatabase reports whether a file is a complete database without a checksum. A database consists of whole pages, and
// the checksum of a snapshot adds 32 bytes. So the size tells a plain database from a snapshot with a wrong checksum.
// That matters, because users get the advice to add a checksum to a plain database.
func isDatabase(file string) bool {
	info, err := os.Stat(file)
	if err != nil || info.Size()%512 != 0 {
		return false
	}
	_, err = database.Inspect(file)
	return err == nil
}

// errOtherSnapshot: the stored data is a snapshot, but not the one that was saved.
var errOtherSnapshot = errors.New("is not the snapshot that was saved")

// checkAsSaved compares a downloaded snapshot with the known facts about the saved one.
func checkAsSaved(want v1alpha2.SnapshotArtifact, got transfer, facts database.Facts) error {
	for _, c := range []struct {
		name      string
		known     bool
		want, got any
	}{
		{"checksum", want.Checksum != "", want.Checksum, checksumPrefix + got.checksum},
		{"size", want.SizeBytes != 0, want.SizeBytes, got.size},
		{"revision", want.Revision != 0, want.Revision, facts.Revision},
		{"HashKV", want.HashKV != "" && facts.HashKVKnown, want.HashKV, formatHash(facts)},
	} {
		if c.known && c.want != c.got {
			return fmt.Errorf("%w: its %s is %v instead of %v", errOtherSnapshot, c.name, c.got, c.want)
		}
	}
	return nil
}

// errTooNew: an older etcd would not understand the snapshot, or misinterpret it.
var errTooNew = errors.New("the snapshot is from a newer minor version of etcd")

// checkVersion refuses a snapshot from a newer minor version than the etcd that will use it.
func checkVersion(facts database.Facts, etcdVersion string) error {
	if etcdVersion == "" {
		return nil
	}
	own, ok := etcdversion.ParseReported(etcdVersion)
	if !ok {
		return withReason(task.BadTask, fmt.Errorf("%w: %q is not an etcd version", errTask, etcdVersion))
	}
	for _, of := range []string{facts.ClusterVersion, facts.StorageVersion} {
		if of == "" {
			continue
		}
		found, ok := etcdversion.ParseReported(of)
		if !ok {
			return withReason(task.SnapshotDamaged, fmt.Errorf("read the etcd version in the snapshot: %q is not a version", of))
		}
		if own.LessMinor(found) {
			return withReason(task.SnapshotTooNew, fmt.Errorf("%w: it is from etcd %s, but will be used by etcd %s", errTooNew,
				found.MinorString(), etcdVersion))
		}
	}
	return nil
}
