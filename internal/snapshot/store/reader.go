package store

import (
	"context"
	"errors"
	"io"
)

// contextReader is a reader that fails when its context ends.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (b contextReader) Read(p []byte) (int, error) {
	if err := b.ctx.Err(); err != nil {
		return 0, err
	}
	return b.Reader.Read(p)
}

// dataReader reads the data that is to be stored, and remembers a read error. So a failed write can tell whether its source or the store
// has failed.
type dataReader struct {
	io.Reader
	err error
}

func (o *dataReader) Read(p []byte) (int, error) {
	n, err := o.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		o.err = err
	}
	return n, err
}
