package agent

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/snapshot/unpack"
)

const checksumPrefix = "sha256:"

// copyMode lets the Pod's group read the file, because another container restores it.
const copyMode = 0o640

// verifyStored reads the stored snapshot back. It checks that the snapshot is complete, equal to the sent data (if its checksum is
// known), and a database that can be read completely.
func (a *Agent) verifyStored(
	ctx context.Context, object store.ObjectHandle, owner store.OwnerMetadata, sent transfer,
) (*v1alpha2.SnapshotArtifact, error) {
	a.Progress.begin(stepVerifying, owner.Member, sent.stored)
	got, inspect, err := a.readBack(ctx, task.Task{Expect: v1alpha2.SnapshotArtifact{SizeBytes: sent.size}}, object)
	if sent.checksum != "" && errors.Is(err, errOtherSnapshot) {
		return nil, taskError{task.ReadBackDiffers, err}
	}
	if sent.checksum != "" && got.checksum != sent.checksum && (err == nil || reasonOf(ctx, err) == task.SnapshotDamaged) {
		return nil, withReason(task.ReadBackDiffers, fmt.Errorf("%s differs from the sent data: its sha256 is %s instead of %s",
			object.URI(), got.checksum, sent.checksum))
	}
	if err != nil {
		return nil, err
	}
	facts, err := inspect()
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", object.URI(), err)
	}
	artifact := &v1alpha2.SnapshotArtifact{
		URI: object.URI(), SizeBytes: got.size, StoredBytes: got.stored, Checksum: checksumPrefix + got.checksum,
		EtcdVersion: owner.EtcdVersion, Revision: facts.Revision, CompactRevision: facts.CompactRevision,
		HashKV: formatHash(facts), ClusterID: owner.ClusterID, Member: owner.Member, EncryptedFor: string(got.key.Name()),
	}
	a.Log.Info("verified", "uri", object.URI(), "bytes", got.size, "revision", facts.Revision, "hashKV", artifact.HashKV)
	return artifact, nil
}

// readBack reads the stored snapshot completely, and returns a function that inspects the database. A plain local file is inspected
// in place, everything else as a copy.
func (a *Agent) readBack(ctx context.Context, t task.Task, object store.ObjectHandle) (transfer, func() (database.Facts, error), error) {
	if on, local := object.(store.Local); local && !isPacked(object.URI()) {
		return a.hashAndInspect(ctx, on)
	}
	file := filepath.Join(a.Roots.Scratch, "snapshot.db")
	got, err := a.download(ctx, t, object, file)
	if err != nil {
		_ = os.Remove(file)
	}
	return got, func() (database.Facts, error) {
		defer func() { _ = os.Remove(file) }()
		return database.Inspect(file)
	}, err
}

// hashAndInspect hashes and inspects a file at the same time, so that the disk has to read it only once. The returned function gives
// the result of the inspection; if the file could not be opened as a database in place, it inspects a copy.
func (a *Agent) hashAndInspect(ctx context.Context, on store.Local) (transfer, func() (database.Facts, error), error) {
	from, err := on.Read(ctx)
	if err != nil {
		return transfer{}, nil, err
	}
	var facts database.Facts
	var damage error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		facts, damage = database.InspectFile(on.Open)
	}()
	got, err := a.readThrough(ctx, task.Task{}, on, from, &copyWriter{to: io.Discard})
	<-ended
	return got, func() (database.Facts, error) {
		if damage != nil && !errors.Is(damage, database.ErrDamaged) {
			return a.inspectCopy(ctx, on)
		}
		return facts, damage
	}, err
}

// inspectCopy inspects a copy of a file that cannot be inspected in place.
func (a *Agent) inspectCopy(ctx context.Context, on store.Local) (database.Facts, error) {
	file := filepath.Join(a.Roots.Scratch, "snapshot.db")
	defer func() { _ = os.Remove(file) }()
	if _, err := a.download(ctx, task.Task{}, on, file); err != nil {
		return database.Facts{}, err
	}
	return database.Inspect(file)
}

func formatHash(f database.Facts) string {
	if !f.HashKVKnown {
		return ""
	}
	return formatSum(f.HashKV)
}

func formatSum(sum uint32) string { return fmt.Sprintf("%08x", sum) }

// transfer describes uploaded or downloaded data. The checksum is known even if the data is damaged.
type transfer struct {
	size     int64  // bytes of the snapshot
	stored   int64  // bytes in the store, where the snapshot may be compressed
	checksum string // of the stored bytes
	key      encryption.PublicKey
}

// download writes the stored snapshot to a file, decrypted and decompressed. t gives the limits.
func (a *Agent) download(ctx context.Context, t task.Task, object source, name string) (transfer, error) {
	if limit, tooLarge := sizeLimit(t, object.URI()); t.Expect.SizeBytes > limit {
		return transfer{}, tooLarge
	}
	from, err := object.Read(ctx)
	if err != nil {
		return transfer{}, err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, copyMode)
	if err != nil {
		return transfer{}, errors.Join(scratchError(fmt.Errorf("create a file for the downloaded snapshot: %w", err)), from.Close())
	}
	got, err := a.readThrough(ctx, t, object, from, &copyWriter{to: file})
	if closed := file.Close(); closed != nil && err == nil {
		return transfer{}, scratchError(fmt.Errorf("write the downloaded snapshot: %w", closed))
	}
	return got, err
}

// readThrough copies the stored data in from to the writer to, decompressed, and closes from. If it returns no error, the snapshot has
// the correct checksum at its end.
func (a *Agent) readThrough(ctx context.Context, t task.Task, object source, from io.ReadCloser, to *copyWriter) (transfer, error) {
	defer from.Close()
	keys, err := a.keys()
	if err != nil {
		return transfer{}, err
	}
	stream := &storeReader{Reader: a.Progress.countReads(from), ctx: ctx}
	stored := bufio.NewReader(stream)
	limit, tooLarge := sizeLimit(t, object.URI())
	var got transfer
	if err = encryption.Admit(object.URI(), stored, t.Location.RequireEncryption); err == nil {
		got, err = copyUnpacked(to, stored, keys, limit)
	}
	switch {
	case stream.err != nil:
		return transfer{}, stream.err
	case to.err != nil:
		return transfer{}, scratchError(fmt.Errorf("write the downloaded snapshot: %w", to.err))
	case errors.Is(err, encryption.ErrNoKey):
		return got, fmt.Errorf("%s: %w", object.URI(), err)
	case errors.Is(err, unpack.ErrTooLarge):
		return got, tooLarge
	case errors.Is(err, unpack.ErrUnusable), errors.Is(err, encryption.ErrPlain):
		return got, withReason(task.BadTask, fmt.Errorf("%s: %w", object.URI(), err))
	case err != nil:
		return got, withReason(task.SnapshotDamaged, fmt.Errorf("%s: %w", object.URI(), err))
	}
	return got, nil
}

// sizeLimit returns the size at which a download stops, and the error for a larger snapshot. Scratch volumes have no limit of their
// own, because the kubelet would enforce it by evicting the member.
func sizeLimit(t task.Task, uri string) (limit int64, tooLarge error) {
	limit = cmp.Or(t.MaxBytes, unpack.MaxBytes)
	switch size := t.Expect.SizeBytes; {
	case 0 < size && size <= limit:
		return size, withReason(task.SnapshotDamaged, fmt.Errorf("%s %w: its size is more than %d", uri, errOtherSnapshot, size))
	case 0 < t.Quota && t.Quota <= limit:
		return t.Quota, quotaError(t, uri, fmt.Sprintf("more than %d MiB", t.Quota>>20))
	}
	return limit, withReason(task.BadTask, fmt.Errorf("%s exceeds the limit of %s; raise options.quotaBackendBytes to increase it",
		uri, bytesize.Format(limit)))
}

func copyUnpacked(to *copyWriter, stored *bufio.Reader, keys encryption.Keys, limit int64) (got transfer, err error) {
	copyChecked := func(snapshot io.Reader) error {
		body := checksum.NewReader(snapshot)
		_, err := store.Copy(to, body)
		got = transfer{size: body.BytesRead(), stored: body.BytesRead(), checksum: body.Sum()}
		return err
	}
	if !unpack.IsPacked(stored) {
		err = unpack.Snapshot(stored, limit, copyChecked)
		return got, err
	}
	packed := newHashReader(stored)
	plain, key, err := keys.Decrypt(packed)
	if err == nil {
		err = unpack.Snapshot(plain, limit, copyChecked)
	}
	isRefused := errors.Is(err, unpack.ErrUnusable) || errors.Is(err, unpack.ErrTooLarge) || errors.Is(err, encryption.ErrNoKey)
	if to.err == nil && !isRefused {
		_, _ = io.Copy(io.Discard, packed) // read the rest, because the checksum covers all stored bytes
	}
	got.stored = packed.size
	got.checksum = packed.Sum()
	got.key = key
	return got, err
}

// storeReader records errors of the store, to distinguish them from errors in the data.
type storeReader struct {
	io.Reader
	ctx context.Context
	err error
}

func (o *storeReader) Read(p []byte) (int, error) {
	if o.err == nil {
		o.err = o.ctx.Err()
	}
	if o.err != nil {
		return 0, o.err
	}
	n, err := o.Reader.Read(p)
	if err != nil && !isEndOfData(err) {
		o.err = err
	}
	return n, err
}

// copyWriter records errors of the copy, to distinguish them from errors of its source.
type copyWriter struct {
	to  io.Writer
	err error
}

func (t *copyWriter) Write(p []byte) (int, error) {
	n, err := t.to.Write(p)
	if err != nil {
		t.err = err
	}
	return n, err
}

// isEndOfData reports whether err is the regular end of the data.
func isEndOfData(err error) bool {
	return errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)
}
