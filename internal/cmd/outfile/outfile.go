// Package outfile saves snapshots and other binary data on the user's machine, for the plugin and the migration.
package outfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
)

// ErrExists follows the name of a file that a command does not overwrite.
var ErrExists = errors.New("already exists: use another name")

// File receives the binary data of a command.
type File struct {
	io.Writer
	// Commit ends the data.
	Commit func() error
	// Close discards a regular file that was not committed.
	Close func()
}

// Create begins a regular file that only its owner may read. The file appears with Commit, which follows no symbolic link.
func Create(name string, overwrite bool) (File, error) {
	partial, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*.tmp")
	if err != nil { // a PathError, which names the temporary file
		return File{}, fmt.Errorf("create a file in %s: %w", filepath.Dir(name), errors.Unwrap(err))
	}
	commit := func() error {
		if err := errors.Join(partial.Sync(), partial.Close()); err != nil {
			return fmt.Errorf("write the file: %w", err)
		}
		if info, err := os.Lstat(name); err == nil && (!overwrite || !info.Mode().IsRegular()) {
			return fmt.Errorf("%s %w", name, ErrExists)
		}
		return os.Rename(partial.Name(), name)
	}
	discard := func() {
		_ = partial.Close()
		_ = os.Remove(partial.Name()) // does nothing after the file was renamed
	}
	return File{Writer: partial, Commit: commit, Close: discard}, nil
}

// RequestSnapshot opens a snapshot stream from a member. The size includes the trailing checksum. Canceling ctx closes the stream.
func RequestSnapshot(ctx context.Context, from etcd.Client) (stream io.Reader, size int64, err error) {
	saver, able := etcd.SaverOf(from)
	if !able {
		return nil, 0, errors.New("this connection to etcd does not support snapshots")
	}
	snapshot, err := saver.Snapshot(ctx)
	if err != nil {
		return nil, 0, err
	}
	return snapshot, snapshot.Bytes, nil
}

// SaveSnapshot copies a snapshot stream, and returns its SHA-256. It commits the file only if the size and etcd's checksum match.
func (f File) SaveSnapshot(ctx context.Context, stream io.Reader, size int64) (sum string, err error) {
	sum, err = checksum.Copy(f, stream, size)
	if err := cmp.Or(err, context.Cause(ctx)); err != nil {
		return "", err
	}
	return sum, f.Commit()
}
