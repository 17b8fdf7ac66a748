package upload

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
)

// WriteFile writes a snapshot stream of etcd to a file. size includes the checksum at the end of the stream. The file
// appears only after that checksum was verified.
func WriteFile(file string, from io.Reader, size int64) error {
	part, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".*.part") // follows no link, and only its owner may read it
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(part.Name()) }()
	_, err = checksum.Copy(part, from, size)
	if err = errors.Join(err, part.Sync(), part.Close()); err != nil {
		return err
	}
	return os.Rename(part.Name(), file)
}
