package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7"
)

// download reads a range of an object.
type download struct {
	ctx     context.Context
	stop    context.CancelFunc
	from    *S3Object
	body    io.ReadCloser
	version string // of the object; empty until it is known
	offset  int64  // position in the object
	end     int64  // end of the range
	bytes   int64  // size of the object; 0 until it is known
	broken  int    // broken connections in a row, without any data between them
}

// reconnects limits the consecutive attempts to resume a download.
const reconnects = 5

// connect requests the rest of the range.
func (d *download) connect() error {
	options := minio.GetObjectOptions{VersionID: d.from.hiddenVersion}
	err := options.SetRange(d.offset, d.end-1)
	if d.version != "" {
		err = errors.Join(err, options.SetMatchETag(d.version))
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", d.from.URI(), err)
	}
	var body io.ReadCloser
	var info minio.ObjectInfo
	var response http.Header
	err = d.from.retryWhileOverloaded(d.ctx, func() (err error) {
		body, info, response, err = d.from.core.GetObject(d.ctx, d.from.bucket, d.from.key, options)
		return err
	})
	switch {
	case errorCode(err) == "PreconditionFailed":
		return fmt.Errorf("read %s: %w", d.from.URI(), errConcurrentWrite)
	case errorCode(err) == "InvalidRange" && d.version == "": // the object is empty
		d.end = 0
		d.body = io.NopCloser(strings.NewReader(""))
		return nil
	case err != nil:
		return d.from.explainReadError(d.ctx, err)
	}
	d.body = body
	if err := d.readHeader(info, response); err != nil {
		return errors.Join(fmt.Errorf("read %s: %w", d.from.URI(), err), body.Close())
	}
	return nil
}

// readHeader records the version (ETag) and the size of the object from the first response. It rejects a later response that ignores the
// requested range.
func (d *download) readHeader(info minio.ObjectInfo, response http.Header) error {
	whole, ranged := objectSize(response.Get("Content-Range"))
	switch {
	case d.version == "" && ranged:
		d.version = info.ETag
		d.bytes = whole
		d.end = min(d.end, whole)
	case d.version == "" && info.Size < 0:
		return errNoLength
	case d.version == "": // the store ignored the range and sends the whole object
		d.version = info.ETag
		d.bytes = info.Size
		d.end = info.Size
	case !ranged && d.offset > 0:
		return errNoRange
	}
	return nil
}

// errNoRange: the store does not support ranges, so a broken download cannot be continued; or it has stopped supporting them.
var errNoRange = errors.New("the store, or a proxy in front of it, sends the whole object instead of the requested part")

// errNoLength: without the length, a broken download would look complete.
var errNoLength = errors.New("the store, or a proxy in front of it, does not say how long the object is")

// objectSize returns the size of the whole object from the header of a partial response, such as "bytes 0-7/1234".
func objectSize(header string) (int64, bool) {
	_, text, found := strings.Cut(header, "/")
	if !found {
		return 0, false
	}
	whole, err := strconv.ParseInt(text, 10, 64)
	return whole, err == nil
}

// Read implements io.Reader. It returns io.EOF only at the end that the store has announced, and continues after broken connections.
func (d *download) Read(p []byte) (int, error) {
	for {
		if d.offset >= d.end {
			return 0, io.EOF
		}
		n, err := d.body.Read(p[:min(int64(len(p)), d.end-d.offset)])
		if n > 0 {
			d.offset += int64(n)
			d.broken = 0
			return n, nil
		}
		if err == nil {
			continue
		}
		d.broken++
		if d.broken > reconnects || d.ctx.Err() != nil {
			return 0, d.from.storeError(d.ctx, "read", errors.Join(io.ErrUnexpectedEOF, err))
		}
		_ = d.body.Close()
		if err := d.connect(); err != nil {
			return 0, err
		}
	}
}

// Close implements io.Closer.
func (d *download) Close() error {
	d.stop()
	return d.body.Close()
}
