// Package preflight finds all that a machine lacks for the testbed, before the builds begin.
package preflight

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

// Report collects the results of checks. Each names the state, then the action.
type Report struct {
	// Errors prevent every start.
	Errors []error
	// Warnings may make builds or tests fail.
	Warnings []string
}

// Err returns all errors as a list, or nil.
func (r *Report) Err() error {
	all := errors.Join(r.Errors...)
	if all == nil {
		return nil
	}
	return errors.New("this machine cannot run the testbed:" + strings.ReplaceAll("\n"+all.Error(), "\n", "\n  - "))
}

func (r *Report) failf(format string, args ...any) {
	r.Errors = append(r.Errors, fmt.Errorf(format, args...))
}

func (r *Report) warnf(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// CheckDisk checks the free space of a directory.
func (r *Report) CheckDisk(dir string) {
	var fs syscall.Statfs_t
	if syscall.Statfs(dir, &fs) == nil {
		r.checkSpace(dir, fs.Bavail*uint64(fs.Bsize), fs.Blocks*uint64(fs.Bsize))
	}
}

func (r *Report) checkSpace(dir string, free, size uint64) {
	const firstBuild = 10 << 30
	eviction := size / 100 // evictionHard of the kubelets
	switch {
	case free < eviction:
		r.failf("%s has %d MiB free, and kubelets evict Pods below %d MiB: free some space", dir, free>>20, eviction>>20)
	case free < eviction+firstBuild:
		r.warnf("%s has %d MiB free, and a first start may need %d MiB: free some space", dir, free>>20, (eviction+firstBuild)>>20)
	}
}

// CheckBridges checks how the kernel filters bridged packets. dir is /proc/sys, except in tests.
func (r *Report) CheckBridges(ctx context.Context, dir string) {
	// The testbed does not load br_netfilter itself, because that subjects all bridges of the machine to its firewall.
	filtered, err := readNumber(dir, "net/bridge/bridge-nf-call-iptables")
	if errors.Is(err, os.ErrNotExist) {
		r.warnf("br_netfilter is not loaded, so Services fail between Pods of one node: run `modprobe br_netfilter` on the host")
	}
	if filtered == 1 && dropsForwarded(ctx) {
		r.warnf("the FORWARD policy is DROP, so nodes may not reach each other: run `iptables -I FORWARD -i %[1]s -o %[1]s -j ACCEPT`",
			network.Bridge)
	}
}

func readNumber(dir, name string) (int, error) {
	raw, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(raw)))
}

// CheckInotify checks a limit that matters with cgroup v2, where containerd watches each container with an inotify instance.
func (r *Report) CheckInotify(sysctls string) {
	const enough = 512
	if limit, err := readNumber(sysctls, "fs/inotify/max_user_instances"); err == nil && limit < enough {
		r.warnf("%d inotify instances are too few for many Pods: run `sysctl fs.inotify.max_user_instances=%d`", limit, enough)
	}
}

// dropsForwarded reports whether iptables has Docker's policy, and no rule for the testbed's bridge.
func dropsForwarded(ctx context.Context) bool {
	rules, _ := exec.CommandContext(ctx, "iptables", "-S").Output()
	return strings.Contains(string(rules), "-P FORWARD DROP") && !strings.Contains(string(rules), "-i "+network.Bridge+" ")
}

// CheckNodeJS checks the programs that the add-on azure needs. Once it is installed, it runs without npm.
func (r *Report) CheckNodeJS(ctx context.Context, installed bool) {
	const advice = "install Node.js 26 or later with npm, such as nodejs of conda-forge"
	if _, err := exec.LookPath("npm"); err != nil && !installed {
		r.failf("the add-on azure needs npm: %s", advice)
	}
	version, _ := exec.CommandContext(ctx, "node", "--version").Output()
	var major int
	if _, err := fmt.Sscanf(string(version), "v%d", &major); err != nil {
		r.failf("the add-on azure needs node: %s", advice)
	} else if major < 26 {
		r.warnf("the add-on azure may fail with Node.js %d: %s", major, advice)
	}
}
