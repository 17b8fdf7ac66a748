package paging

import "strings"

// For each page, etcd counts all keys of its range, and blocks writes meanwhile. A range may have countedKeys, or countedPages times the
// keys of a page. With more, it gets narrower.
const (
	countedKeys  = 4096
	countedPages = 4
)

// window keeps the range of a page short, without knowing the keys ahead. The range covers the keys that share depth bytes with its first
// key, and the next such group. With depth 7, the range from /pods/a12 ends before /pods/c.
type window struct {
	end     string // of the whole read
	depth   int    // length of the shared prefix: a greater depth is a narrower range
	crowded int    // the last depth at which the range had too many keys; 0 if there is none
	step    int    // by how much widen has lowered the depth last
}

// narrow follows a full page. If its range was too wide, the next one is only as wide as the page.
func (w *window) narrow(r Result, pageKeys int64) {
	w.step = 0
	if r.Left > max(countedKeys, countedPages*pageKeys) {
		w.crowded = w.depth
		w.depth = max(w.depth+1, sharedBytes(r.First, r.Last))
	}
}

// widen follows the last page of a range. The steps double over empty ranges, but go at most half the way to a crowded one.
func (w *window) widen(r Result, pageKeys int64) {
	if r.Keys > 0 {
		w.step = 0
	}
	if r.Keys > pageKeys/countedPages { // the range has filled a good part of a page, so it is wide enough
		return
	}
	if w.depth <= w.crowded { // the read has left the crowded keys behind
		w.crowded = 0
	}
	w.step = max(1, min(2*w.step, (w.depth-w.crowded)/2))
	w.depth = max(0, w.depth-w.step)
}

// endFor returns the end of the range that begins at a key. It first limits the depth to the length of that key.
func (w *window) endFor(from string) string {
	w.depth = min(w.depth, len(from))
	to := prefixEnd(prefixEnd(from[:w.depth]))
	if to == "" || (w.end != "" && to > w.end) {
		return w.end
	}
	return to
}

func sharedBytes(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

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
