package archive

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/unpack"
)

// DownloadFile is like Download, but also finds a snapshot that was overwritten in a bucket with versions.
func (a Archive) DownloadFile(ctx context.Context, p Plan, name string) error {
	download := func(version store.Object) error {
		file, err := os.Create(name)
		if err != nil {
			return fmt.Errorf("create the snapshot file: %w", err)
		}
		p.Base.Snapshot = version
		return errors.Join(a.Download(ctx, p, file), file.Close())
	}
	listed := p.Base.Snapshot
	failure := download(listed)
	if !listed.Overwritten || !shouldTryOtherVersion(failure) {
		return failure
	}
	versions, err := store.Versions(ctx, a.Folder, listed.Name, p.Record.Artifact.StoredBytes)
	for _, version := range versions {
		if err := download(version); !shouldTryOtherVersion(err) {
			return err
		}
	}
	return cmp.Or(err, failure)
}

// Download writes a plan's base snapshot, decrypted and decompressed. It verifies the recorded size and checksum.
func (a Archive) Download(ctx context.Context, p Plan, to io.Writer) error {
	snapshot, recorded := p.Base.Snapshot, p.Record.Artifact
	if recorded.SizeBytes > a.maxBytes() {
		return a.overLimit(snapshot.Name)
	}
	from, err := a.Folder.Get(ctx, snapshot)
	if err != nil {
		return err
	}
	defer from.Close()
	sum := sha256.New()
	stored := bufio.NewReader(io.TeeReader(from, io.MultiWriter(sum, &progressWriter{archive: a, total: snapshot.Bytes})))
	unpackErr := a.unpackBase(p, stored, to)
	switch {
	case errors.Is(unpackErr, encryption.ErrNoKey):
		return targetErrorf(unpackErr, "%s is encrypted for %s", snapshot.Name, recorded.EncryptedFor)
	case errors.Is(unpackErr, encryption.ErrPlain):
		return targetErrorf(unpackErr, "%s", snapshot.Name)
	case errors.Is(unpackErr, unpack.ErrTooLarge), errors.Is(unpackErr, encryption.ErrMisnamed):
		return targetErrorf(ErrDamaged, "%s differs from its record: %v", snapshot.Name, unpackErr)
	}
	// Any other unpackErr may mean corruption, a broken connection or a full disk. Read the rest, and let the checksum decide.
	_, readErr := io.Copy(io.Discard, stored)
	if readErr == nil && fmt.Sprintf("sha256:%x", sum.Sum(nil)) != recorded.Checksum {
		return targetErrorf(ErrDamaged, "%s differs from its recorded checksum", snapshot.Name)
	}
	if err := cmp.Or(readErr, unpackErr); err != nil {
		return fmt.Errorf("download %s/%s: %w", a.Folder.URI(), snapshot.Name, err)
	}
	return nil
}

func (a Archive) unpackBase(p Plan, stored *bufio.Reader, to io.Writer) error {
	if err := encryption.Admit(p.Base.Snapshot.Name, stored, a.Reader.RefusesPlain); err != nil {
		return err
	}
	packed, _, err := a.Keys.Decrypt(stored)
	if err != nil {
		return err
	}
	return unpack.Snapshot(packed, cmp.Or(max(p.Record.Artifact.SizeBytes, 0), a.maxBytes()), func(plain io.Reader) error {
		_, err := io.Copy(to, plain)
		return err
	})
}

func (a Archive) overLimit(what string) error {
	return targetErrorf(ErrOverLimit, "%s exceeds the limit of %s; raise options.quotaBackendBytes to increase it",
		what, bytesize.Format(a.maxBytes()))
}

// progressWriter reports how much was written to it.
type progressWriter struct {
	archive     Archive
	done, total int64
}

func (m *progressWriter) Write(p []byte) (int, error) {
	m.done += int64(len(p))
	m.archive.report(StepDownload, m.done, m.total)
	return len(p), nil
}
