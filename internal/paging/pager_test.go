package paging

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// member answers pages as etcd does, and adds up what that costs.
type member struct {
	keys      []string // sorted
	sizeOf    func(i int) int
	hasStream bool
	inUse     int64
	memory    int64

	read           []string
	pages, counted int
	loaded         int64 // the most bytes at once
}

func (m *member) walk(t *testing.T, prefix string) {
	t.Helper()
	p := New(prefix, Limits{Memory: cmp.Or(m.memory, 2<<30)})
	p.Pin(1, m.inUse)
	for ; !p.Done; m.pages++ {
		if r, ok := m.answer(p.Page); ok {
			p.Advance(r)
		} else if !p.Shrink() {
			t.Fatalf("%+v is too large", p.Page)
		}
	}
	want := slices.DeleteFunc(slices.Clone(m.keys), func(key string) bool { return !strings.HasPrefix(key, prefix) })
	if !slices.Equal(m.read, want) {
		t.Fatalf("read %d of %d keys", len(m.read), len(want))
	}
}

func (m *member) answer(p Page) (r Result, ok bool) {
	from, _ := slices.BinarySearch(m.keys, p.From)
	to := len(m.keys)
	if p.To != "" {
		to, _ = slices.BinarySearch(m.keys, p.To)
	}
	m.counted += to - from
	end, chunk := min(to, from+int(p.Limit)), int(p.Limit)
	if r.Streamed = p.Stream && m.hasStream; r.Streamed {
		chunk = firstChunk
	}
	for i := from; i < end; {
		before := r.Bytes
		for last := min(end, i+chunk); i < last; i++ {
			r.Add([]byte(m.keys[i]), m.sizeOf(i))
		}
		size := r.Bytes - before
		m.loaded = max(m.loaded, size)
		switch { // etcd: adjustChunkLimit
		case size > ResponseBytes:
			return r, false
		case size < DefaultLargestValue/2:
			chunk *= 2
		case size > DefaultLargestValue*2:
			chunk = max(1, chunk/2)
		}
	}
	r.Left = int64(to - end)
	m.read = append(m.read, m.keys[from:end]...)
	return r, true
}

func sortedKeys(n int, keyOf func(int) string) (keys []string) {
	for i := range n {
		keys = append(keys, keyOf(i))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// With open ranges, etcd would count each of these keys 1,500 times.
func TestEachKeyIsReadOnceFromShortRanges(t *testing.T) {
	rng, long := rand.New(rand.NewPCG(1, 2)), strings.Repeat("long", 100)
	for name, keyOf := range map[string]func(int) string{
		"numbers":         func(i int) string { return fmt.Sprintf("/data/%012d", i) },
		"Kubernetes":      func(i int) string { return fmt.Sprintf("/registry/kind-%d/namespace-%d/%x", i%7, i%30, rng.Uint64()) },
		"hashes":          func(int) string { return string(binary.BigEndian.AppendUint64(nil, rng.Uint64())) },
		"a long prefix":   func(i int) string { return fmt.Sprint(long, i) },
		"long inner part": func(i int) string { return fmt.Sprint(long, i%200, long, i, long) },
		"edges of bytes": func(int) (key string) {
			for range 1 + rng.IntN(30) {
				key += []string{"\x00", "\x01", "\xfe", "\xff"}[rng.IntN(4)]
			}
			return key
		},
	} {
		keys := sortedKeys(200_000, keyOf)
		for inUse, mostPages := range map[int64]int{0: len(keys) / 25, 1: len(keys) / 200} {
			m := member{keys: keys, sizeOf: func(int) int { return 100 }, inUse: inUse}
			m.walk(t, "")
			if m.pages > mostPages || m.counted > 100*len(keys) {
				t.Errorf("%s: %d keys took %d pages, and %d were counted", name, len(keys), m.pages, m.counted)
			}
		}
	}
}

func TestOnlyTheKeysOfThePrefixAreRead(t *testing.T) {
	keys := sortedKeys(60_000, func(i int) string { return fmt.Sprint([]string{"a", "a\xff", "b", "\xff"}[i%4], "/", i) })
	for _, prefix := range []string{"a", "a\xff", "b/1", "c", "\xff"} {
		(&member{keys: keys, sizeOf: func(int) int { return 1 }}).walk(t, prefix)
	}
}

func TestNoOrderOfValuesMakesTheMemberLoadMuch(t *testing.T) {
	const large = DefaultLargestValue - 100
	keys := sortedKeys(30_000, func(i int) string { return fmt.Sprintf("/%06d", i) })
	for name, isLarge := range map[string]func(int) bool{
		"large first":      func(i int) bool { return i < 1000 },
		"large last":       func(i int) bool { return i >= 29_000 },
		"runs of large":    func(i int) bool { return i%3000 < 200 },
		"a small database": func(i int) bool { return i >= 20_000 && i < 20_060 },
	} {
		for _, hasStream := range []bool{false, true} {
			m := member{keys: keys, hasStream: hasStream, sizeOf: func(i int) int { return map[bool]int{true: large}[isLarge(i)] }}
			for i, key := range keys {
				m.inUse += int64(storedOverhead + len(key) + m.sizeOf(i))
			}
			m.walk(t, "")
			if m.loaded > worstBytes || m.pages > 3500 {
				t.Errorf("%s, stream %t: %d MiB were loaded at once, in %d pages", name, hasStream, m.loaded>>20, m.pages)
			}
		}
	}
}

func TestPagesGrowAgainAfterLargeValues(t *testing.T) {
	m := member{keys: sortedKeys(100_000, func(i int) string { return fmt.Sprintf("/%06d", i) }), inUse: 30 << 20}
	m.sizeOf = func(i int) int { return map[bool]int{true: 1 << 20}[i < 20] }
	if m.walk(t, ""); m.pages > 100 {
		t.Errorf("%d pages", m.pages)
	}
}

func TestAMemberWithLittleMemoryLoadsLess(t *testing.T) {
	keys := sortedKeys(6000, func(i int) string { return fmt.Sprintf("/%06d", i) })
	for _, memory := range []int64{64 << 20, 256 << 20, 512 << 20} {
		for _, hasStream := range []bool{false, true} {
			m := member{keys: keys, hasStream: hasStream, memory: memory, inUse: 91 << 20}
			m.sizeOf = func(i int) int { return map[bool]int{true: DefaultLargestValue - 100}[i >= 5000 && i < 5060] }
			if m.walk(t, ""); m.loaded > memory/16 {
				t.Errorf("stream %t: %d of %d MiB were loaded at once", hasStream, m.loaded>>20, memory>>20)
			}
		}
	}
}
