package agent

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// hashReader hashes and counts the data that is read through it.
type hashReader struct {
	io.Reader
	hash hash.Hash
	size int64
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

// sizedData adds an upper bound to data, from which the store derives the part size of the upload.
type sizedData struct {
	store.Data
	maxSize int64
}

// MaxSize implements store.Sized.
func (d sizedData) MaxSize() int64 { return d.maxSize }
