package consistency

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// walk scans sorted keys with values of one size. It returns the keys that were read, and what that has cost etcd.
func walk(keys []string, valueBytes int64) (read []string, pages, counted int, largest int64) {
	for s := NewScan([]uint64{1}, 3<<19); !s.Done; pages++ {
		from, _ := slices.BinarySearch(keys, s.Page.From)
		to := len(keys)
		if s.Page.To != "" {
			to, _ = slices.BinarySearch(keys, s.Page.To)
		}
		page := keys[from:min(to, from+int(s.Page.Limit))]
		answer := PageHash{Bytes: int64(len(page)) * valueBytes, Left: int64(to - from - len(page))}
		if len(page) > 0 {
			answer.Next = page[len(page)-1] + "\x00"
		}
		read = append(read, page...)
		counted += to - from
		largest = max(largest, answer.Bytes)
		s.Add(map[uint64]PageHash{1: answer})
	}
	return read, pages, counted, largest
}

// With open ranges, etcd would count each of these keys 1,500 times.
func TestAScanReadsEachKeyOnceFromShortRanges(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for name, keyOf := range map[string]func(int) string{
		"numbers":    func(i int) string { return fmt.Sprintf("/data/%012d", i) },
		"Kubernetes": func(i int) string { return fmt.Sprintf("/registry/kind-%d/namespace-%d/%x", i%7, i%30, rng.Uint64()) },
		"edges of bytes": func(int) (key string) {
			for range 1 + rng.IntN(30) {
				key += []string{"\x00", "\x01", "\xfe", "\xff"}[rng.IntN(4)]
			}
			return key
		},
	} {
		var keys []string
		for i := range 200_000 {
			keys = append(keys, keyOf(i))
		}
		slices.Sort(keys)
		keys = slices.Compact(keys)
		read, pages, counted, _ := walk(keys, 100)
		if !slices.Equal(read, keys) || pages > len(keys)/40 || counted > 100*len(keys) {
			t.Errorf("%s: read %d of %d keys in %d pages, and counted %d", name, len(read), len(keys), pages, counted)
		}
	}
}

func TestPagesOfLargeValuesHaveFewKeys(t *testing.T) {
	for _, size := range []int64{400 << 10, 3 << 19} {
		if _, _, _, largest := walk([]string{"a", "b", "c", "d", "e", "f", "g"}, size); largest > max(size, pageBytes) {
			t.Errorf("with values of %d bytes, a page has %d", size, largest)
		}
	}
}

func TestADamagedKeyDoesNotLeadAScanAstray(t *testing.T) {
	s := NewScan([]uint64{1, 2, 3}, 1)
	s.Page.From = "m"
	s.Add(map[uint64]PageHash{1: {Left: 1, Next: "a"}, 2: {Left: 1, Next: "n"}, 3: {Left: 1, Next: "z"}})
	if s.Page.From != "n" {
		t.Errorf("the scan goes on at %q", s.Page.From)
	}
	s.Add(map[uint64]PageHash{1: {Left: 1, Next: "a"}})
	if !s.Done || s.HashOf(1).Missing == "" {
		t.Errorf("without a way forward, the scan has %+v", s)
	}
}

func TestScanRemembersADifferenceOfADroppedVoter(t *testing.T) {
	same, other := PageHash{Hash: 1, Left: 1, Next: "a\x00"}, PageHash{Hash: 2, Left: 1, Next: "a\x00"}
	for want, page := range map[Agreement]PageHash{Agreed: same, Diverged: other} {
		s := NewScan([]uint64{1, 2, 3}, 1<<20)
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
