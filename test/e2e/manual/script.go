package manual

import (
	"regexp"
	"strings"
)

// Script is a code block that the reader pastes as a whole.
type Script struct {
	Text   string
	Output string // from the following block of the language "text"
}

// Matches reports whether Output is an excerpt of whole lines of the actual output. Spacing and wrapping may differ, and "..." stands for
// any text within a line.
func (s Script) Matches(actual string) bool {
	if s.Output == "" {
		return true
	}
	words := strings.Fields(strings.ReplaceAll(regexp.QuoteMeta(s.Output), `\.\.\.`, ".*"))
	return regexp.MustCompile(`(?m)^ *` + strings.Join(words, `\s+`) + ` *$`).MatchString(actual)
}
