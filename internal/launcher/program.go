package launcher

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// newProgram returns a command that passes its output on to the container log. With a nil env, it inherits the environment.
// The program is killed when the thread that starts it ends, so the caller must lock its thread.
func newProgram(ctx context.Context, env []string, path string, args ...string) (*exec.Cmd, *errorFinder) {
	output := &errorFinder{}
	both := io.MultiWriter(os.Stderr, output) // with two writers, os/exec would write to output from two goroutines
	program := exec.CommandContext(ctx, path, args...)
	program.Env = env
	program.Stdout = both
	program.Stderr = both
	program.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return program, output
}

// errorFinder finds the line of the output of etcd or etcdutl that explains best why it exited.
type errorFinder struct {
	tail      []byte // the end of the output
	line      []byte // the current line, as long as it is incomplete
	lastError string // the last line with an error
	lastLine  string // the last line
}

const (
	maxTailLength  = 1 << 16 // enough for an error and the stack trace after it
	maxLineLength  = 1 << 16
	maxQuoteLength = 300
)

func (w *errorFinder) Write(p []byte) (int, error) {
	w.tail = append(w.tail, p...)
	w.tail = w.tail[max(0, len(w.tail)-maxTailLength):]
	for _, part := range bytes.SplitAfter(p, []byte("\n")) {
		w.line = append(w.line, part[:min(len(part), maxLineLength-len(w.line))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			w.considerLine(strings.TrimSpace(string(w.line)))
			w.line = w.line[:0]
		}
	}
	return len(p), nil
}

// considerLine stores a line as the last one, and also as the last error if it looks like one. The last line alone is not enough: after
// an error about a flag, etcd prints its usage.
func (w *errorFinder) considerLine(line string) {
	var entry struct{ Level, Msg, Error string }
	switch {
	case line == "":
		return
	case strings.HasPrefix(line, "flag provided but not defined"), strings.HasPrefix(line, "invalid value "),
		strings.HasPrefix(line, "invalid boolean value "), strings.HasPrefix(line, "panic: "):
		w.lastError = line
	case strings.HasPrefix(line, "Error: "):
		w.lastError = strings.TrimPrefix(line, "Error: ")
	case json.Unmarshal([]byte(line), &entry) == nil:
		line = entry.Msg
		if entry.Error != "" {
			line += ": " + entry.Error
		}
		if entry.Error != "" || entry.Level == "error" || entry.Level == "panic" || entry.Level == "fatal" {
			w.lastError = line
		}
	}
	w.lastLine = line
}

// quote returns the last error, or else the last line, in a form that can be appended to a message.
func (w *errorFinder) quote() string {
	w.considerLine(strings.TrimSpace(string(w.line)))
	text := w.lastError
	if text == "" {
		text = w.lastLine
	}
	switch {
	case text == "":
		return ", and its output is empty"
	case len(text) > maxQuoteLength:
		text = strings.ToValidUTF8(text[:maxQuoteLength], "") + " ..."
	}
	return ": " + text
}

// refuse returns a Refusal that quotes the output.
func (w *errorFinder) refuse(reason Reason, format string, args ...any) error {
	return &Refusal{Reason: reason, Message: fmt.Sprintf(format, args...) + w.quote(), Output: string(w.tail)}
}
