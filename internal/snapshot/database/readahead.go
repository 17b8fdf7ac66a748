package database

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"

	"go.etcd.io/bbolt"
)

// readAhead requests the pages that a scan of a bucket needs next. The kernel's own read-ahead follows the order of the file. But after
// many compactions, neighbors in the tree are far apart in the file, and with little memory a scan would read the file ten times.
//
// So when a scan reaches a leaf, readAhead requests all leaves with the same parent. This is only advice: bbolt itself reads the data.
type readAhead struct {
	file     io.ReaderAt
	request  func(offset, length int64)
	pageSize int64
	root     int64 // 0 turns it off

	low, high []byte // the requested keys; high is nil before the first request
}

// The layout of bbolt's pages, in bytes:
//
//	header:          page ID (8), flags (2), number of elements (2), overflow pages (4)
//	branch element:  key position (4), key length (4), child page (8)
const (
	headerLength  = 16
	elementLength = 16
	branchFlag    = 1
)

const (
	maxDepth     = 16 // breaks a cycle in a damaged file
	maxGapPages  = 8  // a smaller gap between two leaves is read too, which saves a request
	maxLeafPages = 32 // the rest of a larger leaf is requested when the scan gets there
)

type branchElement struct {
	key   []byte
	child int64
}

func (p *pages) readAheadIn(bucket *bbolt.Bucket) *readAhead {
	root := int64(bucket.RootPage())
	return &readAhead{file: p.file, request: p.request, pageSize: int64(bucket.Tx().DB().Info().PageSize), root: root}
}

// reach notes that the scan is at key. It may move in either direction.
func (r *readAhead) reach(key []byte) {
	isRequested := bytes.Compare(r.low, key) <= 0 && bytes.Compare(key, r.high) < 0
	if isRequested || r.root == 0 {
		return
	}
	var leaves []int64
	for _, e := range r.findParent(key) {
		leaves = append(leaves, e.child)
	}
	if len(leaves) == 0 { // the bucket has one page, or is damaged
		r.root = 0
	}
	slices.Sort(leaves)
	for _, last := range r.requestFirstPages(leaves) { // only the first page of a leaf knows its length
		overflow := int64(binary.NativeEndian.Uint32(r.read(last, headerLength)[12:]))
		r.request((last+1)*r.pageSize, min(overflow, maxLeafPages)*r.pageSize)
	}
}

// requestFirstPages makes one request for each run of close leaves, and returns the last leaf of each run.
func (r *readAhead) requestFirstPages(sorted []int64) (lasts []int64) {
	start := 0
	for i, leaf := range sorted {
		if i+1 < len(sorted) && sorted[i+1]-leaf <= maxGapPages {
			continue
		}
		r.request(sorted[start]*r.pageSize, (leaf-sorted[start]+1)*r.pageSize)
		lasts = append(lasts, leaf)
		start = i + 1
	}
	return lasts
}

// findParent returns the lowest branch page above key, and sets low and high to its range.
func (r *readAhead) findParent(key []byte) []branchElement {
	r.low = nil
	r.high = bytes.Repeat([]byte{0xff}, revisionBytes)
	parent := r.branch(r.root)
	for depth := 0; len(parent) > 0 && depth < maxDepth; depth++ {
		i := 0
		for i+1 < len(parent) && bytes.Compare(parent[i+1].key, key) <= 0 {
			i++
		}
		child := r.branch(parent[i].child)
		if child == nil {
			return parent
		}
		if i > 0 {
			r.low = parent[i].key
		}
		if i+1 < len(parent) {
			r.high = parent[i+1].key
		}
		parent = child
	}
	return nil
}

// branch returns the elements of a branch page. It returns nil for a leaf, and for elements beyond the page.
func (r *readAhead) branch(id int64) (elements []branchElement) {
	page := r.read(id, r.pageSize)
	count := int64(binary.NativeEndian.Uint16(page[10:]))
	if binary.NativeEndian.Uint16(page[8:]) != branchFlag || headerLength+count*elementLength > r.pageSize {
		return nil
	}
	for i := range count {
		element := page[headerLength+i*elementLength:]
		start := int64(binary.NativeEndian.Uint32(element))
		end := start + int64(binary.NativeEndian.Uint32(element[4:]))
		child := int64(binary.NativeEndian.Uint64(element[8:]))
		if end > int64(len(element)) || child < 0 {
			return nil
		}
		elements = append(elements, branchElement{element[start:end], child})
	}
	return elements
}

// read returns the beginning of a page, or zeros after an error.
func (r *readAhead) read(page, length int64) []byte {
	data := make([]byte, length)
	_, _ = r.file.ReadAt(data, page*r.pageSize)
	return data
}
