package checksum

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"testing"
	"testing/iotest"
)

// withTrailer returns data followed by its sha256, as etcd sends a snapshot.
func withTrailer(body []byte) []byte {
	sum := sha256.Sum256(body)
	return append(bytes.Clone(body), sum[:]...)
}

// TestOnlyACompleteSnapshotIsAccepted reads the data in pieces of different sizes.
func TestOnlyACompleteSnapshotIsAccepted(t *testing.T) {
	body := bytes.Repeat([]byte("data"), 1000)
	whole := withTrailer(body)
	flipped := bytes.Clone(whole)
	flipped[len(body)/2] ^= 1
	for _, tc := range []struct {
		claim string
		data  []byte
		whole bool
	}{
		{"whole", whole, true},
		{"one byte and its checksum", withTrailer([]byte{1}), true},
		{"without its last byte", whole[:len(whole)-1], false},
		{"without its checksum", body, false},
		{"without its first byte", whole[1:], false},
		{"with a bit flipped", flipped, false},
		{"with another byte at the end", append(bytes.Clone(whole), 0), false},
		{"empty", nil, false},
		{"only the checksum of no data", withTrailer(nil), false},
		{"shorter than a checksum", whole[:20], false},
	} {
		for pieces, reader := range map[string]func(io.Reader) io.Reader{
			"at once": func(r io.Reader) io.Reader { return r }, "byte by byte": iotest.OneByteReader, "in halves": iotest.HalfReader,
			"with EOF in the same read as the last data": iotest.DataErrReader,
		} {
			t.Run(tc.claim+" "+pieces, func(t *testing.T) {
				s := NewReader(reader(bytes.NewReader(tc.data)))
				got, err := io.ReadAll(s)
				if tc.whole != (err == nil) || err != nil && !errors.Is(err, ErrMismatch) {
					t.Fatalf("got %v", err)
				}
				if !bytes.Equal(got, tc.data) {
					t.Error("the data was changed")
				}
				sum := sha256.Sum256(tc.data)
				if s.Sum() != hex.EncodeToString(sum[:]) || s.BytesRead() != int64(len(tc.data)) {
					t.Errorf("got %d bytes with sum %s", s.BytesRead(), s.Sum())
				}
			})
		}
	}
}

func TestCopyAcceptsOnlyTheAnnouncedSize(t *testing.T) {
	snapshot := withTrailer([]byte("data"))
	for _, offset := range []int{-2, -1, 0, 1} {
		_, err := Copy(io.Discard, bytes.NewReader(snapshot), int64(len(snapshot)+offset))
		if (err == nil) != (offset == 0) {
			t.Errorf("the announced size is off by %d: got %v", offset, err)
		}
	}
}
