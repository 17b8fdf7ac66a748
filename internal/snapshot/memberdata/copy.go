package memberdata

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Copy copies a data directory, like Pack and Unpack.
func Copy(ctx context.Context, from, to string) error {
	if _, err := readWAL(from); err != nil {
		return err
	}
	data := Pack(from)
	defer data.Close()
	defer context.AfterFunc(ctx, func() { _ = data.Close() })()
	_, err := Unpack(data, to)
	return errors.Join(err, context.Cause(ctx))
}

// neededFiles are the suffixes of the files that etcd needs. All other files are leftovers of interrupted operations.
var neededFiles = []string{".wal", ".snap", "db"}

// Pack returns the files of a data directory as a tar archive. The member may run, but the stream fails if it commits to its database.
func Pack(dir string) io.ReadCloser {
	from, to := io.Pipe()
	go func() {
		archive := tar.NewWriter(to)
		err := errors.Join(packFiles(archive, dir, "member/wal"), packFiles(archive, dir, "member/snap"))
		if err == nil {
			err = archive.Close()
		}
		_ = to.CloseWithError(err)
	}()
	return from
}

func packFiles(archive *tar.Writer, dir, part string) error {
	entries, err := os.ReadDir(filepath.Join(dir, part))
	if err != nil {
		return err
	}
	for _, e := range entries {
		needed := slices.ContainsFunc(neededFiles, func(end string) bool { return strings.HasSuffix(e.Name(), end) })
		if !needed || !e.Type().IsRegular() {
			continue
		}
		if err := packFile(archive, dir, filepath.Join(part, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

func packFile(archive *tar.Writer, dir, name string) error {
	file, err := os.Open(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	defer file.Close()
	before, err := awaitLastCommit(file)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: name, Size: info.Size()}); err != nil {
		return err
	}
	if _, err := io.CopyN(archive, file, info.Size()); err != nil {
		return err
	}
	if after, err := readMetaPages(file); err != nil || !bytes.Equal(before, after) {
		return cmp.Or(err, fmt.Errorf("%s has changed during the copy", name))
	}
	return nil
}

// awaitLastCommit returns the meta pages once they stop changing. A compaction continues without a quorum, and would spoil a long copy.
func awaitLastCommit(file *os.File) ([]byte, error) {
	const (
		interval, timeout = 500 * time.Millisecond, time.Minute
		quickCopyBytes    = 128 << 20
	)
	pages, err := readMetaPages(file)
	if info, statErr := file.Stat(); statErr != nil || info.Size() < quickCopyBytes {
		return pages, errors.Join(err, statErr)
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for range timeout / interval {
		<-tick.C
		before := pages
		if pages, err = readMetaPages(file); err != nil || bytes.Equal(before, pages) {
			break
		}
	}
	return pages, err
}

// readMetaPages returns the beginning of a file. In a database, each commit writes its transaction ID to one of the first two pages. Until
// then, bbolt overwrites no page that is in use.
func readMetaPages(file *os.File) ([]byte, error) {
	const largestPage = 64 << 10
	return io.ReadAll(io.NewSectionReader(file, 0, 2*largestPage))
}

// Unpack creates a data directory from the result of Pack. It marks the whole WAL as committed, so that a cluster that bootstraps
// from the copy drops no acknowledged write. It returns the result that Inspect has for the original.
func Unpack(data io.Reader, dir string) (task.MemberData, error) {
	archive := tar.NewReader(data)
	for {
		header, err := archive.Next()
		if err == io.EOF { //nolint:errorlint // an error of the stream may wrap io.EOF
			return prepareReplay(dir)
		}
		if err == nil {
			err = unpackFile(archive, dir, header.Name)
		}
		if err != nil {
			return task.MemberData{}, fmt.Errorf("copy the member's data directory: %w", err)
		}
	}
}

// prepareReplay commits the whole WAL. If the database already has every WAL entry, it leaves a marker for the launcher instead.
func prepareReplay(dir string) (task.MemberData, error) {
	end, err := readWAL(dir)
	if err != nil {
		return task.MemberData{}, err
	}
	facts, err := database.InspectHeader(DatabasePath(dir))
	found := describe(dir, end, facts)
	if err == nil && facts.AppliedIndex >= end.index { // a damaged database is left for etcd to report
		return found, os.WriteFile(filepath.Join(dir, launcher.DatabaseAheadFile), nil, 0o600)
	}
	return found, commitWholeWAL(dir, end)
}

func unpackFile(content io.Reader, dir, name string) error {
	if !filepath.IsLocal(name) {
		return fmt.Errorf("%w: the file %q is outside the data directory", ErrDamaged, name)
	}
	name = filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}
