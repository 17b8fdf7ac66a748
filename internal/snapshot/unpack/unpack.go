// Package unpack reads a snapshot out of a compressed file or a tar archive. It detects the format by content, because users rename files.
package unpack

import (
	"archive/tar"
	"bufio"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/klauspost/compress/zstd"
)

// ErrUnusable: the archive may be intact, but this package cannot take a snapshot from it.
var ErrUnusable = errors.New("use a file with one snapshot: plain, or packed with tar, gzip, zstd or bzip2")

// ErrTooLarge: the data exceeds the size limit.
var ErrTooLarge = errors.New("the data is larger than its limit")

const (
	// MaxBytes limits a snapshot of unknown size. etcd advises against a database of more than 8 GiB.
	MaxBytes = 256 << 30
	// maxOtherBytes limits the files beside the snapshot in a tar archive.
	maxOtherBytes = 16 << 30
)

// maxWindow limits the memory for zstd. It is enough for the usual levels of other programs.
const maxWindow = 32 << 20

const headBytes = 512

// formats are recognized by the bytes at an offset.
var formats = []struct {
	name   string
	offset int
	magic  string
}{
	{"zstd", 0, "\x28\xb5\x2f\xfd"}, {"zstd", 1, "\x2a\x4d\x18"}, // the second is a skippable frame, with which pzstd begins
	{"gzip", 0, "\x1f\x8b"}, {"bzip2", 0, "BZh"}, {"zip", 0, "PK\x03\x04"}, {"xz", 0, "\xfd7zXZ"}, {"lz4", 0, "\x04\x22\x4d\x18"},
	{"age", 0, "age-encryption.org/"}, {"database", 16, "\xed\xda\x0c\xed"}, {"tar", 257, "ustar"},
}

func formatOf(from *bufio.Reader) string {
	head, _ := from.Peek(headBytes) // the next read fails again
	for _, f := range formats {
		if end := f.offset + len(f.magic); end <= len(head) && string(head[f.offset:end]) == f.magic {
			return f.name
		}
	}
	return ""
}

// IsPacked reports whether the data is compressed, encrypted or archived. It consumes nothing.
func IsPacked(from *bufio.Reader) bool {
	format := formatOf(from)
	return format != "" && format != "database"
}

// CheckDatabase returns an error unless the data begins like a database of etcd. It consumes nothing.
func CheckDatabase(from *bufio.Reader) error {
	if _, err := from.Peek(headBytes); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if formatOf(from) != "database" {
		return fmt.Errorf("its content is not a snapshot of etcd: %w", ErrUnusable)
	}
	return nil
}

// Snapshot unpacks a snapshot if it is packed, and passes use a reader for it. That fails after limit bytes, and Snapshot then returns
// ErrTooLarge. The end of packed may stay unread.
func Snapshot(packed io.Reader, limit int64, use func(snapshot io.Reader) error) error {
	useLimited := func(snapshot io.Reader) error { return use(limited(snapshot, limit)) }
	plain, err := decompress(bufio.NewReader(packed))
	if err != nil {
		return fmt.Errorf("decompress: %w", err)
	}
	defer plain.Close()
	content := bufio.NewReader(plain)
	if formatOf(content) == "tar" {
		err = useOnlyDatabase(tar.NewReader(limited(content, limit+maxOtherBytes)), useLimited)
	} else {
		err = useLimited(content)
	}
	if errors.As(err, new(*http.MaxBytesError)) {
		return ErrTooLarge
	}
	return err
}

func limited(from io.Reader, limit int64) io.Reader {
	return http.MaxBytesReader(nil, io.NopCloser(from), limit)
}

func decompress(from *bufio.Reader) (io.ReadCloser, error) {
	switch format := formatOf(from); format {
	case "zstd":
		decoder, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, err
		}
		return decoder.IOReadCloser(), nil
	case "gzip":
		return gzip.NewReader(from)
	case "bzip2":
		return io.NopCloser(bzip2.NewReader(from)), nil
	case "age":
		return nil, fmt.Errorf(`the file is encrypted: open it with "age --decrypt" first, or %w`, ErrUnusable)
	case "zip", "xz", "lz4":
		return nil, fmt.Errorf("the format %s is not supported: %w", format, ErrUnusable)
	}
	return io.NopCloser(from), nil
}

// useOnlyDatabase skips other files, such as certificates. It does not guess which of two snapshots is meant.
func useOnlyDatabase(files *tar.Reader, use func(io.Reader) error) error {
	var found *tar.Header
	for {
		header, err := files.Next()
		switch content := bufio.NewReader(files); {
		case errors.Is(err, io.EOF) && found == nil:
			return fmt.Errorf("the archive has no etcd database: %w", ErrUnusable)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("read the archive: %w", err)
		case formatOf(content) != "database":
		case found != nil:
			return fmt.Errorf("the archive has both %s and %s: %w", found.Name, header.Name, ErrUnusable)
		default:
			found = header
			if err := use(content); err != nil {
				return err
			}
		}
	}
}
