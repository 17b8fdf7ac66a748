package agent

import (
	"io"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

const (
	suffixZstd = ".zst"
	// window is the window size of zstd, which limits the memory of the compressor and the decompressor. A small window is enough, because
	// similar pages of etcd's database are close together.
	window = 1 << 20
)

// pack returns a reader with the data of from as it is stored: compressed, then encrypted. Closing it stops that work.
func pack(from io.Reader, compression v1alpha2.SnapshotCompression, key encryption.PublicKey) io.ReadCloser {
	reader, writer := io.Pipe()
	go func() { _ = writer.CloseWithError(writePacked(writer, from, compression, key)) }() // for nil the reader gets io.EOF
	return reader
}

func writePacked(to io.Writer, from io.Reader, compression v1alpha2.SnapshotCompression, key encryption.PublicKey) error {
	encrypted, err := key.Encrypt(to)
	if err != nil {
		return err
	}
	if compression == v1alpha2.CompressionZstd {
		err = compress(encrypted, from)
	} else {
		_, err = store.Copy(encrypted, from)
	}
	if err != nil {
		return err
	}
	return encrypted.Close()
}

func compress(to io.Writer, from io.Reader) error {
	encoder, err := zstd.NewWriter(to, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(window), zstd.WithLowerEncoderMem(true),
		zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return err
	}
	if _, err := io.CopyBuffer(onlyWriter{encoder}, onlyReader{from}, make([]byte, window)); err != nil {
		return err
	}
	return encoder.Close()
}

func isPacked(name string) bool {
	return strings.HasSuffix(name, suffixZstd) || strings.HasSuffix(name, encryption.Suffix)
}

// onlyWriter and onlyReader hide other methods, so that io.Copy uses the given buffer.
type (
	onlyWriter struct{ io.Writer }
	onlyReader struct{ io.Reader }
)
