package archiver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// errSpoolCorrupt: a spool file is missing or corrupt. The files are not fsynced, because that could slow a member on the same disk.
var errSpoolCorrupt = errors.New("a buffered segment is damaged")

// spool is an on-disk upload queue. Each file contains a SHA-256 of the remainder, the segment's name, a newline, and the segment.
type spool struct {
	dir   string
	limit int64
	added chan struct{}

	mu      sync.Mutex
	entries []entry
	size    int64
	number  int // of the newest file
}

// entry is a segment queued for upload.
type entry struct {
	archive.Segment
	completeUntil time.Time // with this segment, the archive has all writes acknowledged before this time
	sync          string    // the Orders.Sync token that this segment acknowledges
	file          string
	data          []byte // set only if the file could not be written
}

// openSpool recovers the segments of the previous container, up to the first damaged one. Later revisions are read from etcd again.
func openSpool(dir string, limit int64) (*spool, error) {
	s := &spool{dir: dir, limit: limit, added: make(chan struct{}, 1)}
	err := os.MkdirAll(dir, 0o700)
	files, listErr := os.ReadDir(dir)
	if err = errors.Join(err, listErr); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSpoolFull, err)
	}
	intact := true
	for _, f := range files {
		file := filepath.Join(dir, f.Name())
		name, data, err := readSpooled(file)
		segment, isSegment := archive.ParseSegment(store.Object{Name: name, Bytes: int64(len(data))})
		intact = intact && err == nil && isSegment
		if !intact || segment.End { // an end record may be stale: the cluster may have resumed
			_ = os.Remove(file)
			continue
		}
		s.number, _ = strconv.Atoi(f.Name())
		s.entries = append(s.entries, entry{Segment: segment, file: file})
		s.size += segment.Bytes
	}
	return s, nil
}

func readSpooled(file string) (name string, data []byte, err error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, fmt.Errorf("read a buffered segment: %w", err)
	}
	if len(text) < sha256.Size || [sha256.Size]byte(text) != sha256.Sum256(text[sha256.Size:]) {
		return "", nil, errSpoolCorrupt
	}
	line, data, _ := bytes.Cut(text[sha256.Size:], []byte("\n"))
	return string(line), data, nil
}

func (e entry) read() ([]byte, error) {
	if e.data != nil {
		return e.data, nil
	}
	_, data, err := readSpooled(e.file)
	return data, err
}

// add never refuses a segment. Callers stop making new ones while the spool is full.
func (s *spool) add(e entry, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.number++
	e.file = filepath.Join(s.dir, fmt.Sprintf("%012d", s.number))
	e.Bytes = int64(len(data))
	text := slices.Concat(make([]byte, sha256.Size), []byte(e.Name+"\n"), data)
	sum := sha256.Sum256(text[sha256.Size:])
	copy(text, sum[:])
	if err := os.WriteFile(e.file, text, 0o600); err != nil {
		e.data = bytes.Clone(data)
	}
	s.entries = append(s.entries, e)
	s.size += e.Bytes
	select {
	case s.added <- struct{}{}:
	default:
	}
}

// close says that no more segments come.
func (s *spool) close() { close(s.added) }

// awaitOldest returns false if ctx is canceled, or if the spool is closed and empty.
func (s *spool) awaitOldest(ctx context.Context) (entry, bool) {
	for isOpen := true; ; {
		if e, exists := s.oldest(); exists || !isOpen {
			return e, exists
		}
		select {
		case <-ctx.Done():
			return entry{}, false
		case _, isOpen = <-s.added:
		}
	}
}

func (s *spool) oldest() (entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.entries) == 0 {
		return entry{}, false
	}
	return s.entries[0], true
}

func (s *spool) newest() (archive.Segment, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.entries) == 0 {
		return archive.Segment{}, false
	}
	return s.entries[len(s.entries)-1].Segment, true
}

func (s *spool) dropOldest() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = os.Remove(s.entries[0].file) // at worst, the next container stores it again
	s.size -= s.entries[0].Bytes
	s.entries = slices.Delete(s.entries, 0, 1)
}

func (s *spool) bytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// isFull is also true while the newest segment is held in memory after a failed disk write.
func (s *spool) isFull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	hasWriteFailed := len(s.entries) > 0 && s.entries[len(s.entries)-1].data != nil
	return s.size >= s.limit || hasWriteFailed
}
