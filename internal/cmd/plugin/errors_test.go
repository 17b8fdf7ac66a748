package plugin

import (
	"io/fs"
	"strings"
	"testing"
)

// The refusal is injected, because tests may run as root, whom a file system refuses nothing.
func TestARefusalOfTheLocalFileSystemNamesOwnerAndMode(t *testing.T) {
	dir := t.TempDir()
	refuse := func() error { return &fs.PathError{Op: "open", Path: dir + "/now.db", Err: fs.ErrPermission} }
	_, err := testEnv{state: demoState(1), readError: refuse}.run(t, "snapshot", "save", "demo", dir+"/now.db")
	if err == nil || !strings.Contains(err.Error(), dir+" has mode") {
		t.Errorf("got %v", err)
	}
}
