package database

import "testing"

// A span is the memory that Linux maps when one byte of it is read. The count is a range where it depends on how the test memory is
// aligned to spans.
func TestMappedSpansAreCounted(t *testing.T) {
	memory := make([]byte, 40*span)
	for claim, tc := range map[string]struct {
		length, distance, reads int // bytes of a key with its value, bytes from one key to the next, number of keys
		least, most             int // in spans
	}{
		"adjacent values share a span":      {100, 200, 100, 1, 2},
		"values far apart have a span each": {100, 2 * span, 10, 10, 10},
		"long values cover several spans":   {3 * span, 4 * span, 3, 8, 12},
	} {
		p := &pages{}
		for n := range tc.reads {
			key := memory[n*tc.distance:]
			p.countRead(key[:tc.length/2], key[tc.length/2:tc.length])
		}
		if got := p.unreleased / span; got < tc.least || got > tc.most {
			t.Errorf("%s: %d spans, want %d to %d", claim, got, tc.least, tc.most)
		}
	}
}
