package preflight

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// Probe runs a shell script that uses a feature of the kernel.
type Probe func(ctx context.Context, script string) error

// modules are tried out. No file tells reliably whether a module is built in, or whether a container's host would load it on demand.
var modules = []struct{ name, script string }{
	{"bridge", "ip link add probe0 type bridge"},
	{"veth", "ip link add probe0 type veth peer name probe1"},
	{"nf_tables", "nft add table ip t"},
	{"nft_chain_nat", inChain("type nat hook output priority 0")},
	{"nft_ct", inChain("ct state new accept")},
	{"nft_masq", inChain("masquerade")},
	{"nft_nat", inChain("dnat to 192.0.2.1")},
	{"nft_numgen", inChain("numgen random mod 2 == 0 accept")},
	{"nft_reject_ipv4", inChain("reject")},
	{"overlay", "mkdir a b c && mount -t overlay -o lowerdir=a:b overlay c || grep -qw overlay /proc/filesystems"},
}

const writableOverlay = "mkdir a b c d && mount -t overlay -o lowerdir=a,upperdir=b,workdir=c overlay d"

func inChain(statement string) string {
	return "echo 'table ip t { chain c { " + statement + "; }; }' | nft -f -"
}

// InNamespaces returns a probe that leaves nothing behind. Each script gets new namespaces, and an empty directory in dir.
func InNamespaces(dir string) Probe {
	return func(ctx context.Context, script string) error {
		tmp, err := os.MkdirTemp(dir, "probe-")
		if err != nil {
			return fmt.Errorf("create directory: %w", err)
		}
		defer func() { _ = os.RemoveAll(tmp) }()
		cmd := exec.CommandContext(ctx, "/bin/sh", "-c", "PATH=$PATH:/usr/sbin:/usr/bin:/sbin:/bin; "+script)
		cmd.Dir = tmp
		cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET}
		return cmd.Run()
	}
}

// CheckKernel checks the features that containerd, kube-proxy and the network use. The probe runs in dir.
func (r *Report) CheckKernel(ctx context.Context, probe Probe, dir string) {
	if err := probe(ctx, "true"); err != nil {
		r.failf("create namespaces: %w: start a container with --privileged", err)
		return
	}
	var missing []string
	for _, m := range modules {
		if isRefusal(probe(ctx, m.script)) {
			missing = append(missing, m.name)
		} else if m.name == "overlay" && isRefusal(probe(ctx, writableOverlay)) {
			r.failf("the file system of %s cannot hold overlay mounts: move it to ext4 or XFS, which in a container needs a volume", dir)
		}
	}
	if len(missing) > 0 {
		r.failf("the kernel lacks modules: run `modprobe -a %s` on the host, or boot a kernel that has them", strings.Join(missing, " "))
	}
}

// isRefusal reports whether a script has failed although its programs are installed.
func isRefusal(err error) bool {
	const commandNotFound = 127
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && exit.ExitCode() != commandNotFound
}
