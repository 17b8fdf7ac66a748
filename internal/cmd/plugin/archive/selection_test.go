package archive

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAStarMatchesOneWholeSegment(t *testing.T) {
	for _, tc := range []struct {
		prefix, key string
		want        bool
	}{
		{"/r/*/team/", "/r/pods/team/a", true},
		{"/r/*/team/", "/r/pods/team-b/a", false},
		{"/r/*/team/", "/r/group/kind/team/a", false},
		{"/r/*/*/team/", "/r/group/kind/team/a", true},
		{"/r/*/", "/r/pods", false},
		{"/r/a*/", "/r/ab/", false},
		{"/r/*", "/r/pods", false},
		{`/r/\*/`, "/r/pods/a", false},
		{`/r/\*/`, "/r/*/a", true},
	} {
		if got := (selection{prefixes: []string{tc.prefix}}).has([]byte(tc.key)); got != tc.want {
			t.Errorf("%s selects %s: %t", tc.prefix, tc.key, got)
		}
	}
}

func TestASuggestionHasAllItsKeysAndNeverTheWholeKeySpace(t *testing.T) {
	segment := rapid.SampledFrom([]string{"/", "/", "/", "a", "b", "cd", "e", "*", `\`})
	key := rapid.Map(rapid.SliceOfN(segment, 1, 9), func(parts []string) string { return strings.Join(parts, "") })
	named := key.Filter(func(key string) bool { return strings.Trim(key, "/") != "" })
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfN(named, 1, 300).Draw(t, "keys")
		s := selectionOf(keys)
		for _, key := range keys {
			isRead := slices.ContainsFunc(s.ranges(), func(prefix string) bool { return strings.HasPrefix(key, prefix) })
			if !s.has([]byte(key)) || !isRead {
				t.Fatalf("%q lacks %q", s.prefixes, key)
			}
		}
		for _, other := range []string{"z", "/z", "/z/z/z/z/z/z/z/z/z/z", "z/z/z/z/z/z/z/z/z/z"} {
			if s.has([]byte(other)) {
				t.Fatalf("%q selects %q", s.prefixes, other)
			}
		}
	})
}

func TestTheKeySlashDoesNotWidenASuggestion(t *testing.T) {
	if s := selectionOf([]string{"/", "/app/a", "/app/b"}); !slices.Equal(s.prefixes, []string{"/app/"}) {
		t.Errorf("got %q", s.prefixes)
	}
}
