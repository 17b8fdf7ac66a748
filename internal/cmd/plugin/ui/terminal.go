package ui

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// ANSI control sequences. They must be written through a printable.Writer.
var (
	EnterScreen = control("?1049h", "?25l", "?7l") // alternate screen, no cursor, no line wrapping
	LeaveScreen = control("?7h", "?25h", "?1049l")
	home        = control("H")
	lineStart   = control("G")
	clearLine   = control("K")
	clearBelow  = control("J")
)

func control(codes ...string) string {
	begin := printable.Escape + "["
	return begin + strings.Join(codes, begin)
}

// TerminalSize returns the size of the terminal in columns and rows, if out is a terminal.
func TerminalSize(out io.Writer) (width, height int, isTerminal bool) {
	file, ok := printable.Unwrap(out).(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return 0, 0, false
	}
	width, height, err := term.GetSize(int(file.Fd()))
	return width, height, err == nil
}

// FitToScreen replaces the content of the screen by text, cut to its height.
func FitToScreen(text string, height int) string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if height > 0 && len(lines) > height {
		lines = append(lines[:height-1], "…")
	}
	return home + strings.Join(lines, clearLine+"\n") + clearLine + clearBelow
}
