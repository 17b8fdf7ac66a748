package process

import (
	"fmt"
	"os"
	"strings"
)

// EndOfLog returns the last n lines of a log and its path, for an error message.
func EndOfLog(file string, n int) string {
	raw, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimRight(string(raw), "\n"), "\n")
	return fmt.Sprintf("%s\n(the whole log is in %s)", strings.Join(lines[max(0, len(lines)-n):], "\n"), file)
}
