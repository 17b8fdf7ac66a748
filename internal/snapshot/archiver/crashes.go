package archiver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// maxCrashes is how often an archiver may be killed at the same revision before it skips ahead and records a gap. With too low a memory
// limit, one large revision would otherwise cause OOM kills forever.
const maxCrashes = 2

var errCrashed = errors.New("the archiver was killed twice at the same revision")

// startsFile holds the revision at which this container last started, and how often it started there. A clean exit removes the file.
func (a *Archiver) startsFile() string { return filepath.Join(a.Scratch, "starts") }

// noteStart records a start after a revision, and returns how many earlier containers were killed without getting further.
func (a *Archiver) noteStart(revision int64) (crashes int) {
	var before int64
	text, _ := os.ReadFile(a.startsFile())
	if _, err := fmt.Sscan(string(text), &before, &crashes); err != nil || before != revision {
		crashes = 0
	}
	_ = os.WriteFile(a.startsFile(), fmt.Appendln(nil, revision, crashes+1), 0o600) // a full disk must not end archiving
	return crashes
}
