package store

import (
	"errors"
	"io"
	"os"
	"syscall"
)

const (
	// chunkBytes is the size of the pieces in which Copy moves data, and chunks is their number. While one is written, others are read.
	chunkBytes = 1 << 20
	chunks     = 4
	// spanBytes is how much writeBehindFile flushes to the disk at a time. While one span is flushed, the next one is filled.
	spanBytes = 8 << 20
)

// Copy is like io.Copy, but reads and writes at the same time.
func Copy(to io.Writer, from io.Reader) (int64, error) {
	w := &backgroundWriter{
		to: to, free: make(chan []byte, chunks), full: make(chan []byte, chunks), broken: make(chan struct{}), ended: make(chan struct{}),
	}
	for range chunks {
		w.free <- nil // allocated when needed
	}
	go w.run()
	err := w.fill(from)
	close(w.full)
	<-w.ended
	if w.err != nil {
		return w.written, w.err
	}
	return w.written, err
}

// backgroundWriter is the writing part of Copy.
type backgroundWriter struct {
	to         io.Writer
	free, full chan []byte   // pieces to fill, and pieces to write
	broken     chan struct{} // closed after a write has failed
	ended      chan struct{} // closed at the end; then written and err are final
	written    int64
	err        error
}

func (w *backgroundWriter) run() {
	defer close(w.ended)
	for piece := range w.full {
		n, err := w.to.Write(piece)
		w.written += int64(n)
		if err != nil {
			w.err = err
			close(w.broken)
			return
		}
		w.free <- piece[:cap(piece)]
	}
}

// fill reads up to the end, or until a write fails.
func (w *backgroundWriter) fill(from io.Reader) error {
	for {
		var piece []byte
		select {
		case <-w.broken:
			return nil
		case piece = <-w.free:
		}
		if piece == nil {
			piece = make([]byte, chunkBytes)
		}
		n, err := fillBuffer(from, piece)
		if n > 0 {
			w.full <- piece[:n] // never blocks, because the channel can hold all pieces
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// fillBuffer fills p. Unlike io.ReadFull, it returns every error unchanged.
func fillBuffer(from io.Reader, p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var more int
		more, err = from.Read(p[n:])
		n += more
	}
	return n, err
}

// writeBehindFile writes a file and flushes it to the disk regularly, not only at the end. It also removes flushed data from the node's
// cache, because members of etcd need that memory for their data.
type writeBehindFile struct {
	file     *os.File
	flushed  int64 // up to here the data is on the disk
	flushing int64 // up to here it is being flushed
	written  int64 // up to here it was written to the file
}

// Write implements io.Writer.
func (b *writeBehindFile) Write(p []byte) (int, error) {
	n, err := b.file.Write(p)
	b.written += int64(n)
	if err == nil && b.written-b.flushing >= spanBytes {
		err = b.startSpan()
	}
	return n, err
}

// startSpan begins to flush a span, and waits until the previous one is on the disk.
func (b *writeBehindFile) startSpan() error {
	err := b.sync(b.flushing, b.written, beginFlush)
	if err == nil && b.flushing > b.flushed {
		err = b.sync(b.flushed, b.flushing, finishFlush)
		dropCache(b.file, b.flushed, b.flushing-b.flushed)
	}
	b.flushed = b.flushing
	b.flushing = b.written
	return err
}

// sync flushes a part of the file. It must return write errors, because Linux reports each of them only once. If the file system does not
// support the call, it does nothing.
func (b *writeBehindFile) sync(from, to int64, how int) error {
	err := flushRange(b.file, from, to-from, how)
	for _, unknown := range []error{syscall.ENOSYS, syscall.EINVAL, syscall.ESPIPE, syscall.EOPNOTSUPP} {
		if errors.Is(err, unknown) {
			return nil
		}
	}
	return err
}
