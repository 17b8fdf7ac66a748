package upload

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/unpack"
)

// File is a snapshot on this machine.
type File struct {
	Path string
	v1alpha2.SnapshotUpload
	// ClusterVersion is the minor version of etcd that wrote the snapshot, such as 3.5. It is empty if it is unknown.
	ClusterVersion string
	Revision       int64
	DatabaseBytes  int64 // without compression
}

// Describe reads the whole snapshot once, checks it, and returns its metadata. Of a packed snapshot, that is only the size.
func Describe(path string) (File, error) {
	info, err := os.Stat(path) // first, because opening a pipe would wait for its writer
	switch {
	case path == "-", err == nil && !info.IsDir() && !info.Mode().IsRegular():
		return File{}, errors.New("the snapshot is read more than once, so it cannot come from stdin or a pipe: save it to a file first")
	case err != nil:
		return File{}, fmt.Errorf("open the snapshot: %w", err)
	case info.IsDir():
		return File{}, fmt.Errorf("%s is not a file", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return File{}, fmt.Errorf("open the snapshot: %w", err)
	}
	defer func() { _ = file.Close() }()
	f := File{Path: path, File: filepath.Base(path), SizeBytes: info.Size()}
	whole := sha256.New()
	if content := bufio.NewReader(io.TeeReader(file, whole)); unpack.IsPacked(content) {
		f.DatabaseBytes, err = checkPacked(content)
	} else {
		err = f.inspect(content)
	}
	if err != nil {
		return File{}, fmt.Errorf("read %s: %w", path, err)
	}
	f.Checksum = "sha256:" + hex.EncodeToString(whole.Sum(nil))
	return f, nil
}

// checkPacked checks a packed snapshot, and returns its size. It reads packed to EOF, because the caller hashes all that is read.
func checkPacked(packed io.Reader) (size int64, err error) {
	err = unpack.Snapshot(packed, unpack.MaxBytes, func(snapshot io.Reader) (err error) {
		content := bufio.NewReader(snapshot)
		if err := unpack.CheckDatabase(content); err != nil {
			return err
		}
		size, err = io.Copy(io.Discard, checksum.NewReader(content))
		return err
	})
	switch {
	case errors.Is(err, checksum.ErrMismatch):
		return 0, errChecksum
	case errors.Is(err, io.ErrUnexpectedEOF):
		return 0, fmt.Errorf("the file is cut off, so copy or download it again: %w", err)
	case err != nil:
		return 0, err
	}
	_, err = io.Copy(io.Discard, packed)
	return size, err
}

// inspect reads the metadata of an uncompressed snapshot, and compares its data with the checksum at its end.
func (f *File) inspect(content *bufio.Reader) error {
	if f.SizeBytes <= checksum.Size {
		return fmt.Errorf("the file has only %d bytes, so it is not a snapshot of etcd", f.SizeBytes)
	}
	if err := unpack.CheckDatabase(content); err != nil {
		return err
	}
	switch _, err := io.Copy(io.Discard, checksum.NewReader(content)); {
	case errors.Is(err, checksum.ErrMismatch):
		return errChecksum
	case err != nil:
		return err
	}
	facts, err := database.InspectHeader(f.Path)
	if err != nil {
		return err
	}
	f.ClusterVersion = facts.ClusterVersion
	f.Revision = facts.Revision
	f.DatabaseBytes = f.SizeBytes
	return nil
}

// errChecksum: the file is damaged, or somebody has copied the database of a member instead of saving a snapshot.
var errChecksum = errors.New("the file is cut off or damaged, because it does not end with the checksum of its data: " +
	"save the snapshot again with " +
	"\"kubectl etcd snapshot save\" or \"etcdctl snapshot save\"; if it is the database file of a member, add the checksum " +
	"as docs/operations/backup.md describes")
