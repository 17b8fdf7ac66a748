package memberdata

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// Copy copies a data directory, like Pack and Unpack.
func Copy(ctx context.Context, from, to string) error {
	if _, err := readWAL(from); err != nil {
		return err
	}
	data := Pack(from)
	defer data.Close()
	defer context.AfterFunc(ctx, func() { _ = data.Close() })()
	return errors.Join(Unpack(data, to), context.Cause(ctx))
}

// neededFiles are the suffixes of the files that etcd needs. All other files are leftovers of interrupted operations.
var neededFiles = []string{".wal", ".snap", "db"}

// Pack returns the files of a data directory as a tar archive.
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
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: name, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(archive, file)
	return err
}

// Unpack creates a data directory from the result of Pack. It marks the whole WAL as committed, so that a cluster that bootstraps
// from the copy drops no acknowledged write.
func Unpack(data io.Reader, dir string) error {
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
			return fmt.Errorf("copy the member's data directory: %w", err)
		}
	}
}

// prepareReplay commits the whole WAL. If the database already has every WAL entry, it leaves a marker for the launcher instead.
func prepareReplay(dir string) error {
	end, err := readWAL(dir)
	if err != nil {
		return err
	}
	facts, err := database.InspectHeader(DatabasePath(dir))
	if err == nil && facts.AppliedIndex >= end.index { // a damaged database is left for etcd to report
		return os.WriteFile(filepath.Join(dir, launcher.DatabaseAheadFile), nil, 0o600)
	}
	return commitWholeWAL(dir, end)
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
