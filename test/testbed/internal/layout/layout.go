package layout

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// DirName is the folder in the repository for all files that the testbed creates.
const DirName = ".testbed"

// EnvDir is the environment variable that selects another folder.
const EnvDir = "TESTBED_DIR"

// sourceMark is a file that exists only in the testbed's repository.
const sourceMark = "test/testbed/modules/kube/go.mod"

// ErrNoSource means that the testbed's sources were not found.
var ErrNoSource = errors.New("find the repository: neither the current folder nor the program is in a folder with " + sourceMark)

// Layout provides all paths in one testbed folder.
type Layout struct {
	// Root is the absolute path of the testbed folder.
	Root string
}

// Find returns the layout for dir. If dir is empty, it uses $TESTBED_DIR. If that is empty too, it uses .testbed in the repository that
// contains the current folder or this program.
func Find(dir string) (Layout, error) {
	if dir == "" {
		dir = os.Getenv(EnvDir)
	}
	if dir == "" {
		repo, err := repository()
		if err != nil {
			return Layout{}, err
		}
		dir = filepath.Join(repo, DirName)
	}
	abs, err := filepath.Abs(dir)
	if err != nil {
		return Layout{}, fmt.Errorf("resolve %s: %w", dir, err)
	}
	return Layout{Root: abs}, nil
}

// Source returns the folder of the testbed's sources.
func (l Layout) Source() (string, error) {
	if repo := findSource(filepath.Dir(l.Root)); repo != "" {
		return filepath.Join(repo, "test", "testbed"), nil
	}
	repo, err := repository()
	if err != nil {
		return "", err
	}
	return filepath.Join(repo, "test", "testbed"), nil
}

func repository() (string, error) {
	if wd, err := os.Getwd(); err == nil {
		if repo := findSource(wd); repo != "" {
			return repo, nil
		}
	}
	if exe, err := os.Executable(); err == nil {
		if repo := findSource(filepath.Dir(exe)); repo != "" {
			return repo, nil
		}
	}
	return "", ErrNoSource
}

// findSource returns dir or its closest parent that has the testbed's sources, or an empty string.
func findSource(dir string) string {
	for {
		if _, err := os.Stat(filepath.Join(dir, sourceMark)); err == nil {
			return dir
		}
		up := filepath.Dir(dir)
		if up == dir {
			return ""
		}
		dir = up
	}
}

// Bin returns the folder of the built programs, or a path in it.
func (l Layout) Bin(name ...string) string { return l.in("bin", name) }

// ReadyMade returns the path of the link to the folder of a ready-made Kubernetes. Without that link, the cluster runs the compiled one.
func (l Layout) ReadyMade() string { return l.Run("kubernetes") }

// Kubernetes returns the folder of the Kubernetes that the cluster runs, or a path in it.
func (l Layout) Kubernetes(name ...string) string {
	if folder, err := os.Readlink(l.ReadyMade()); err == nil {
		return filepath.Join(folder, filepath.Join(name...))
	}
	return l.Bin(name...)
}

// Images returns the folder of the image archives, or a path in it.
func (l Layout) Images(name ...string) string { return l.in("images", name) }

// Volumes returns the folder of the volumes' data, or a path in it.
func (l Layout) Volumes(name ...string) string { return l.in("volumes", name) }

// Buckets returns the folder of the S3 server's buckets, or a path in it.
func (l Layout) Buckets(name ...string) string { return l.in("buckets", name) }

// S3Credentials returns the path of the file with the address and credentials of the S3 server.
func (l Layout) S3Credentials() string { return filepath.Join(l.Root, "s3.env") }

// Logs returns the folder of the logs, or a path in it.
func (l Layout) Logs(name ...string) string { return l.in("logs", name) }

// Run returns the folder of the running cluster's state, or a path in it.
func (l Layout) Run(name ...string) string { return l.in("run", name) }

// PKI returns the folder of keys and certificates, or a path in it.
func (l Layout) PKI(name ...string) string {
	return filepath.Join(l.Run("pki"), filepath.Join(name...))
}

// Kubeconfig returns the path of the administrator's kubeconfig.
func (l Layout) Kubeconfig() string { return filepath.Join(l.Root, "kubeconfig") }

// Make creates the folders for programs, images, volumes, logs, state and keys.
func (l Layout) Make() error {
	for _, d := range []string{l.Bin(), l.Images(), l.Volumes(), l.Logs(), l.Run(), l.PKI()} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return fmt.Errorf("create testbed folder: %w", err)
		}
	}
	return nil
}

func (l Layout) in(folder string, name []string) string {
	return filepath.Join(append([]string{l.Root, folder}, name...)...)
}
