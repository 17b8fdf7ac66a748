package launcher

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
)

// These constants describe the header of a bbolt database: two meta pages. If both are valid, the one with the
// higher transaction ID applies.
const (
	boltMagic       = 0xED0CDAED
	pageHeader      = 16 // length of the page header, which precedes the metadata
	metaLength      = 64
	metaPageSize    = 8  // offsets in the metadata
	metaPages       = 40 // number of pages in use
	metaTransaction = 48
	metaChecksum    = 56
)

// checkDatabase refuses a database that is shorter than its header says. etcd maps the file into memory, and would die of SIGBUS without a
// message. etcd itself reports all other damage.
func (v Volume) checkDatabase() error {
	f, err := os.Open(v.db())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return refuseUnreadable(err)
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return refuseUnreadable(err)
	}
	need, err := lengthInUse(f)
	if err != nil {
		return refuseUnreadable(err)
	}
	if info.Size() < need {
		return refuseStart(DataLost, "the database is truncated: it has %d bytes instead of at least %d", info.Size(), need)
	}
	return nil
}

// lengthInUse returns the number of bytes that a database uses according to its header, or 0 if no meta page is valid.
func lengthInUse(db io.ReaderAt) (length int64, _ error) {
	var newest uint64
	pageSize := int64(os.Getpagesize())
	for page := range int64(2) {
		meta := make([]byte, metaLength)
		if _, err := db.ReadAt(meta, page*pageSize+pageHeader); errors.Is(err, io.EOF) {
			continue
		} else if err != nil {
			return 0, err
		}
		sum := fnv.New64a()
		sum.Write(meta[:metaChecksum])
		transaction := binary.NativeEndian.Uint64(meta[metaTransaction:])
		valid := binary.NativeEndian.Uint32(meta) == boltMagic && binary.NativeEndian.Uint64(meta[metaChecksum:]) == sum.Sum64()
		if valid && transaction >= newest {
			newest = transaction
			pageSize = int64(binary.NativeEndian.Uint32(meta[metaPageSize:])) // a snapshot may come from another kind of machine
			length = int64(binary.NativeEndian.Uint64(meta[metaPages:])) * pageSize
		}
	}
	return length, nil
}
