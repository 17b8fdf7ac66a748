package launcher

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Marker identifies the owner of the data on a volume. Each of its fields is unique and never used again.
type Marker struct {
	ClusterToken string `json:"clusterToken"`
	Member       string `json:"member"`
	VolumeUID    string `json:"volumeUID"`
}

// Volume is the location of a member's data.
type Volume struct {
	DataDir string // etcd's --data-dir: a directory on the volume, or its root
	Marker  string // file with the Marker, in the root of the volume
}

// neverStartedFile is a file in the directory for etcd's WAL. While it exists, etcd has never run on this volume, and so has
// not acknowledged anything: etcd removes the whole directory when it creates its WAL.
const neverStartedFile = "never-started"

func (v Volume) root() string             { return filepath.Dir(v.Marker) }
func (v Volume) walDir() string           { return filepath.Join(v.DataDir, "member", "wal") }
func (v Volume) snapDir() string          { return filepath.Join(v.DataDir, "member", "snap") }
func (v Volume) db() string               { return filepath.Join(v.snapDir(), "db") }
func (v Volume) neverStartedPath() string { return filepath.Join(v.walDir(), neverStartedFile) }

// temporarySuffix marks a file that is still being written.
const temporarySuffix = ".tmp"

// volumeContents are the contents of a volume.
type volumeContents struct {
	marker        *Marker
	hasWAL        bool // there is a WAL, by the same check that etcd uses
	neverStarted  bool // neverStartedFile exists
	hasOtherFiles bool // there are other files in the data directory
	// hasUnfinishedWAL means that etcd has created wal.tmp, but not renamed it yet. etcd removes neverStartedFile just before the rename.
	hasUnfinishedWAL bool
}

// inspect reads what is on the volume. A read error is refused as DataUnreadable and not as DataLost, because it may go away.
func (v Volume) inspect() (volumeContents, error) {
	var found volumeContents
	var err error
	if found.marker, err = readMarker(v.Marker); err != nil {
		return volumeContents{}, err
	}
	err = filepath.WalkDir(v.DataDir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil && !v.isUsedByEtcd(path):
			found.hasOtherFiles = true
			return fs.SkipDir
		case err != nil:
			return err
		case path == v.DataDir && !entry.IsDir():
			return &fs.PathError{Op: "read", Path: path, Err: syscall.ENOTDIR}
		case entry.IsDir() && path == filepath.Join(v.root(), "lost+found"): // belongs to the file system
			return fs.SkipDir
		case !entry.IsDir():
			v.classifyFile(path, &found)
		}
		return nil
	})
	if err != nil {
		return volumeContents{}, refuseUnreadable(err)
	}
	return found, nil
}

// isUsedByEtcd reports whether etcd needs path. The root of a volume may hold other directories, which etcd cannot read and ignores.
func (v Volume) isUsedByEtcd(path string) bool {
	own := filepath.Join(v.DataDir, "member")
	return path == v.DataDir || path == own || strings.HasPrefix(path, own+string(filepath.Separator))
}

// NeverStarted reports whether the launcher has prepared the volume for a first start, and etcd has not run on it yet.
func (v Volume) NeverStarted() bool {
	_, err := os.Stat(v.neverStartedPath())
	return err == nil
}

// classifyFile records the kind of one file.
func (v Volume) classifyFile(path string, found *volumeContents) {
	switch {
	case path == v.Marker, path == v.Marker+temporarySuffix: // in the data directory, if that is the root of the volume
	case path == v.neverStartedPath():
		found.neverStarted = true
	case path == v.neverStartedPath()+temporarySuffix: // an earlier start of the launcher was interrupted
	case filepath.Dir(path) == v.walDir() && filepath.Ext(path) == ".wal":
		found.hasWAL = true
	default:
		found.hasOtherFiles = true
		found.hasUnfinishedWAL = found.hasUnfinishedWAL || filepath.Dir(path) == v.walDir()+temporarySuffix
	}
}

func readMarker(path string) (*Marker, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, refuseUnreadable(err)
	}
	var m Marker
	if err := json.Unmarshal(text, &m); err != nil {
		return nil, refuseStart(ForeignData, "the file %s, which names the owner of the data, is damaged: %v", path, err)
	}
	return &m, nil
}

// checkAccess checks whether etcd can write to its files, so that a wrong owner or a read-only volume is reported clearly.
func (v Volume) checkAccess() error {
	for _, dir := range []string{v.DataDir, filepath.Join(v.DataDir, "member"), v.walDir(), v.snapDir()} {
		if err := syscall.Access(dir, writable); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return refuseUnreadable(&fs.PathError{Op: "write to", Path: dir, Err: err})
		}
	}
	walFiles, err := filepath.Glob(filepath.Join(v.walDir(), "*.wal"))
	if err != nil {
		return refuseUnreadable(err)
	}
	for _, path := range append(walFiles, v.db()) {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = f.Close()
		}
		if err != nil {
			return refuseUnreadable(err)
		}
	}
	return nil
}

// removeUnfinishedCopies removes the database copies that interrupted defragmentations have left. etcd 3.7 keeps them, so each
// interruption would use up more of the volume. Errors are ignored, because etcd can start anyway.
func (v Volume) removeUnfinishedCopies() {
	copies, _ := filepath.Glob(filepath.Join(v.snapDir(), "db.tmp.*"))
	for _, path := range copies {
		_ = os.Remove(path)
	}
}

// prepareEmpty prepares an empty volume for the first start. It writes neverStartedFile before the marker. So a marker without
// neverStartedFile always means that etcd has created a WAL on this volume.
func (v Volume) prepareEmpty(m Marker) error {
	if err := os.MkdirAll(v.walDir(), 0o700); err != nil {
		return refuseUnreadable(err)
	}
	if err := writeDurably(v.neverStartedPath(), m); err != nil {
		return err
	}
	for dir := filepath.Dir(v.walDir()); len(dir) >= len(v.root()); dir = filepath.Dir(dir) {
		if err := syncDir(dir); err != nil {
			return refuseUnreadable(err)
		}
	}
	return writeDurably(v.Marker, m)
}

// adoptData writes the marker for data that has none. If the volume is full, etcd starts without it: it may still be able to run, and
// otherwise it reports the reason. The next start tries again.
func (v Volume) adoptData(m Marker) error {
	err := WriteRecord(v.Marker, m)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		_ = os.Remove(v.Marker + temporarySuffix)
		return nil
	}
	if err != nil {
		return refuseUnreadable(err)
	}
	return nil
}

// writeDurably writes m to a file, like WriteRecord. It returns a refusal if that fails.
func writeDurably(path string, m Marker) error {
	if err := WriteRecord(path, m); err != nil {
		return refuseUnreadable(err)
	}
	return nil
}

// WriteRecord writes a value as JSON. The file is complete or does not exist, and it is on the disk when the function returns.
func WriteRecord(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("encode %s: %w", path, err)
	}
	f, err := os.OpenFile(path+temporarySuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(text, '\n'))
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(path+temporarySuffix, path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}

// syncDir flushes a directory, or a file, to the disk.
func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
