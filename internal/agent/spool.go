package agent

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// spool buffers a snapshot stream in a file, so that etcd can send at full speed however slow the reader is. This matters because etcd does
// not free any pages of its database while it streams a snapshot. If it streamed at the speed of a slow store, the database could reach
// its quota, and etcd would refuse writes.
type spool struct {
	file     *os.File
	mu       sync.Mutex
	more     sync.Cond
	got      int64 // bytes in the file
	read     int64 // bytes that were read from it
	end      error // result of the stream: io.EOF if it is complete
	finished chan struct{}
}

// newSpool begins to store the stream in the background. Close waits for the end of the stream, so cancel the stream first. The
// file is unlinked immediately, so its space is free once it is closed.
func newSpool(dir string, from io.Reader) (*spool, error) {
	file, err := os.CreateTemp(dir, "spool-")
	if err != nil {
		return nil, scratchError(fmt.Errorf("create a file to buffer the snapshot: %w", err))
	}
	_ = os.Remove(file.Name())
	s := &spool{file: file, finished: make(chan struct{})}
	s.more.L = &s.mu
	go s.fill(from)
	return s, nil
}

func (s *spool) fill(from io.Reader) {
	defer close(s.finished)
	to := &copyWriter{to: s}
	_, err := store.Copy(to, from)
	switch {
	case to.err != nil:
		err = scratchError(fmt.Errorf("write the snapshot to the node's disk: %w", to.err))
	case err == nil:
		err = io.EOF
	}
	s.mu.Lock()
	s.end = err
	s.mu.Unlock()
	s.more.Broadcast()
}

// Write implements io.Writer. Only fill uses it.
func (s *spool) Write(p []byte) (int, error) {
	n, err := s.file.Write(p)
	s.mu.Lock()
	s.got += int64(n)
	s.mu.Unlock()
	s.more.Broadcast()
	return n, err
}

// Read implements io.Reader. It waits for data that has not arrived yet.
func (s *spool) Read(p []byte) (int, error) {
	s.mu.Lock()
	for s.read == s.got && s.end == nil {
		s.more.Wait()
	}
	left, end := s.got-s.read, s.end
	s.mu.Unlock()
	if left == 0 {
		return 0, end
	}
	n, err := s.file.ReadAt(p[:min(int64(len(p)), left)], s.read)
	s.read += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, scratchError(fmt.Errorf("read the buffered snapshot from the node's disk: %w", err))
	}
	return n, nil
}

// Close waits for the end of the stream, and closes the file.
func (s *spool) Close() error {
	<-s.finished
	return s.file.Close()
}
