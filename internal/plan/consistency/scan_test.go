package consistency

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// pageUpTo returns a response after which more keys follow.
func pageUpTo(last string, hash uint32) PageHash {
	return PageHash{hash, paging.Result{Keys: 1, First: last, Last: last, Left: 1}}
}

func TestADamagedKeyDoesNotLeadAScanAstray(t *testing.T) {
	s := NewScan([]uint64{1, 2, 3}, paging.Limits{})
	s.Page.From = "m"
	s.Add(map[uint64]PageHash{1: pageUpTo("a", 0), 2: pageUpTo("n", 0), 3: pageUpTo("z", 0)})
	if s.Page.From != "n\x00" {
		t.Errorf("the scan goes on at %q", s.Page.From)
	}
	s.Add(map[uint64]PageHash{1: pageUpTo("a", 0)})
	if !s.Done || s.HashOf(1).Missing == "" {
		t.Errorf("without a way forward, the scan has %+v", s)
	}
}

func TestScanRemembersADifferenceOfADroppedVoter(t *testing.T) {
	same, other := pageUpTo("a", 1), pageUpTo("a", 2)
	for want, page := range map[Agreement]PageHash{Agreed: same, Diverged: other} {
		s := NewScan([]uint64{1, 2, 3}, paging.Limits{})
		s.Page.Revision = 9
		s.Add(map[uint64]PageHash{1: same, 2: same, 3: page})
		s.Drop(3, "timeout")
		s.Page.Revision = 12
		s.Add(map[uint64]PageHash{1: {Hash: 5}, 2: {Hash: 5}})
		if r := Compare([]Hash{s.HashOf(1), s.HashOf(2), s.HashOf(3)}, Origins{}); r.Agreement != want || s.Reads(3) {
			t.Errorf("the verdict is %s, want %s: %s", r.Agreement, want, r.Message)
		}
	}
}
