package ui

import (
	"strings"
	"unicode/utf8"

	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// Paint is the style of a text on a terminal. The zero value is plain.
type Paint string

// The styles.
const (
	Plain  Paint = ""
	Bold   Paint = "1"
	Dim    Paint = "2"
	Red    Paint = "31"
	Green  Paint = "32"
	Yellow Paint = "33"
)

// Page is the page to render for: its width in columns (0 means no limit), whether it has colours, and whether to show
// all columns.
type Page struct {
	Width  int
	Colour bool
	Wide   bool
	// These values of --kubeconfig, --context and --namespace are added to the commands in texts. Empty ones are not needed.
	Kubeconfig, Context, Namespace string
}

// ShellWord quotes a text if a shell would not parse it as one word.
func ShellWord(text string) string { return printable.ShellWord(text) }

// ScopeCommands adds --kubeconfig, --context and --namespace to each "kubectl etcd" command in a text, so that it works when pasted.
func (p Page) ScopeCommands(text string) string {
	program := "kubectl etcd "
	if p.Namespace != "" { // the operator's messages name the namespace already
		text = strings.ReplaceAll(text, program+"-n "+p.Namespace+" ", program)
	}
	for _, flag := range [][2]string{{"--kubeconfig", p.Kubeconfig}, {"--context", p.Context}, {"-n", p.Namespace}} {
		if flag[1] != "" {
			program += flag[0] + " " + ShellWord(flag[1]) + " "
		}
	}
	return strings.ReplaceAll(text, "kubectl etcd ", program)
}

// Paint styles one line, if the page has colours. The result must be written through a printable.Writer.
func (p Page) Paint(text string, with Paint) string {
	text = printable.Line(text)
	if !p.Colour || with == Plain || text == "" {
		return text
	}
	return control(string(with)+"m") + text + control("0m")
}

// Margin is the column in which values begin.
const Margin = 11

// Field renders a name and a value. Continuation lines are indented to Margin.
func (p Page) Field(name, value string, with Paint) string {
	var lines []string
	for line := range strings.SplitSeq(p.ScopeCommands(value), "\n") {
		lines = append(lines, Wrap(line, p.Width-Margin)...)
	}
	for i := range lines {
		lines[i] = p.Paint(lines[i], with)
	}
	head := p.Paint(name, Bold) + strings.Repeat(" ", max(Margin-len(name), 1))
	return head + strings.Join(lines, "\n"+strings.Repeat(" ", Margin)) + "\n"
}

// Wrap breaks a text into lines between words. Words that are longer than the width are not broken.
func Wrap(text string, width int) []string {
	text = printable.Line(text)
	if width < 1 || Width(text) <= width {
		return []string{text}
	}
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(text) {
		switch {
		case line == "":
			line = word
		case Width(line)+1+Width(word) > width:
			lines = append(lines, line)
			line = word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}

// Width returns how many columns a text takes.
func Width(text string) int { return utf8.RuneCountInString(text) }

// Truncate shortens a text to at most width characters.
func Truncate(text string, width int) string {
	if Width(text) <= width {
		return text
	}
	return string([]rune(text)[:max(width-1, 0)]) + "…"
}

// CommandField is like Field, but never breaks the line, so that the command works when pasted.
func (p Page) CommandField(name, command string, with Paint) string {
	p.Width = 0
	return p.Field(name, command, with)
}
