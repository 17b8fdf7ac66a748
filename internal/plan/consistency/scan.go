package consistency

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// PageHash is a voter's response to a page. It has the fields of etcd.PageHash.
type PageHash struct {
	Hash uint32
	paging.Result
}

// Scan walks through all keys in pages, and sums up a hash for each voter. All voters get the same requests.
// So the revision may change between two pages, and a compaction does not undo the work.
type Scan struct {
	*paging.Pager
	Keys, Total int64 // read so far, and an estimate of all

	hashes  map[uint64]Hash
	differs map[uint64]bool // voters that were dropped after their pages had differed from those of all others
}

// NewScan begins a scan of these voters.
func NewScan(voters []uint64, limits paging.Limits) *Scan {
	s := &Scan{Pager: paging.New("", limits), hashes: map[uint64]Hash{}, differs: map[uint64]bool{}}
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

// Add takes the responses of all remaining voters to s.Page, and computes the next page.
func (s *Scan) Add(responses map[uint64]PageHash) {
	for id, a := range responses {
		sum := crc32.Update(s.hashes[id].Hash, crc32.IEEETable, binary.BigEndian.AppendUint32(nil, a.Hash))
		s.hashes[id] = Hash{ID: id, Hash: sum, Revision: s.Page.Revision}
	}
	for id := range s.differs { // their hashes stay comparable
		s.hashes[id] = Hash{ID: id, Hash: s.hashes[id].Hash, Revision: s.Page.Revision}
	}
	common, ok := s.commonResult(responses)
	if !ok {
		for id := range responses {
			s.hashes[id] = Hash{ID: id, Missing: "its keys are out of order"}
		}
		s.Done = true
		return
	}
	s.Keys += common.Keys
	s.Total = max(s.Total, s.Keys+common.Left)
	s.Advance(common)
}

// commonResult returns the response that ends first, so that the next page skips no key of any voter. It returns false if there is no
// way forward.
func (s *Scan) commonResult(responses map[uint64]PageHash) (common paging.Result, ok bool) {
	isStreamed := true
	hasMore := false
	for _, a := range responses {
		isStreamed = isStreamed && a.Streamed
		hasMore = hasMore || a.Left > 0
		endsFirst := a.Left > 0 && (common.Left == 0 || a.Last < common.Last)
		if s.Page.LeadsOn(a.Result) && (!ok || endsFirst) {
			common = a.Result
			ok = true
		}
	}
	common.Streamed = isStreamed
	return common, ok && hasMore == (common.Left > 0)
}
