package manual

import (
	"slices"
	"testing"
)

func TestAScriptKeepsItsTextAndGetsTheFollowingOutput(t *testing.T) {
	const text = "cat <<EOF\n  a: b\nEOF\n"
	var s Section
	for _, block := range []string{"sh\ntrue\n", "sh\n" + text, "text\na: b\n"} {
		s.addBlock(block)
	}
	want := []Script{{Text: "true\n"}, {Text: text, Output: "a: b\n"}}
	if !slices.Equal(s.Scripts, want) {
		t.Errorf("got %q, want %q", s.Scripts, want)
	}
}

func TestPrintedOutputMatchesOnlyWholeLines(t *testing.T) {
	s := Script{Output: "done after ...  version 3.6\n"}
	for actual, want := range map[string]bool{
		"before\ndone after 5 s, version 3.6\nlater\n": true,
		"done after 5 s,\n   version 3.6\n":            true,
		"done after 5 s, version 3.6.1\n":              false,
		"done after 5 s, version 386\n":                false,
		"not done after 5 s, version 3.6\n":            false,
		"":                                             false,
	} {
		if s.Matches(actual) != want {
			t.Errorf("Matches(%q) is not %t", actual, want)
		}
	}
}
