package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// The limits of files that users name, in bytes. docs/limits.md states them.
const (
	// MaxBytes is for manifests, certificates and keys. Kubernetes stores no object of more than 1.5 MiB.
	MaxBytes = 4 << 20
	// MaxValueBytes is for a file with one value, such as a password.
	MaxValueBytes = 64 << 10
)

// streams has what pipes have given, by path. Several flags may name one, and a program may read a file twice.
var streams sync.Map

// Read returns the content of a file or a pipe as it is, or that of stdin for "-". It fails as soon as that exceeds the limit.
func Read(path string, limit int64) ([]byte, error) {
	if data, wasRead := streams.Load(path); wasRead {
		return bytes.Clone(data.([]byte)), nil
	}
	file := os.Stdin
	if path != "-" {
		var err error
		if file, err = os.Open(path); err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }()
	}
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if path == "-" && info.Mode()&os.ModeCharDevice != 0 {
		return nil, errors.New(`"-" means stdin, but nothing is piped into it`)
	}
	data, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s has more than %d KiB, which is the limit for such a file: check that it is the right one", path, limit>>10)
	}
	if isStream := path == "-" || !info.Mode().IsRegular(); isStream && err == nil {
		streams.Store(path, bytes.Clone(data))
	}
	return data, err
}
