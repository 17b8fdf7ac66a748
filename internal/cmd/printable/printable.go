// Package printable keeps text from clusters and buckets from steering a terminal or a shell. The commands print through a Writer.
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

// Escape begins a control sequence of the program itself, such as a colour. Only a Writer turns it into the character ESC. It is random,
// so that no outside text has it.
var Escape = rand.Text()

// Line escapes, as Go does, all that a terminal acts on or that ends a line, also in YAML.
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

// Writer escapes all control characters except the line feed. Each write must have whole characters.
type Writer struct{ To io.Writer }

// Write implements io.Writer.
func (w Writer) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.To, Text(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}

// Exact returns the stream behind a Writer, for output that programs read. It returns any other stream unchanged.
func Exact(out io.Writer) io.Writer {
	if w, is := out.(Writer); is {
		return w.To
	}
	return out
}

// ShellWord quotes a text if a shell would not take it for one word.
func ShellWord(text string) string {
	isSpecial := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("@%+=:,./_-", c)
	}
	switch {
	case Line(text) != text, strings.Contains(text, "kubectl "): // the plugin adds flags, with their quotes, to such commands
		return ShellBytes(text)
	case text == "" || strings.ContainsFunc(text, isSpecial):
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}

// ShellBytes quotes a text for bash and zsh, without any space or control character.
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
