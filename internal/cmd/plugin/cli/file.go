package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/internal/cmd/outfile"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// OutputFile receives the binary data of a command. A regular file appears only when it is complete. A stream gets the data at once.
type OutputFile struct {
	outfile.File
	// Messages is stdout for a regular file, and stderr for a stream.
	Messages io.Writer
}

// CreateFile opens a regular file, a pipe, a character device, or stdout for the name "-". It follows symbolic links.
func (s *Session) CreateFile(ctx context.Context, name string, overwrite bool) (*OutputFile, error) {
	info, err := os.Stat(name)
	switch {
	case name == "-", err == nil && s.isStdout(info):
		return s.stream(printable.Unwrap(s.Out), func() error { return nil })
	case errors.Is(err, os.ErrNotExist):
		if _, err := os.Readlink(name); err == nil {
			return nil, fmt.Errorf("%s is a link to a missing file: name that file instead", name)
		}
		return s.createRegular(name, overwrite)
	case err != nil:
		return nil, fmt.Errorf("check whether the file exists: %w", err)
	case info.Mode()&(os.ModeNamedPipe|os.ModeCharDevice) != 0:
		return s.openStream(ctx, name)
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf(`%s is neither a file nor a pipe: name one, or "-" for stdout`, name)
	case !overwrite:
		return nil, fmt.Errorf("%s %w", name, outfile.ErrExists)
	}
	target, err := filepath.EvalSymlinks(name)
	if err != nil {
		return nil, fmt.Errorf("follow the links of the file: %w", err)
	}
	return s.createRegular(target, overwrite)
}

func (s *Session) isStdout(info os.FileInfo) bool {
	out, isFile := printable.Unwrap(s.Out).(*os.File)
	if !isFile {
		return false
	}
	stdout, err := out.Stat()
	return err == nil && os.SameFile(info, stdout)
}

// openStream waits until a named pipe has a reader, or ctx ends.
func (s *Session) openStream(ctx context.Context, name string) (*OutputFile, error) {
	var file *os.File
	opened := make(chan error, 1)
	go func() { // the system call cannot be interrupted
		var err error
		file, err = os.OpenFile(name, os.O_WRONLY, 0)
		opened <- err
	}()
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for a reader of %s: %w", name, context.Cause(ctx))
	case err := <-opened:
		if err != nil {
			return nil, err
		}
	}
	context.AfterFunc(ctx, func() { _ = file.Close() }) // ends a write that waits for the reader
	return s.stream(file, file.Close)
}

func (s *Session) stream(to io.Writer, end func() error) (*OutputFile, error) {
	if _, _, isTerminal := ui.TerminalSize(to); isTerminal {
		_ = end()
		return nil, errors.New("the data is binary, and does not go to a terminal: name a file, or redirect the output")
	}
	return &OutputFile{Writer: to, Messages: s.ErrOut, Commit: end, Close: func() { _ = end() }}, nil
}

func (s *Session) createRegular(name string, overwrite bool) (*OutputFile, error) {
	file, err := outfile.Create(name, overwrite)
	if err != nil {
		return nil, err
	}
	return &OutputFile{File: file, Messages: s.Out}, nil
}
