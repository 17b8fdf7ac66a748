// Package printable escapes untrusted text from clusters and buckets, to prevent terminal escape injection and shell injection.
// The commands print through a Writer.
package printable

import (
	"crypto/rand"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape is a placeholder for ESC in the program's own control sequences, such as colours. A Writer replaces it with the real character.
// It is random, so that untrusted text cannot contain it.
var Escape = rand.Text()

// Line replaces control characters, line breaks (including YAML's) and invalid UTF-8 with Go escape sequences.
func Line(text string) string {
	var out strings.Builder
	for text != "" {
		c, size := utf8.DecodeRuneInString(text)
		shown := text[:size]
		if !utf8.ValidString(shown) || unicode.In(c, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			shown = strings.Trim(strconv.Quote(shown), `"`)
		}
		out.WriteString(shown)
		text = text[size:]
	}
	return out.String()
}

// Text returns what a Writer writes for a text.
func Text(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = Line(lines[i])
	}
	return strings.ReplaceAll(strings.Join(lines, "\n"), Escape, "\x1b")
}

// Writer escapes all control characters except the line feed. A write must not split a UTF-8 character.
type Writer struct{ To io.Writer }

// Write implements io.Writer.
func (w Writer) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.To, Text(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}

// Unwrap returns the stream behind a Writer, for machine-readable output. It returns any other stream unchanged.
func Unwrap(out io.Writer) io.Writer {
	if w, is := out.(Writer); is {
		return w.To
	}
	return out
}

// ShellWord quotes a text if a shell would not parse it as one word.
func ShellWord(text string) string {
	isSpecial := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("@%+=:,./_-", c)
	}
	switch {
	case Line(text) != text, strings.Contains(text, "kubectl "): // ui.Page.ScopeCommands would insert flags, and break the quoting
		return ShellBytes(text)
	case text == "" || strings.ContainsFunc(text, isSpecial):
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}

// ShellBytes quotes a text as $'...' for bash and zsh, with spaces and control characters hex-escaped.
func ShellBytes(text string) string {
	var out strings.Builder
	for _, b := range []byte(text) {
		if b <= ' ' || b > '~' || b == '\'' || b == '\\' {
			fmt.Fprintf(&out, `\x%02x`, b)
		} else {
			out.WriteByte(b)
		}
	}
	return "$'" + out.String() + "'"
}
