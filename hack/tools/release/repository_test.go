package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// repository is a Git repository in which a test runs scripts of hack/.
type repository struct {
	t      *testing.T
	folder string
}

// newRepository returns a repository with one commit, which has the files and copies of the named scripts of hack/.
func newRepository(t *testing.T, files map[string]string, scripts ...string) repository {
	t.Helper()
	r := repository{t, filepath.Join(t.TempDir(), "a folder")}
	for _, name := range scripts {
		script, err := os.ReadFile("../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		files["hack/"+name] = string(script)
	}
	for name, content := range files {
		path := filepath.Join(r.folder, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	r.run("git", "init", "--quiet")
	r.run("git", "add", ".")
	r.run("git", "commit", "--quiet", "--message", "First")
	return r
}

func (r repository) try(args ...string) (string, error) {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = r.folder
	cmd.Env = append(os.Environ(), "GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.com",
		"GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.com")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (r repository) run(args ...string) string {
	r.t.Helper()
	out, err := r.try(args...)
	if err != nil {
		r.t.Fatalf("%q: %v: %s", args, err, out)
	}
	return out
}
