package etcdtest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Known lists the etcd versions that are tested, one for each supported minor.
var Known = []string{"3.5.35", "3.6.16", "3.7.5"}

// defaultVersion is the version for tests with real processes if CONTRACT_VERSIONS is empty.
const defaultVersion = "3.6.16"

const (
	realVariable     = "ETCD_CONTRACT_REAL" // 1 enables the tests that need real programs
	versionsVariable = "CONTRACT_VERSIONS"  // versions of etcd to test, separated by commas
	fullVariable     = "CONTRACT_FULL"      // 1 makes randomized tests run for long
	binVariable      = "ETCD_BIN_DIR"       // directory with the programs; by default .testbed/bin of the repository
)

// NeedReal skips a test that needs real programs, unless ETCD_CONTRACT_REAL is 1.
func NeedReal(t testing.TB) {
	t.Helper()
	if os.Getenv(realVariable) != "1" {
		t.Skipf(`NOT RUN: this test needs real programs. Run "make test-contract", which builds them, or set %s=1`, realVariable)
	}
}

// Versions returns the etcd versions for tests with real programs: those in CONTRACT_VERSIONS, or else defaultVersion.
func Versions(t testing.TB) []string {
	t.Helper()
	versions, err := parseVersions(os.Getenv(versionsVariable))
	if err != nil {
		t.Fatal(err)
	}
	return versions
}

func parseVersions(list string) ([]string, error) {
	versions := strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
	for _, version := range versions {
		if !slices.Contains(Known, version) {
			return nil, fmt.Errorf("%s contains the unknown version %q; known are %s", versionsVariable, version, strings.Join(Known, ","))
		}
	}
	if len(versions) == 0 {
		versions = []string{defaultVersion}
	}
	return versions, nil
}

// Full reports whether randomized tests should run for long, and differently each time.
func Full() bool { return os.Getenv(fullVariable) == "1" }

// Program returns the path of a program that "make test-contract" builds, such as etcd-v3.6.16/etcd. It ends the test if that is missing.
func Program(t testing.TB, name string) string {
	t.Helper()
	dir := os.Getenv(binVariable)
	if dir == "" {
		dir = filepath.Join(repository(t), ".testbed", "bin")
	}
	path, err := filepath.Abs(filepath.Join(dir, name))
	if err == nil {
		_, err = exec.LookPath(path)
	}
	if err != nil {
		t.Fatalf(`%v: "make test-contract" builds it, or point %s at a directory that has %s`, err, binVariable, name)
	}
	return path
}

// BuildLauncher builds etcd-launcher from this source tree into a temporary directory, and returns its path.
func BuildLauncher(t testing.TB) string {
	t.Helper()
	run := func(args ...string) string {
		var stderr strings.Builder
		cmd := exec.Command("go", append(args, "./cmd/etcd-launcher")...)
		cmd.Dir = repository(t)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v: %s", cmd, err, &stderr)
		}
		return string(out)
	}
	// Reading the source directories makes the cached result of go test depend on them. An import does not: the linker drops unused code.
	for dir := range strings.Lines(run("list", "-deps", "-f", "{{if not .Standard}}{{.Dir}}{{end}}")) {
		if _, err := os.ReadDir(strings.TrimSpace(dir)); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "etcd-launcher")
	run("build", "-o", path)
	return path
}

// repository returns the path from the package under test to the root of the repository.
func repository(t testing.TB) string {
	t.Helper()
	for dir := "."; len(dir) < 100; dir = filepath.Join("..", dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("no go.mod above the working directory")
	return ""
}

// Each test process uses its own range of ports, below the ports that the kernel uses for outgoing connections.
const (
	firstPort, endOfPorts = 10000, 32000
	portsOfAProcess       = 2000
)

// ports is the range of this process. The process reserves it by listening on its first port, so other test processes skip it.
var ports struct {
	sync.Mutex
	reservation net.Listener
	first, last int
}

// FreeAddress returns a free address on loopback. It returns the same address again only after many others.
func FreeAddress(t testing.TB) string {
	t.Helper()
	ports.Lock()
	defer ports.Unlock()
	for first := firstPort; ports.reservation == nil && first < endOfPorts; first += portsOfAProcess {
		if l, err := net.Listen("tcp", loopback(first)); err == nil {
			ports.reservation = l
			ports.first = first
			ports.last = first
		}
	}
	for tries := 0; ports.reservation != nil && tries < portsOfAProcess; tries++ {
		ports.last = ports.first + (ports.last-ports.first+1)%portsOfAProcess
		if l, err := net.Listen("tcp", loopback(ports.last)); err == nil {
			_ = l.Close()
			return loopback(ports.last)
		}
	}
	t.Fatalf("no port is free between %d and %d", firstPort, endOfPorts)
	return ""
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
