package textfile

import (
	"fmt"
	"io"
	"os"
)

// The limits of files that users name, in bytes. docs/limits.md states them.
const (
	// MaxBytes is for manifests, certificates and keys. Kubernetes stores no object of more than 1.5 MiB.
	MaxBytes = 4 << 20
	// MaxValueBytes is for a file with one value, such as a password.
	MaxValueBytes = 64 << 10
)

// Read returns the content of a file or a pipe as it is. It fails as soon as that exceeds the limit.
func Read(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	data, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s has more than %d KiB, which is the limit for such a file: check that it is the right one", path, limit>>10)
	}
	return data, err
}
