// Package paging chooses the requests that read a range of keys without harming the member. It does no I/O.
//
// A plain Range has two dangers. etcd loads the whole response into memory, and has no limit in bytes. It also counts the whole range,
// under a lock that blocks writes. RangeStream has the first danger too: its chunks grow while the values are small, and the next value may
// be large. So a Pager limits the keys of each page (this file), and the width of its range (window.go).
package paging

import "cmp"

const (
	// DefaultLargestValue is etcd's default for --max-request-bytes.
	DefaultLargestValue = 3 << 19
	// ResponseBytes is the size of the largest response that a client should accept.
	ResponseBytes = 16 << 20
	// AssumedMemory stands in for the memory limit of a member that the operator does not run.
	AssumedMemory = 512 << 20

	// usualBytes is the size of a page if its values are like those of the last one. A stream divides its page into chunks.
	usualBytes       = 2 << 20
	usualStreamBytes = 8 << 20
	// worstBytes is the most that a member may have to load at once, whatever the values are. It needs as much again to encode them, and
	// Go's heap may grow to twice that. So a member with a memory limit loads at most 1/memoryShare of it.
	worstBytes  = 96 << 20
	memoryShare = 16
	// storedOverhead is the least that a key takes in the database, besides its name and its value.
	storedOverhead = 40

	firstKeys  = 8
	maxKeys    = 16 << 10
	growth     = 4
	firstChunk = 10 // of a RangeStream (etcd: initialStreamChunkLimit)
)

// Limits are those of a member, in bytes.
type Limits struct {
	LargestValue int64 // 0 means etcd's default
	Memory       int64 // 0 means AssumedMemory
}

// Page is a request for the first keys of a range.
type Page struct {
	From, To string // To is exclusive; empty means unbounded
	Limit    int64  // in keys
	Revision int64  // 0 means the latest
	Stream   bool   // use RangeStream, if the member has it
}

// LimitAtOnce returns how many keys of the page one response may have. A member without RangeStream needs two for a page that was meant
// for a stream, as after a downgrade.
func (p Page) LimitAtOnce() int64 {
	if p.Stream {
		return min(p.Limit, (p.Limit+firstChunk)/2)
	}
	return p.Limit
}

// Result describes the response to a Page.
type Result struct {
	Keys, Bytes int64
	First, Last string // keys
	Left        int64  // keys in the range after this page
	Streamed    bool
}

// Add counts a key of the page.
func (r *Result) Add(key []byte, valueBytes int) {
	r.Last = string(key)
	r.First = cmp.Or(r.First, r.Last)
	r.Keys++
	r.Bytes += int64(len(key) + valueBytes)
}

// LeadsOn reports whether a page can follow r. A damaged database can return any key.
func (p Page) LeadsOn(r Result) bool {
	return r.Left <= 0 || (r.Keys > 0 && r.Last >= p.From && (p.To == "" || r.Last < p.To))
}

// Pager walks through the keys with a prefix.
type Pager struct {
	Page Page // the next request
	Done bool

	window  window
	largest int64 // in bytes
	worst   int64 // the most bytes that the member may load at once
	// unread is the most that the database can have besides the pages so far, and ahead the least number of keys in that.
	unread, ahead int64
	knowsSize     bool
	// After a failure, the next waryFor keys are read in pages of waryLimit.
	waryFor, waryLimit int64
}

// New returns a Pager for a member with these limits.
func New(prefix string, limits Limits) *Pager {
	p := &Pager{window: window{end: prefixEnd(prefix)}, largest: max(limits.LargestValue, DefaultLargestValue)}
	p.worst = min(worstBytes, cmp.Or(limits.Memory, AssumedMemory)/memoryShare)
	p.Page = Page{From: prefix, To: p.window.end, Stream: true}
	p.Page.Limit = min(firstKeys, p.safeLimit())
	return p
}

// Pin sets the revision of the next pages. inUse is the size of the database since that revision, or 0 if it is unknown.
func (p *Pager) Pin(revision, inUse int64) {
	p.Page.Revision = revision
	p.unread = inUse
	p.knowsSize = inUse > 0
	p.ahead = 0
	p.Page.Limit = min(p.Page.Limit, p.safeLimit())
}

// Advance computes the page after r.
func (p *Pager) Advance(r Result) {
	p.unread -= r.Bytes + storedOverhead*r.Keys
	p.ahead = max(p.ahead-r.Keys, r.Left)
	p.waryFor -= r.Keys
	p.Page.Stream = r.Streamed
	wanted := p.safeLimit()
	if r.Keys > 0 {
		p.largest = max(p.largest, r.Bytes/r.Keys)
		wanted = max(1, min(wanted, r.Keys*p.usualBytes()/max(r.Bytes, 1)))
	}
	switch {
	case r.Left > 0:
		p.Page.From = r.Last + "\x00"
		p.Page.Limit *= growth
		p.window.narrow(r, wanted)
	case p.Page.To == p.window.end:
		p.Done = true
	default:
		p.Page.From = p.Page.To
		p.window.widen(r, wanted)
	}
	p.Page.Limit = min(p.Page.Limit, wanted)
	p.Page.To = p.window.endFor(p.Page.From)
}

// Shrink repeats a page that may have been too large with fewer keys. It returns false if the page has only one.
func (p *Pager) Shrink() bool {
	failed := p.Page.Limit
	p.waryFor = max(p.waryFor, failed)
	p.waryLimit = max(1, min(failed/2, ResponseBytes/p.largest))
	p.Page.Limit = p.waryLimit
	return failed > 1
}

func (p *Pager) usualBytes() int64 {
	if p.Page.Stream {
		return usualStreamBytes
	}
	return usualBytes
}

// safeLimit returns how many keys a page may have, so that the member never loads more than p.worst at once.
func (p *Pager) safeLimit() int64 {
	atOnce := max(1, p.worst/p.largest)
	switch {
	case p.waryFor > 0:
		return min(p.waryLimit, atOnce)
	case p.knowsSize && p.unread-storedOverhead*p.ahead <= p.worst:
		return maxKeys
	case p.Page.Stream: // each chunk has at most twice the keys of the one before
		return max(atOnce, 2*atOnce-firstChunk)
	}
	return atOnce
}
