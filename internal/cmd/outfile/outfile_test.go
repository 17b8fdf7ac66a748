package outfile

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

func TestAMissingDirectoryIsNamedInsteadOfTheTemporaryFile(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "backups")
	_, err := Create(filepath.Join(missing, "demo.db"), false)
	if !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), missing+": ") {
		t.Errorf("got %v, want that %s does not exist", err, missing)
	}
}
