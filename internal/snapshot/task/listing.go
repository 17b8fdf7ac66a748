package task

import (
	"cmp"
	"crypto/sha256"
	"maps"
	"regexp"
	"slices"
)

// IsSnapshotName reports whether the operator could have given this name to a stored snapshot.
var IsSnapshotName = regexp.MustCompile(`^[a-z0-9.-]+\.db(\.zst)?(\.age)?$`).MatchString

// Listing says which snapshots a prefix has, in the few bytes that a termination message can spare. It has hashes in place of names. Of
// more than maxListed snapshots it covers a range of hashes, and each task chooses another range.
type Listing struct {
	Warm []byte `json:"warm,omitempty"` // hashes of the readable snapshots, one after the other
	Cold []byte `json:"cold,omitempty"` // of those in a cold storage class, such as Glacier
	// It covers the hashes from From to From+Span. They wrap around after maxHash.
	From uint32 `json:"from"`
	Span uint32 `json:"span"`
}

const (
	maxListed = 200
	hashBytes = 3 // with so few, one missing snapshot in 80,000 is taken for another one
	maxHash   = 1<<(8*hashBytes) - 1
)

// Presence is what a Listing says about a snapshot.
type Presence int

// The values of Presence.
const (
	NotCovered Presence = iota
	Warm
	Cold
	Missing
)

// NewListing describes the snapshots of a prefix, by their names. The seed chooses the range, and isCold is called for the names in it.
func NewListing[T any](seed string, stored map[string]T, isCold func(T) bool) *Listing {
	l := &Listing{From: numberOf(hashOf(seed)), Span: maxHash}
	names := slices.SortedFunc(maps.Keys(stored), func(a, b string) int { return cmp.Compare(l.offsetOf(a), l.offsetOf(b)) })
	if len(names) > maxListed {
		names = names[:maxListed]
		l.Span = l.offsetOf(names[maxListed-1])
	}
	for _, name := range names {
		if isCold(stored[name]) {
			l.Cold = append(l.Cold, hashOf(name)...)
		} else {
			l.Warm = append(l.Warm, hashOf(name)...)
		}
	}
	return l
}

// Of returns what l says about the snapshot with this name in the store.
func (l *Listing) Of(name string) Presence {
	has := func(hashes []byte) bool {
		return slices.ContainsFunc(slices.Collect(slices.Chunk(hashes, hashBytes)), func(h []byte) bool { return slices.Equal(h, hashOf(name)) })
	}
	switch {
	case !IsSnapshotName(name), l.offsetOf(name) > l.Span:
		return NotCovered
	case has(l.Warm):
		return Warm
	case has(l.Cold):
		return Cold
	}
	return Missing
}

func (l *Listing) offsetOf(name string) uint32 { return (numberOf(hashOf(name)) - l.From) & maxHash }

func hashOf(name string) []byte {
	sum := sha256.Sum256([]byte(name))
	return sum[:hashBytes]
}

func numberOf(hash []byte) uint32 { return uint32(hash[0])<<16 | uint32(hash[1])<<8 | uint32(hash[2]) }
