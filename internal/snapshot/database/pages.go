package database

import (
	"os"
	"unsafe"

	"go.etcd.io/bbolt"
)

// pages are the memory-mapped pages of a database file. After a complete read, all of them would count as memory of this process. So they
// are released regularly.
type pages struct {
	file          *os.File
	keys          *readAhead // in the bucket "key"
	address, size uintptr
	last          uintptr // last span that was read
	unreleased    int     // bytes that were mapped since the last release
}

const (
	// releaseAfter is how much of the file may be mapped before it is released, counted in the spans that were read. The real amount
	// can be larger: Linux 6.18 and later may map more than a span at once, depending on its page cache. Up to 20 MiB were observed.
	releaseAfter = 1 << 20
	// span is how much Linux maps around each byte that is read, if that part of the file is in the page cache. So small
	// values that are far apart cost a span each.
	span = 64 << 10
)

// newPages tells Linux how the file will be read. Other systems get no advice.
func newPages(tx *bbolt.Tx, file *os.File) *pages {
	p := &pages{file: file, address: tx.DB().Info().Data, size: uintptr(tx.Size())}
	p.keys = p.readAheadIn(tx.Bucket(bucketKey))
	p.size -= p.size % uintptr(os.Getpagesize())
	p.adviseReading()
	return p
}

// readRow prepares for reading a row of the bucket "key".
func (p *pages) readRow(key, value []byte) {
	const largeValue = 16 << 10 // a leaf with such values may exceed maxLeafPages
	p.keys.reach(key)
	if len(value) > largeValue {
		p.request(int64(addressOf(value)-p.address), int64(len(value)))
	}
	p.countRead(key, value)
}

func addressOf(data []byte) uintptr {
	return uintptr(unsafe.Pointer(unsafe.SliceData(data))) //nolint:gosec // only the address is used
}

// countRead records that a key and the value behind it were read. Once releaseAfter bytes are mapped, it releases all pages. Released
// pages stay in the node's cache and are mapped again when needed.
func (p *pages) countRead(key, value []byte) {
	first := addressOf(key) / span
	last := first + uintptr(len(key)+len(value))/span
	if first != p.last {
		p.unreleased += span
	}
	p.unreleased += int(last-first) * span
	p.last = last
	if p.unreleased >= releaseAfter {
		p.unreleased = 0
		p.release()
	}
}
