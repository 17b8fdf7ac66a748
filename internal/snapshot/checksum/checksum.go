// Package checksum verifies the trailer of an etcd snapshot. A snapshot is a bbolt database, followed by the SHA-256 of that database.
package checksum

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/cozystack/etcd-operator/internal/bytesize"
)

// Size is the length of the trailer in bytes.
const Size = sha256.Size

// ErrMismatch means that the trailer is missing or wrong.
var ErrMismatch = errors.New("the snapshot does not end with its sha256 checksum, so it is truncated or corrupt")

// Reader passes a snapshot through, including its trailer. If the trailer is wrong, Read returns ErrMismatch instead of io.EOF, so a
// truncated snapshot never looks complete.
type Reader struct {
	from      io.Reader
	hash      hash.Hash // covers everything before tail
	tail      []byte    // the last Size bytes so far, which are the trailer if the stream ends here
	bytesRead int64
	sum       string
	result    error // io.EOF or ErrMismatch, once the stream has ended
}

// NewReader returns a Reader for an uncompressed snapshot.
func NewReader(from io.Reader) *Reader {
	return &Reader{from: from, hash: sha256.New(), tail: make([]byte, 0, 2*Size)}
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.add(p[:n])
	if errors.Is(err, io.EOF) {
		err = r.verify()
	}
	return n, err
}

// BytesRead returns the number of bytes read so far.
func (r *Reader) BytesRead() int64 { return r.bytesRead }

// Sum returns the SHA-256 of the whole stream, including the trailer, in hexadecimal. It is empty until the stream has ended.
func (r *Reader) Sum() string { return r.sum }

func (r *Reader) add(p []byte) {
	r.bytesRead += int64(len(p))
	if len(p) >= Size {
		_, _ = r.hash.Write(r.tail)
		_, _ = r.hash.Write(p[:len(p)-Size])
		r.tail = append(r.tail[:0], p[len(p)-Size:]...)
		return
	}
	r.tail = append(r.tail, p...)
	if excess := len(r.tail) - Size; excess > 0 {
		_, _ = r.hash.Write(r.tail[:excess])
		r.tail = r.tail[:copy(r.tail, r.tail[excess:])]
	}
}

func (r *Reader) verify() error {
	if r.result != nil {
		return r.result
	}
	r.result = io.EOF
	if r.bytesRead <= Size || !bytes.Equal(r.hash.Sum(nil), r.tail) {
		r.result = fmt.Errorf("after %d bytes: %w", r.bytesRead, ErrMismatch)
	}
	_, _ = r.hash.Write(r.tail)
	r.sum = hex.EncodeToString(r.hash.Sum(nil))
	return r.result
}

// Copy copies a member's snapshot stream, and verifies its trailer and the size that the member announced. It returns Reader.Sum.
func Copy(to io.Writer, from io.Reader, size int64) (sum string, err error) {
	snapshot := NewReader(io.LimitReader(from, size+1)) // the extra byte reveals an oversized stream
	n, err := io.Copy(to, snapshot)
	switch {
	case err != nil && !errors.Is(err, ErrMismatch):
		return "", fmt.Errorf("after %s of %s: %w", bytesize.Format(n), bytesize.Format(size), err)
	case n > size:
		return "", errors.New("received more data than the member had announced")
	case n < size:
		return "", fmt.Errorf("the stream ended after %d of %d bytes", n, size)
	}
	return snapshot.Sum(), err
}
