package consistency

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
)

const (
	// pageBytes is the target size of a page.
	pageBytes = 1 << 20
	// maxPageKeys and maxPageBytes protect a member where large values follow small ones: etcd loads a whole page before it responds.
	maxPageKeys  = 64
	maxPageBytes = 96 << 20
	// maxCounted is the target number of keys in a range. For each page, etcd counts the whole range under a lock that blocks writes.
	maxCounted = 4096
)

// Page is a request for the first keys of a range. It has the fields of etcd.Page.
type Page struct {
	From, To string
	Limit    int64
	Revision int64
}

// PageHash is a voter's response to a Page. It has the fields of etcd.PageHash.
type PageHash struct {
	Hash  uint32
	Bytes int64
	Left  int64
	Next  string
}

// Scan walks through all keys in pages, and sums up a hash for each voter. All voters get the same requests.
// So the revision may change between two pages, and a compaction does not undo the work.
type Scan struct {
	Page Page // the next request
	Done bool

	hashes  map[uint64]Hash
	differs map[uint64]bool // voters that were dropped after their pages had differed from those of all others
	maxKeys int64
	prefix  int // the keys of the range share this many bytes with Page.From
}

// NewScan begins a scan of these voters. largestValue is in bytes.
func NewScan(voters []uint64, largestValue int64) *Scan {
	s := &Scan{Page: Page{Limit: 1}, hashes: map[uint64]Hash{}, differs: map[uint64]bool{}}
	s.maxKeys = min(maxPageKeys, maxPageBytes/largestValue)
	for _, id := range voters {
		s.hashes[id] = Hash{ID: id}
	}
	return s
}

// HashOf returns the hash of a voter's pages so far.
func (s *Scan) HashOf(id uint64) Hash {
	if h, known := s.hashes[id]; known {
		return h
	}
	return Hash{ID: id, Missing: "it became a voter during the comparison"}
}

// Reads reports whether a voter gets the next page.
func (s *Scan) Reads(id uint64) bool { return s.HashOf(id).Missing == "" && !s.differs[id] }

// Drop stops reading a voter. It is left out of the result, unless its pages have differed: no later page could undo that.
func (s *Scan) Drop(id uint64, why string) {
	others, equal := 0, 0
	for other, h := range s.hashes {
		if other == id || !s.Reads(other) {
			continue
		}
		others++
		if h.Hash == s.hashes[id].Hash {
			equal++
		}
	}
	if others > 0 && equal == 0 {
		s.differs[id] = true
		return
	}
	s.hashes[id] = Hash{ID: id, Missing: why}
}

// Add takes the responses of all remaining voters to s.Page, and computes the next page. To keep ranges small, each covers one key
// prefix. The prefix grows by a byte while the range has more than maxCounted keys, and shrinks when the range is exhausted.
func (s *Scan) Add(responses map[uint64]PageHash) {
	var next []string
	var bytes, left int64
	for id, a := range responses {
		sum := crc32.Update(s.hashes[id].Hash, crc32.IEEETable, binary.BigEndian.AppendUint32(nil, a.Hash))
		s.hashes[id] = Hash{ID: id, Hash: sum, Revision: s.Page.Revision}
		bytes = max(bytes, a.Bytes)
		left = max(left, a.Left)
		if a.Left > 0 && s.Page.isAhead(a.Next) {
			next = append(next, a.Next)
		}
	}
	for id := range s.differs { // their hashes stay comparable
		s.hashes[id] = Hash{ID: id, Hash: s.hashes[id].Hash, Revision: s.Page.Revision}
	}
	switch {
	case len(next) > 0:
		s.Page.From = slices.Min(next) // skips no key of any voter
		s.Page.Limit = max(1, min(2*s.Page.Limit, s.maxKeys, s.Page.Limit*pageBytes/max(bytes, 1)))
		if left > maxCounted {
			s.prefix++
		}
	case left > 0:
		for id := range responses {
			s.hashes[id] = Hash{ID: id, Missing: "its keys are out of order"}
		}
		s.Done = true
	case s.Page.To == "" || len(responses) == 0:
		s.Done = true
	default:
		s.Page.From = s.Page.To
		s.prefix = len(s.Page.To) - 1
	}
	s.prefix = min(s.prefix, len(s.Page.From))
	s.Page.To = prefixEnd(s.Page.From[:s.prefix])
}

// isAhead reports whether the next page may begin at key. A damaged database can return any key.
func (p Page) isAhead(key string) bool { return key > p.From && (p.To == "" || key < p.To) }

// prefixEnd returns the first key after all keys with a prefix, or "" if there is none.
func prefixEnd(prefix string) string {
	for strings.HasSuffix(prefix, "\xff") {
		prefix = prefix[:len(prefix)-1]
	}
	end := []byte(prefix)
	if len(end) > 0 {
		end[len(end)-1]++
	}
	return string(end)
}
