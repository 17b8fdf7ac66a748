package encryption

import (
	"fmt"
	"slices"
	"strings"
)

// maxNamed keeps the notice short enough for an Event.
const maxNamed = 3

// PlainObjects counts the unencrypted objects that a restore has used, and names the first few.
type PlainObjects struct {
	Count int      `json:"count"`
	First []string `json:"first"`
	// Encrypted is the highest revision that came from an encrypted object.
	Encrypted int64 `json:"encrypted,omitempty"`
}

// Plain returns the PlainObjects for a single object.
func Plain(name string) PlainObjects { return PlainObjects{Count: 1, First: []string{name}} }

// With returns the union of p and other.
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
	return "encryption is configured for this location, but the restore uses data that is not encrypted: " + list
}
