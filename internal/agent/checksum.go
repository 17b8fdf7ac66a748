package agent

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
)

// errTrailer: the stream does not end with the sha256 of its content, which etcd appends to each snapshot.
var errTrailer = errors.New("the snapshot does not end with its sha256 checksum, so it is incomplete or changed")

// checksumReader checks a snapshot while it is read. If the checksum at its end is wrong, it returns errTrailer instead of io.EOF, so that
// an incomplete snapshot is never stored as a complete one.
type checksumReader struct {
	from io.Reader
	body hash.Hash // sha256 of everything except tail
	tail []byte    // the last 32 bytes so far, which are the checksum if the stream ends here
	size int64
	most int64  // announced size; 0 if unknown
	sum  string // sha256 of the whole stream; empty before its end
	err  error  // result at the end: io.EOF or errTrailer
}

func newChecksumReader(from io.Reader) *checksumReader {
	return &checksumReader{from: from, body: sha256.New(), tail: make([]byte, 0, 2*sha256.Size)}
}

// Read implements io.Reader.
func (s *checksumReader) Read(p []byte) (int, error) {
	n, err := s.from.Read(p)
	s.addBytes(p[:n])
	if errors.Is(err, io.EOF) {
		err = s.end()
	}
	return n, err
}

func (s *checksumReader) addBytes(p []byte) {
	s.size += int64(len(p))
	if len(p) >= sha256.Size {
		_, _ = s.body.Write(s.tail)
		_, _ = s.body.Write(p[:len(p)-sha256.Size])
		s.tail = append(s.tail[:0], p[len(p)-sha256.Size:]...)
		return
	}
	s.tail = append(s.tail, p...)
	if over := len(s.tail) - sha256.Size; over > 0 {
		_, _ = s.body.Write(s.tail[:over])
		s.tail = s.tail[:copy(s.tail, s.tail[over:])]
	}
}

func (s *checksumReader) end() error {
	if s.sum != "" {
		return s.err
	}
	s.err = io.EOF
	if s.size <= sha256.Size || string(s.body.Sum(nil)) != string(s.tail) {
		s.err = fmt.Errorf("after %d bytes: %w", s.size, errTrailer)
	}
	_, _ = s.body.Write(s.tail)
	s.sum = hex.EncodeToString(s.body.Sum(nil))
	return s.err
}

// Sum implements store.Data.
func (s *checksumReader) Sum() string { return s.sum }

// MaxSize implements store.Sized.
func (s *checksumReader) MaxSize() int64 { return s.most }

// hashReader hashes and counts the data that is read through it.
type hashReader struct {
	io.Reader
	hash hash.Hash
	size int64
	most int64 // largest possible size; 0 if unknown
}

func newHashReader(from io.Reader) *hashReader { return &hashReader{Reader: from, hash: sha256.New()} }

func (s *hashReader) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	_, _ = s.hash.Write(p[:n])
	s.size += int64(n)
	return n, err
}

// Sum implements store.Data.
func (s *hashReader) Sum() string { return hex.EncodeToString(s.hash.Sum(nil)) }

// MaxSize implements store.Sized.
func (s *hashReader) MaxSize() int64 { return s.most }
