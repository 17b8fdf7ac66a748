package store

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/iotest"
)

// numberedData returns data in which each piece differs.
func numberedData(n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(i ^ i>>8 ^ i>>16)
	}
	return data
}

func TestCopyCopiesAllThatIsRead(t *testing.T) {
	for _, size := range []int{0, 1, chunkBytes - 1, chunkBytes, 2*chunks*chunkBytes + 7} {
		for how, reader := range map[string]func(io.Reader) io.Reader{
			"at once": func(r io.Reader) io.Reader { return r }, "in halves": iotest.HalfReader,
			"with EOF in the same read as the last data": iotest.DataErrReader,
		} {
			data, got := numberedData(size), &bytes.Buffer{}
			n, err := Copy(got, reader(bytes.NewReader(data)))
			if err != nil || n != int64(size) || !bytes.Equal(got.Bytes(), data) {
				t.Errorf("%d bytes %s: copied %d, %v", size, how, n, err)
			}
		}
	}
}

// failingWriter is a writer that accepts a limited number of bytes.
type failingWriter struct {
	left int
	err  error
}

func (f *failingWriter) Write(p []byte) (int, error) {
	if f.left -= len(p); f.left < 0 {
		return 0, f.err
	}
	return len(p), nil
}

func TestCopyReturnsTheErrorOfReaderOrWriter(t *testing.T) {
	cut, full := errors.New("cut"), errors.New("full")
	data := numberedData(3 * chunkBytes)
	got := &bytes.Buffer{}
	if n, err := Copy(got, io.MultiReader(bytes.NewReader(data), iotest.ErrReader(cut))); !errors.Is(err, cut) || n != int64(len(data)) {
		t.Errorf("a reader that fails: copied %d, %v", n, err)
	}
	if !bytes.Equal(got.Bytes(), data) {
		t.Error("the data before the error was not written")
	}
	endless := iotest.HalfReader(zeros{})
	if _, err := Copy(&failingWriter{left: chunkBytes, err: full}, endless); !errors.Is(err, full) {
		t.Errorf("a writer that fails: %v", err)
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// A writeBehindFile flushes a file to the disk while it is written, in ranges of spanBytes.
func TestBehindWriterWritesTheWholeFile(t *testing.T) {
	for _, size := range []int{1, spanBytes, 3*spanBytes + 5} {
		name := filepath.Join(t.TempDir(), "file")
		file, err := os.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		to, data := &writeBehindFile{file: file}, numberedData(size)
		for piece := range slices.Chunk(data, chunkBytes) {
			if _, err := to.Write(piece); err != nil {
				t.Fatal(err)
			}
		}
		if err := file.Close(); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%d bytes: got %d, %v", size, len(got), err)
		}
	}
}

// TestBehindWriterNeedsNoSupportForRanges uses a pipe, which does not support flushing ranges, like some file systems.
func TestBehindWriterNeedsNoSupportForRanges(t *testing.T) {
	from, to, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	read := make(chan int64)
	go func() {
		n, _ := io.Copy(io.Discard, from)
		read <- n
	}()
	b := &writeBehindFile{file: to}
	for range 3 {
		if _, err := b.Write(make([]byte, spanBytes)); err != nil {
			t.Fatal(err)
		}
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	if n := <-read; n != 3*spanBytes {
		t.Errorf("got %d bytes", n)
	}
}
