package store

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/cozystack/etcd-operator/internal/permission"
)

// Volume is a handle for a file on a mounted PVC. A second file, the record <Path>.json, says which EtcdSnapshot owns it.
type Volume struct {
	Root string // directory in which the PVC is mounted
	PVC  string // name of the PVC, for messages
	Path string // of the file, relative to Root
}

var _ Local = Volume{}

const (
	fileMode      = 0o640 // a Pod that restores may run as another user, but has the volume's group
	directoryMode = 0o750
)

// URI implements ObjectHandle.
func (v Volume) URI() string { return "pvc://" + v.PVC + "/" + v.Path }

// open returns the root of the volume. Paths cannot lead out of it, not even through symbolic links.
func (v Volume) open() (*os.Root, error) {
	root, err := os.OpenRoot(v.Root)
	if err != nil {
		return nil, fmt.Errorf("open the volume for snapshots: %w", v.volumeError(err))
	}
	return root, nil
}

// Stat implements ObjectHandle.
func (v Volume) Stat(ctx context.Context) (*ObjectInfo, error) {
	root, err := v.open()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return v.stat(ctx, root)
}

func (v Volume) stat(ctx context.Context, root *os.Root) (*ObjectInfo, error) {
	info, err := root.Lstat(v.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // nil means that nothing is stored
	}
	if err != nil {
		return nil, fmt.Errorf("read the metadata of %s: %w", v.URI(), v.volumeError(err))
	}
	stored := &ObjectInfo{Bytes: info.Size(), Modified: info.ModTime()}
	if !info.Mode().IsRegular() {
		return stored, nil
	}
	stored.OwnerMetadata, err = v.owner(ctx, root)
	return stored, err
}

// owner returns the owner metadata of the file, empty if the owner is unknown.
func (v Volume) owner(ctx context.Context, root *os.Root) (OwnerMetadata, error) {
	r, err := v.readRecord(root)
	if err != nil {
		return OwnerMetadata{}, err
	}
	if r != nil {
		if r.Stored {
			return r.OwnerMetadata, nil
		}
		// The record does not say that the file has got its final name. Either the writer died just after it renamed the file, or
		// the file belongs to another owner. The checksum in the record decides.
		if same, err := v.matches(ctx, root, *r); err != nil || same {
			return r.OwnerMetadata, err
		}
	}
	uid, err := root.ReadFile(v.legacyRecordPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return OwnerMetadata{}, fmt.Errorf("read the owner record %s.uid: %w", v.URI(), v.volumeError(err))
	}
	return OwnerMetadata{UID: strings.TrimSpace(string(uid))}, nil
}

// matches reports whether the file has the content that the record announces.
func (v Volume) matches(ctx context.Context, root *os.Root, r record) (bool, error) {
	if r.Checksum == "" {
		return false, nil
	}
	file, err := root.Open(v.Path)
	if err != nil {
		return false, fmt.Errorf("read %s: %w", v.URI(), v.volumeError(err))
	}
	defer file.Close()
	hash := sha256.New()
	n, err := io.Copy(hash, contextReader{ctx, file})
	if err != nil {
		return false, fmt.Errorf("read %s: %w", v.URI(), v.volumeError(err))
	}
	return n == r.Bytes && hex.EncodeToString(hash.Sum(nil)) == r.Checksum, nil
}

// Write implements ObjectHandle. If it fails, it removes its temporary files and its reservation of the name.
func (v Volume) Write(ctx context.Context, owner OwnerMetadata, over *ObjectInfo, data Data) error {
	writer := rand.Text()
	err := v.write(ctx, owner, writer, over, data)
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = v.removeLeftovers(ctx, owner.UID, writer)
	}
	return err
}

func (v Volume) write(ctx context.Context, owner OwnerMetadata, writer string, over *ObjectInfo, data Data) error {
	root, err := v.open()
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.MkdirAll(path.Dir(v.Path), directoryMode); err != nil {
		return fmt.Errorf("create the directory of %s: %w", v.URI(), v.volumeError(err))
	}
	r, err := v.reserveName(root, owner, writer, over)
	if err != nil {
		return err
	}
	temporary := v.temporary(owner.UID, writer, ".tmp")
	defer func() { _ = root.Remove(temporary) }()
	r.OwnerMetadata = owner
	if r.Bytes, err = v.writeData(ctx, root, temporary, data); err != nil {
		return err
	}
	r.Checksum = data.Sum()
	if err := v.checkOwner(root, r); err != nil {
		return err
	}
	if err := v.writeRecord(root, r); err != nil {
		return err
	}
	if err := v.publishFile(root, temporary, over); err != nil {
		return err
	}
	r.Stored = true
	return v.writeRecord(root, r)
}

func (v Volume) writeData(ctx context.Context, root *os.Root, name string, data io.Reader) (written int64, err error) {
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return 0, fmt.Errorf("create a temporary file for %s: %w", v.URI(), v.volumeError(err))
	}
	source := &dataReader{Reader: contextReader{ctx, data}}
	written, err = Copy(&writeBehindFile{file: file}, source)
	if err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); source.err != nil {
		return 0, source.err
	}
	if err != nil {
		return 0, fmt.Errorf("write %s: %w", v.URI(), v.volumeError(err))
	}
	return written, nil
}

// publishFile moves the written file to its final name. It replaces an existing file only if Stat has found that the file belongs to this
// snapshot.
func (v Volume) publishFile(root *os.Root, temporary string, over *ObjectInfo) error {
	var err error
	if over == nil {
		err = renameNew(root, temporary, v.Path)
	} else {
		err = root.Rename(temporary, v.Path)
	}
	if err == nil {
		err = v.syncDirectory(root)
	}
	if err != nil {
		return fmt.Errorf("rename the temporary file to %s: %w", v.URI(), v.volumeError(err))
	}
	return nil
}

// renameNew renames a file unless the new name exists. Some network file systems do not support links; there a check just before the
// renaming has to be enough.
func renameNew(root *os.Root, from, to string) error {
	err := root.Link(from, to)
	if !errors.Is(err, syscall.EPERM) && !errors.Is(err, syscall.ENOTSUP) && !errors.Is(err, syscall.ENOSYS) {
		return err
	}
	if _, err := root.Lstat(to); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(fs.ErrExist, err)
	}
	return root.Rename(from, to)
}

func (v Volume) syncDirectory(root *os.Root) error {
	directory, err := root.Open(path.Dir(v.Path))
	if err != nil {
		return err
	}
	err = directory.Sync()
	if errors.Is(err, syscall.EINVAL) { // some file systems do not support this
		err = nil
	}
	return errors.Join(err, directory.Close())
}

// Read implements ObjectHandle. It reads from the disk, and not from the data that is still in memory after the write.
func (v Volume) Read(context.Context) (io.ReadCloser, error) {
	file, err := v.Open()
	if err != nil {
		return nil, err
	}
	dropCache(file, 0, 0)
	return file, nil
}

// Open implements Local.
func (v Volume) Open() (*os.File, error) {
	root, err := v.open()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := root.Open(v.Path)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", v.URI(), v.volumeError(err))
	}
	return file, nil
}

// Delete implements ObjectHandle.
func (v Volume) Delete(ctx context.Context, stored *ObjectInfo) error {
	root, err := v.open()
	if err != nil {
		return err
	}
	defer root.Close()
	now, err := v.stat(ctx, root)
	if err != nil || now == nil {
		return err
	}
	if now.UID == "" || now.UID != stored.UID {
		return fmt.Errorf("%s: %w", v.URI(), ErrForeign)
	}
	for _, name := range []string{v.Path, v.recordPath(), v.legacyRecordPath()} { // the records last: they prove the ownership
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("delete %s: %w", v.URI(), v.volumeError(err))
		}
	}
	if err := v.syncDirectory(root); err != nil {
		return fmt.Errorf("delete %s: %w", v.URI(), v.volumeError(err))
	}
	return nil
}

// volumeError adds the matching sentinel to an error of the file system.
func (v Volume) volumeError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%w: %w", ErrForeign, err)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", ErrFull, err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w: %w", ErrDenied, permission.ExplainIn(v.Root, err))
	}
	return err
}
