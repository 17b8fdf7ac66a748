package launcher

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

// These constants describe the pages of a bbolt database. A bucket is a tree of pages, whose elements are sorted by key.
const (
	pageFlags     = 8 // offsets in the page header
	pageCount     = 10
	branchPage    = 1
	leafPage      = 2
	elementLength = 16
	bucketHeader  = 16 // begins with the bucket's root page; if that is 0, the only page follows the header
	maxTreeDepth  = 64 // breaks a cycle in a damaged file
	keyPrefix     = 8  // enough of a key to find etcd's bucket, and to read a revision
)

var errBadPages = errors.New("the file is not an intact etcd database")

// lastRevision returns the revision of the last row in etcd's database, or 0 without rows. etcdutl adds its bump to that revision. This
// function reads a few pages, whereas "etcdutl snapshot status" reads gigabytes and keeps all keys in memory.
func lastRevision(path string) (int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	meta, err := newestMeta(file)
	if err != nil {
		return 0, err
	}
	if meta == nil {
		return 0, errBadPages
	}
	db := &pageReader{file: file, pageSize: int64(binary.NativeEndian.Uint32(meta[metaPageSize:]))}
	name, bucket := db.findLast(db.pageOffset(meta[metaRoot:]), "key")
	if name != "key" {
		return 0, errors.Join(errBadPages, db.err)
	}
	root := db.pageOffset(db.read(bucket, bucketHeader))
	if root == 0 {
		root = bucket + bucketHeader
	}
	key, _ := db.findLast(root, "\x80") // above all revisions
	var revision [keyPrefix]byte
	copy(revision[:], key)
	return int64(binary.BigEndian.Uint64(revision[:])), db.err
}

// pageReader reads a bbolt database. After its first error, it reads only zeros.
type pageReader struct {
	file     io.ReaderAt
	pageSize int64
	err      error
}

func (r *pageReader) read(offset, length int64) []byte {
	data := make([]byte, length)
	if r.err != nil {
		return data
	}
	if _, err := r.file.ReadAt(data, offset); err != nil {
		r.err = fmt.Errorf("read at byte %d: %w", offset, err)
	}
	return data
}

func (r *pageReader) pageOffset(id []byte) int64 {
	return int64(binary.NativeEndian.Uint64(id)) * r.pageSize
}

// findLast returns the greatest key <= limit, and the offset of its value. page is the offset of the tree's root page.
// The key is empty if there is none.
func (r *pageReader) findLast(page int64, limit string) (key string, value int64) {
	for range maxTreeDepth {
		header := r.read(page, pageHeader)
		kind := binary.NativeEndian.Uint16(header[pageFlags:])
		count := int64(binary.NativeEndian.Uint16(header[pageCount:]))
		if kind != leafPage && kind != branchPage {
			break
		}
		for ; count > 0; count-- {
			key, value = r.element(page+pageHeader+(count-1)*elementLength, kind)
			if key <= limit {
				break
			}
		}
		if count == 0 {
			return "", 0
		}
		if kind == leafPage {
			return key, value
		}
		page = value
	}
	if r.err == nil {
		r.err = errBadPages
	}
	return "", 0
}

// element returns the first bytes of an element's key, and the offset of its value or child page. The layout, in bytes:
//
//	branch:           key position (4), key length (4), child page (8)
//	leaf:   flags (4), key position (4), key length (4), value length (4)
func (r *pageReader) element(offset int64, kind uint16) (key string, target int64) {
	fields := r.read(offset, elementLength)
	if kind == leafPage {
		fields = fields[4:]
	}
	start := offset + int64(binary.NativeEndian.Uint32(fields))
	length := int64(binary.NativeEndian.Uint32(fields[4:]))
	key = string(r.read(start, min(length, keyPrefix)))
	if kind == leafPage {
		return key, start + length
	}
	return key, r.pageOffset(fields[8:])
}
