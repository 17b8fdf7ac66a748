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

// errSpoiled: the node has lost or changed a file of the spool. They are not synced, because a member may share the disk.
var errSpoiled = errors.New("a waiting segment is damaged")

// spool is a queue of segments in a directory. Each file has a sha256 of its rest, the segment's name, a line break, and the segment.
type spool struct {
	dir   string
	limit int64
	added chan struct{}

	mu      sync.Mutex
	entries []entry
	size    int64
	number  int // of the newest file
}

// entry is a segment that waits for the store.
type entry struct {
	archive.Segment
	confirmed time.Time // with this segment, the archive has all writes that were acknowledged before
	sync      string    // the order that this segment completes
	file      string
	data      []byte // only if the disk has refused the file
}

// openSpool takes over the segments of an earlier container, up to the first damaged one. etcd has to provide the others again.
func openSpool(dir string, limit int64) (*spool, error) {
	s := &spool{dir: dir, limit: limit, added: make(chan struct{}, 1)}
	err := os.MkdirAll(dir, 0o700)
	files, unlisted := os.ReadDir(dir)
	if err = errors.Join(err, unlisted); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSpoolFull, err)
	}
	intact := true
	for _, f := range files {
		file := filepath.Join(dir, f.Name())
		name, data, err := readSpooled(file)
		segment, isSegment := archive.ParseSegment(store.Object{Name: name, Bytes: int64(len(data))})
		if intact = intact && err == nil && isSegment; !intact || segment.End { // an end record needs a present order
			_ = os.Remove(file)
			continue
		}
		s.number, _ = strconv.Atoi(f.Name())
		s.entries = append(s.entries, entry{Segment: segment, file: file})
		s.size = s.size + segment.Bytes
	}
	return s, nil
}

func readSpooled(file string) (name string, data []byte, err error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, fmt.Errorf("read a waiting segment: %w", err)
	}
	if len(text) < sha256.Size || [sha256.Size]byte(text) != sha256.Sum256(text[sha256.Size:]) {
		return "", nil, errSpoiled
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
	s.size = s.size + e.Bytes
	select {
	case s.added <- struct{}{}:
	default:
	}
}

// close says that no more segments come.
func (s *spool) close() { close(s.added) }

// awaitOldest returns false if ctx ends, or if the spool is closed and empty.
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

// isFull is also true while a segment waits in memory, because the disk has refused it.
func (s *spool) isFull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size >= s.limit || len(s.entries) > 0 && s.entries[len(s.entries)-1].data != nil
}
