package upload

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"os"
)

// WriteFile writes a snapshot stream of etcd to a file. size includes the checksum at the end of the stream. The file
// appears only after that checksum was verified.
func WriteFile(file string, from io.Reader, size int64) error {
	part, err := os.OpenFile(file+".part", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(part.Name()) }()
	sum, announced := sha256.New(), make([]byte, sha256.Size)
	_, err = io.CopyN(io.MultiWriter(part, sum), from, size-sha256.Size)
	if err == nil {
		_, err = io.ReadFull(from, announced)
	}
	if err == nil && !bytes.Equal(sum.Sum(nil), announced) {
		err = errors.New("the received snapshot does not match the checksum at its end")
	}
	if err == nil {
		_, err = part.Write(announced)
	}
	if err = errors.Join(err, part.Sync(), part.Close()); err != nil {
		return err
	}
	return os.Rename(part.Name(), file)
}
