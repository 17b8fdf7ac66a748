package archive

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// selection is the keys that a command is about. Unless it is exact, "/*/" in a prefix matches any one segment of a key.
type selection struct {
	prefixes []string
	exact    bool
}

const wildcard = "*/"

// literalStar matches the segments that a backslash keeps from being read as a wildcard, or as an escaped one.
var literalStar = regexp.MustCompile(`^\\*\*/$`)

func escapeSegment(segment string) string {
	if literalStar.MatchString(segment) {
		return `\` + segment
	}
	return segment
}

func unescapeSegment(segment string) string {
	if strings.HasPrefix(segment, `\`) && literalStar.MatchString(segment) {
		return segment[1:]
	}
	return segment
}

func (s selection) has(key []byte) bool {
	return slices.ContainsFunc(s.prefixes, func(prefix string) bool {
		if s.exact {
			return string(key) == prefix
		}
		return matches(prefix, key)
	})
}

func matches(prefix string, key []byte) (ok bool) {
	for segment := range strings.SplitAfterSeq(prefix, "/") {
		if segment == wildcard {
			_, key, ok = bytes.Cut(key, []byte("/"))
		} else {
			key, ok = bytes.CutPrefix(key, []byte(unescapeSegment(segment)))
		}
		if !ok {
			return false
		}
	}
	return true
}

// ranges returns the literal prefixes that etcd has to read. They are sorted, and do not overlap.
func (s selection) ranges() (all []string) {
	for _, prefix := range s.prefixes {
		if !s.exact {
			prefix = beforeWildcard(prefix)
		}
		all = append(all, prefix)
	}
	slices.Sort(all)
	var widest []string
	for _, prefix := range all {
		if len(widest) == 0 || !strings.HasPrefix(prefix, widest[len(widest)-1]) {
			widest = append(widest, prefix)
		}
	}
	return widest
}

func beforeWildcard(prefix string) string {
	var literal strings.Builder
	for segment := range strings.SplitAfterSeq(prefix, "/") {
		if segment == wildcard {
			break
		}
		literal.WriteString(unescapeSegment(segment))
	}
	return literal.String()
}

// String describes the selection in messages.
func (s selection) String() string {
	var names []string
	for _, prefix := range s.prefixes {
		names = append(names, ui.Key(prefix))
	}
	switch {
	case s.exact:
		return "the key " + strings.Join(names, " and ")
	case slices.Contains(s.prefixes, ""):
		return "all keys"
	}
	return "the keys that begin with " + strings.Join(names, " or ")
}

// flags returns the selection as the arguments of a command, after a space. name is the flag for a prefix.
func (s selection) flags(name string) string {
	var text strings.Builder
	for _, prefix := range s.prefixes {
		text.WriteString(" " + name + " " + shellBytes(prefix))
	}
	if s.exact {
		text.WriteString(" --exact")
	}
	return text.String()
}

// maxSuggested is the number of prefixes above which a suggestion selects more keys, to get shorter.
const maxSuggested = 8

// directories maps a pattern of directories to the common start of the names in them.
type directories map[string]string

func (d directories) add(directory, name string) {
	if known, ok := d[directory]; ok {
		name = commonPrefix(known, name)
	}
	d[directory] = name
}

func commonPrefix(a, b string) string {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return a[:n]
}

// selectionOf returns a narrow selection that has all these keys, and never the whole key space. There must be at least one key.
func selectionOf[T string | []byte](keys []T) selection {
	found, all := directories{}, map[string]bool{}
	for _, key := range keys {
		all[string(key)] = true
		found.add(splitKey(string(key)))
	}
	if len(all) == len(found) && len(all) <= maxSuggested {
		return selection{prefixes: slices.Sorted(maps.Keys(all)), exact: true}
	}
	for len(found) > maxSuggested {
		wider := found.withWildcard()
		if len(wider) == len(found) {
			wider = found.withParents()
		}
		if maps.Equal(wider, found) {
			break
		}
		found = wider
	}
	var s selection
	for _, directory := range slices.Sorted(maps.Keys(found)) {
		if prefix := directory + found[directory]; strings.Trim(prefix, "/") != "" { // the key / has no prefix of its own
			s.prefixes = append(s.prefixes, prefix)
		}
	}
	return s
}

// splitKey returns the directory of a key as a pattern, and its name. At the top, the first byte of the name stands in for a directory.
func splitKey(key string) (directory, name string) {
	segments := strings.SplitAfter(key, "/")
	last := len(segments) - 1
	for i := range last {
		segments[i] = escapeSegment(segments[i])
	}
	directory = strings.Join(segments[:last], "")
	name = segments[last]
	if isEverything(directory) && name != "" {
		return directory + name[:1], name[1:]
	}
	return directory, name
}

// isEverything reports whether a pattern names no directory.
func isEverything(pattern string) bool {
	return strings.Trim(strings.ReplaceAll("/"+pattern, wildcard, "/"), "/") == ""
}

// withWildcard merges the directories that differ in one segment. It chooses the segment that leaves the fewest.
func (d directories) withWildcard() directories {
	best := d
	for at := range d.depth() {
		alike := map[string][]string{}
		for directory := range d {
			segments := strings.SplitAfter(directory, "/")
			if at < len(segments)-1 {
				segments[at] = wildcard
			}
			pattern := strings.Join(segments, "")
			if isEverything(pattern) {
				pattern = directory
			}
			alike[pattern] = append(alike[pattern], directory)
		}
		merged := directories{}
		for pattern, group := range alike {
			if len(group) == 1 {
				pattern = group[0]
			}
			for _, directory := range group {
				merged.add(pattern, d[directory])
			}
		}
		if len(merged) < len(best) {
			best = merged
		}
	}
	return best
}

// withParents replaces the deepest directories with their parents.
func (d directories) withParents() directories {
	wider, deepest := directories{}, d.depth()
	for directory, name := range d {
		if strings.Count(directory, "/") == deepest && strings.HasSuffix(directory, "/") {
			if parent := directory[:strings.LastIndex(directory[:len(directory)-1], "/")+1]; !isEverything(parent) {
				directory = parent
				name = ""
			}
		}
		wider.add(directory, name)
	}
	return wider
}

func (d directories) depth() (deepest int) {
	for directory := range d {
		deepest = max(deepest, strings.Count(directory, "/"))
	}
	return deepest
}
