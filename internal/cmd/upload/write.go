package upload

import (
	"errors"
	"io"
	"os"

	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
)

// WriteFile writes a snapshot stream of etcd to a file. size includes the checksum at the end of the stream. The file
// appears only after that checksum was verified.
func WriteFile(file string, from io.Reader, size int64) error {
	part, err := os.OpenFile(file+".part", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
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
