package bed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// ErrNotThere means that the data to damage does not exist.
var ErrNotThere = errors.New("not there")

const pageSize = 4096 // of etcd's database, in bytes

// Database returns the path of etcd's database on a member's volume.
func Database(volume string) string { return filepath.Join(volume, "data", "member", "snap", "db") }

// Log returns the path of the write-ahead log segment that etcd currently writes to.
func Log(volume string) (string, error) {
	segments, err := filepath.Glob(filepath.Join(volume, "data", "member", "wal", "*.wal"))
	if err != nil || len(segments) == 0 {
		return "", fmt.Errorf("find the write-ahead log in %s: %w", volume, ErrNotThere)
	}
	return slices.Max(segments), nil
}

// Flip inverts n bytes of a file, starting at offset. Processes that have the file open or mapped see the change at once.
func Flip(path string, offset int64, n int) error {
	return editFile(path, func(f *os.File) error {
		some := make([]byte, n)
		if _, err := f.ReadAt(some, offset); err != nil {
			return err
		}
		for i := range some {
			some[i] ^= 0xff
		}
		_, err := f.WriteAt(some, offset)
		return err
	})
}

// FlipLog damages a record near the beginning of the write-ahead log segment, where the oldest entries are. It changes only the
// last bytes, which belong to the payload, so that the checksum fails. etcd would take a damaged length for a torn write: it would drop the
// rest of the log, and start.
func FlipLog(volume string) error {
	path, err := Log(volume)
	if err != nil {
		return err
	}
	log, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("read the write-ahead log: %w", err)
	}
	// A record follows its length, in the lower 56 of 64 bits, and is padded to a multiple of 8 bytes (etcd: decodeFrameSize).
	for at := 0; at+8 <= len(log); {
		size := int(binary.LittleEndian.Uint64(log[at:]) & (1<<56 - 1))
		if at >= 1000 && size >= 32 {
			return Flip(path, int64(at+size), 8)
		}
		at += 8 + (size+7)&^7
	}
	return fmt.Errorf("find a record in %s: %w", path, ErrNotThere)
}

// ScrambleDatabase inverts the two meta pages, without which nothing in the database can be found.
func ScrambleDatabase(volume string) error { return Flip(Database(volume), 0, 2*pageSize) }

// ScramblePages inverts all pages of the database except the two meta pages.
func ScramblePages(volume string) error {
	info, err := os.Stat(Database(volume))
	if err != nil {
		return fmt.Errorf("find the database to damage: %w", err)
	}
	return Flip(Database(volume), 2*pageSize, int(info.Size())-2*pageSize)
}

// TruncateDatabase truncates the database to size bytes.
func TruncateDatabase(volume string, size int64) error { return os.Truncate(Database(volume), size) }

// FlipValue changes one bit in every copy of a value in the database. bbolt does not notice, because it has no checksums for
// values.
func FlipValue(volume string, value []byte) error {
	return editFile(Database(volume), func(f *os.File) error {
		all, err := os.ReadFile(f.Name())
		if err != nil {
			return err
		}
		found := false
		for at := 0; ; {
			next := bytes.Index(all[at:], value)
			if next < 0 {
				break
			}
			found, at = true, at+next+1
			if _, err := f.WriteAt([]byte{value[0] ^ 1}, int64(at-1)); err != nil {
				return err
			}
		}
		if !found {
			return fmt.Errorf("find the value in the database: %w", ErrNotThere)
		}
		return nil
	})
}

// Wipe removes everything from a volume.
func Wipe(volume string) error {
	entries, err := os.ReadDir(volume)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(volume, e.Name())))
	}
	return err
}

func editFile(path string, change func(*os.File) error) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("open the file to damage: %w", err)
	}
	if err := errors.Join(change(f), f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("damage %s: %w", path, err)
	}
	return nil
}

// Holds reports whether the database file contains a value. etcd acknowledges a write shortly before the write reaches the file.
func Holds(volume string, value []byte) (bool, error) {
	all, err := os.ReadFile(Database(volume))
	if err != nil {
		return false, fmt.Errorf("read database: %w", err)
	}
	return bytes.Contains(all, value), nil
}
