package archiver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// maxCrashes is how often an archiver may be killed at one revision before it leaves a gap. A lower memory limit than the documented one
// would otherwise end all archiving at the first large revision.
const maxCrashes = 2

var errCrashed = errors.New("the archiver was killed twice at the same revision")

// startsFile has the revision at which the last containers of this Pod began, and their number. An orderly end removes it.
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
