package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"
)

// record is the content of the file <path>.json beside a snapshot on a volume. It says which EtcdSnapshot owns the snapshot file. It is
// created before that file, and only if it does not exist yet. So the writer (one attempt to save) that creates it owns the name.
type record struct {
	OwnerMetadata
	Writer   string `json:"writer,omitempty"`   // random ID of the attempt that may write now; a later attempt replaces it
	Checksum string `json:"checksum,omitempty"` // of the data that is about to get its final name
	Bytes    int64  `json:"bytes,omitempty"`
	Stored   bool   `json:"stored,omitempty"` // the data file has got its final name
}

func (v Volume) recordPath() string { return v.Path + ".json" }

// legacyRecordPath returns the path of the file in which version 0.5 of the operator stored the UID of the EtcdSnapshot.
func (v Volume) legacyRecordPath() string { return v.Path + ".uid" }

// temporary returns the path of a temporary file. Each writer has its own files, because a node without connection to Kubernetes may
// continue an attempt while another one is running.
func (v Volume) temporary(uid, writer, suffix string) string {
	return path.Join(path.Dir(v.Path), v.temporaryPrefix(uid)+writer+suffix)
}

// temporaryPrefix returns the common beginning of the temporary files of all writers for a snapshot.
func (v Volume) temporaryPrefix(uid string) string { return "." + path.Base(v.Path) + "." + uid + "." }

// leftovers returns the temporary files of all writers for a snapshot.
func (v Volume) leftovers(root *os.Root, uid string) (names []string) {
	all, err := fs.ReadDir(root.FS(), path.Dir(v.Path))
	if err != nil || uid == "" {
		return nil // files that cannot be listed cannot be removed either
	}
	for _, file := range all {
		if strings.HasPrefix(file.Name(), v.temporaryPrefix(uid)) {
			names = append(names, path.Join(path.Dir(v.Path), file.Name()))
		}
	}
	return names
}

func (v Volume) readRecord(root *os.Root) (*record, error) {
	text, err := root.ReadFile(v.recordPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // nil means that there is no record
	}
	if err != nil {
		return nil, fmt.Errorf("read the owner record %s.json: %w", v.URI(), v.volumeError(err))
	}
	r := new(record)
	if err := json.Unmarshal(text, r); err != nil {
		return new(record), nil //nolint:nilerr // another kind of file has this name, so the owner is unknown
	}
	return r, nil
}

// errSuperseded: another attempt for the same snapshot is running or has finished. Once it has finished, Stat finds its data.
var errSuperseded = errors.New("another Job of this EtcdSnapshot writes the same file, or has already written it")

// checkOwner returns an error if the record does not belong to this writer any more.
func (v Volume) checkOwner(root *os.Root, r record) error {
	found, err := v.readRecord(root)
	if err == nil && (found == nil || found.UID != r.UID || found.Writer != r.Writer) {
		err = fmt.Errorf("%s: %w", v.URI(), errSuperseded)
	}
	return err
}

// reserveName creates or updates the record, so that the name belongs to this snapshot and this writer.
func (v Volume) reserveName(root *os.Root, owner OwnerMetadata, writer string, replaced *ObjectInfo) (record, error) {
	found, err := v.readRecord(root)
	if err != nil {
		return record{}, err
	}
	r := record{OwnerMetadata: owner, Writer: writer}
	if found != nil && found.UID == owner.UID {
		if _, err := root.Lstat(v.Path); replaced == nil && !errors.Is(err, fs.ErrNotExist) {
			return record{}, fmt.Errorf("%s: %w", v.URI(), errSuperseded)
		}
		r.Stored = found.Stored && replaced != nil
		return r, v.writeRecord(root, r)
	}
	draft := v.temporary(owner.UID, writer, ".json")
	defer func() { _ = root.Remove(draft) }()
	if err := writeFile(root, draft, r); err != nil {
		return record{}, fmt.Errorf("write the owner record %s.json: %w", v.URI(), v.volumeError(err))
	}
	if found != nil {
		if err := v.removeAbandoned(root, found.UID, draft); err != nil {
			return record{}, err
		}
	}
	if err := renameNew(root, draft, v.recordPath()); err != nil {
		return record{}, fmt.Errorf("write the owner record %s.json: %w", v.URI(), v.volumeError(err))
	}
	return r, nil
}

// abandonedAfter is the time without a write after which a writer counts as dead.
const abandonedAfter = time.Hour

// removeAbandoned removes the files of another snapshot whose writer was killed before it finished. If that snapshot is stored or
// may still be written, it returns ErrForeign. fresh is the path of a file that was just written: its modification time is the current
// time by the volume's own clock.
func (v Volume) removeAbandoned(root *os.Root, uid, fresh string) error {
	left := append(v.leftovers(root, uid), v.recordPath())
	if _, err := root.Lstat(v.Path); uid == "" || !errors.Is(err, fs.ErrNotExist) || !isIdle(root, fresh, left...) {
		return fmt.Errorf("%s: %w: according to %s it belongs to the snapshot with the UID %q", v.URI(), ErrForeign, v.recordPath(), uid)
	}
	for _, name := range left {
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the files that an interrupted snapshot has left at %s: %w", v.URI(), v.volumeError(err))
		}
	}
	return nil
}

// isIdle reports whether all these files are missing, or at least abandonedAfter older than the file fresh.
func isIdle(root *os.Root, fresh string, names ...string) bool {
	newest, err := root.Lstat(fresh)
	return err == nil && !slices.ContainsFunc(names, func(name string) bool {
		info, err := root.Lstat(name)
		if err != nil {
			return !errors.Is(err, fs.ErrNotExist)
		}
		return newest.ModTime().Sub(info.ModTime()) < abandonedAfter
	})
}

func (v Volume) writeRecord(root *os.Root, r record) error {
	draft := v.temporary(r.UID, r.Writer, ".json")
	err := writeFile(root, draft, r)
	if err == nil {
		err = root.Rename(draft, v.recordPath())
	}
	if err == nil {
		err = v.syncDirectory(root)
	}
	if err != nil {
		_ = root.Remove(draft)
		return fmt.Errorf("write the owner record %s.json: %w", v.URI(), v.volumeError(err))
	}
	return nil
}

func writeFile(root *os.Root, name string, r record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileMode)
	if err != nil {
		return err
	}
	_, err = file.Write(append(text, '\n'))
	return errors.Join(err, file.Sync(), file.Close())
}

// Clean implements ObjectHandle. A writer that is still active for this snapshot will find its temporary file missing, and fail.
func (v Volume) Clean(ctx context.Context, uid string) error { return v.removeLeftovers(ctx, uid, "") }

// removeLeftovers removes the temporary files of one writer, or of all writers if writer is empty. A record without data only reserves the
// name. It is removed too, unless it belongs to another writer.
func (v Volume) removeLeftovers(ctx context.Context, uid, writer string) error {
	root, err := v.open()
	if err != nil {
		return err
	}
	defer root.Close()
	left := []string{v.temporary(uid, writer, ".tmp"), v.temporary(uid, writer, ".json")}
	if writer == "" {
		left = v.leftovers(root, uid)
	}
	stored, err := v.stat(ctx, root)
	if err != nil {
		return err
	}
	if (stored == nil || stored.UID != uid) && v.reservedFor(root, uid, writer) {
		left = append(left, v.recordPath())
	}
	for _, name := range left {
		if failed := root.Remove(name); failed != nil && !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, fmt.Errorf("remove a file of an incomplete snapshot: %w", v.volumeError(failed)))
		}
	}
	return err
}

// reservedFor reports whether the record belongs to a snapshot, and to this writer unless writer is empty.
func (v Volume) reservedFor(root *os.Root, uid, writer string) bool {
	r, err := v.readRecord(root)
	return err == nil && r != nil && uid != "" && r.UID == uid && (writer == "" || r.Writer == writer)
}
