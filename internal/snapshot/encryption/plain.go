package encryption

import (
	"fmt"
	"slices"
	"strings"
)

// maxNamed keeps the notice short enough for an Event.
const maxNamed = 3

// PlainObjects are the objects without encryption that a restore has used. The zero value has none.
type PlainObjects struct {
	Count int      `json:"count"`
	First []string `json:"first"`
	// Encrypted is the last revision that came from an encrypted object instead.
	Encrypted int64 `json:"encrypted,omitempty"`
}

// Plain returns one object.
func Plain(name string) PlainObjects { return PlainObjects{Count: 1, First: []string{name}} }

// With returns the objects of both.
func (p PlainObjects) With(other PlainObjects) PlainObjects {
	names := slices.Concat(p.First, other.First)
	return PlainObjects{Count: p.Count + other.Count, First: names[:min(len(names), maxNamed)], Encrypted: max(p.Encrypted, other.Encrypted)}
}

// Notice returns a sentence that names the objects, or "" if there are none.
func (p PlainObjects) Notice() string {
	if p.Count == 0 {
		return ""
	}
	names := make([]string, len(p.First))
	for i, name := range p.First {
		names[i] = fmt.Sprintf("%.200q", name)
	}
	list := strings.Join(names, ", ")
	if more := p.Count - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return "the location has keys, but the restore uses data that is not encrypted: " + list
}
