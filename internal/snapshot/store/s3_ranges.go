package store

import (
	"context"
	"fmt"
	"io"
)

const (
	// rangeBytes is the size of the ranges in which an object is downloaded. Several ranges are requested at once, because many stores
	// limit the speed of a single connection. They are not smaller, because each request takes some time to begin.
	rangeBytes = 4 << 20
	// downloads is the number of ranges that are downloaded or wait to be read: 16 MiB in total.
	downloads = 4
)

// Read implements ObjectHandle. It downloads several ranges at the same time. If a connection breaks, the download continues at the same
// position, unless the object has changed.
func (b *S3Object) Read(ctx context.Context) (io.ReadCloser, error) {
	ctx, stop := context.WithCancel(ctx)
	first := &download{ctx: ctx, stop: stop, from: b, end: rangeBytes}
	if err := first.connect(); err != nil {
		stop()
		return nil, err
	}
	if first.end == first.bytes {
		return first, nil
	}
	r := &rangeReader{first: first, next: first.end}
	r.fetch(first, nil)
	for range downloads - 1 {
		r.requestNext(nil)
	}
	return r, nil
}

// rangeReader reads several ranges of an object at the same time, and returns them in order.
type rangeReader struct {
	first     *download
	next      int64              // beginning of the next range to request
	requested []chan rangeResult // requested ranges, in order
	buffer    []byte             // of the current range
	left      []byte             // part of the current range that was not read yet
	err       error
}

// rangeResult is a downloaded range, or the error that came instead.
type rangeResult struct {
	data []byte
	err  error
}

// requestNext requests the next range if there is one.
func (r *rangeReader) requestNext(buffer []byte) {
	if r.next >= r.first.bytes {
		return
	}
	d := &download{ctx: r.first.ctx, from: r.first.from, version: r.first.version, offset: r.next, bytes: r.first.bytes}
	d.end = min(d.offset+rangeBytes, d.bytes)
	r.next = d.end
	r.fetch(d, buffer)
}

// fetch downloads a range in the background.
func (r *rangeReader) fetch(d *download, buffer []byte) {
	if buffer == nil {
		buffer = make([]byte, rangeBytes)
	}
	result := make(chan rangeResult, 1)
	r.requested = append(r.requested, result)
	go func() { result <- d.readAll(buffer) }()
}

// readAll reads the whole range.
func (d *download) readAll(into []byte) rangeResult {
	if d.body == nil {
		if err := d.connect(); err != nil {
			return rangeResult{err: err}
		}
	}
	defer func() { _ = d.body.Close() }() // a reconnect replaces d.body
	into = into[:d.end-d.offset]
	if _, err := io.ReadFull(d, into); err != nil {
		return rangeResult{err: fmt.Errorf("download a part of the snapshot: %w", err)}
	}
	return rangeResult{data: into}
}

// Read implements io.Reader.
func (r *rangeReader) Read(p []byte) (int, error) {
	for len(r.left) == 0 {
		if r.err == nil {
			r.err = r.nextRange()
		}
		if r.err != nil {
			return 0, r.err
		}
	}
	n := copy(p, r.left)
	r.left = r.left[n:]
	return n, nil
}

// nextRange waits for the next range. It reuses the buffer of the last one for another request.
func (r *rangeReader) nextRange() error {
	if r.buffer != nil {
		r.requestNext(r.buffer)
		r.buffer = nil
	}
	if len(r.requested) == 0 {
		return io.EOF
	}
	result := <-r.requested[0]
	r.requested = r.requested[1:]
	r.left = result.data
	r.buffer = result.data
	return result.err
}

// Close implements io.Closer.
func (r *rangeReader) Close() error {
	r.first.stop()
	for _, pending := range r.requested {
		<-pending
	}
	return nil
}
