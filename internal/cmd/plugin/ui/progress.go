package ui

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// Progress shows the progress of an operation. On a terminal, it updates one line; elsewhere, it prints a line for
// each new text.
type Progress struct {
	to    io.Writer
	width int  // of the terminal, 0 without one
	Keep  bool // print every update on a line of its own
	last  string
}

// NewProgress returns a Progress that writes to out.
func NewProgress(out io.Writer) *Progress {
	width, _, _ := TerminalSize(out)
	return &Progress{to: out, width: width}
}

// Update shows the current activity. The figures change all the time, so they appear only on a terminal.
func (l *Progress) Update(activity, figures string) {
	activity = printable.Line(activity)
	if l.width > 0 && !l.Keep {
		line := strings.TrimSpace(activity + "  " + figures)
		_, _ = fmt.Fprint(l.to, lineStart+Truncate(line, l.width-1)+clearLine)
		return
	}
	if activity != l.last {
		_, _ = fmt.Fprintln(l.to, activity)
	}
	l.last = activity
}

// Count shows nothing for countDelay. Then it updates a terminal every countRefresh, and prints a line every countPeriod elsewhere.
const (
	countDelay   = 2 * time.Second
	countRefresh = 100 * time.Millisecond
	countPeriod  = 10 * time.Second
)

// Count returns a function that shows how far a long activity is. whole is 0 if it is unknown.
func (l *Progress) Count(activity string, clock func() time.Time) func(done, whole int64) {
	next := clock().Add(countDelay)
	return func(done, whole int64) {
		now := clock()
		if now.Before(next) {
			return
		}
		next = now.Add(countPeriod)
		if l.width > 0 {
			next = now.Add(countRefresh)
		}
		text := activity + ": " + Number(done)
		if whole > 0 {
			text += " of " + Number(whole)
		}
		l.Update(text, "")
	}
}

// End removes the line from a terminal.
func (l *Progress) End() {
	if l.width > 0 && !l.Keep {
		_, _ = fmt.Fprint(l.to, lineStart+clearLine)
	}
}

const barWidth = 24

// Bar shows how much is done, the speed, and the remaining time.
func Bar(done, whole int64, took time.Duration) string {
	speed := Rate(done, took)
	if whole <= 0 {
		return fmt.Sprintf("%s  %s", bytesize.Format(done), speed)
	}
	filled := int(min(done, whole) * barWidth / whole)
	left := ""
	if done > 0 && done < whole && took > 0 {
		rest := time.Duration(float64(took) * float64(whole-done) / float64(done))
		left = "  " + rest.Round(time.Second).String() + " left"
	}
	return fmt.Sprintf("[%s%s] %4s  %s of %s  %s%s", strings.Repeat("#", filled), strings.Repeat("-", barWidth-filled),
		Percent(done, whole), bytesize.Format(done), bytesize.Format(whole), speed, left)
}

// Rate formats bytes per second.
func Rate(done int64, took time.Duration) string {
	if took <= 0 {
		return "-"
	}
	return bytesize.Format(int64(float64(done)/took.Seconds())) + "/s"
}
