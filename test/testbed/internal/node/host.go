package node

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"github.com/cozystack/etcd-operator/test/testbed/internal/cgroup"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
)

// InitCommand is the testbed program's hidden command that runs as PID 1 of a node.
const InitCommand = "node-init"

const namespaces = syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS | syscall.CLONE_NEWNET

// Start starts the node and connects it to the network. It does nothing if the node is running.
func (n Node) Start(ctx context.Context, table process.Table) (started bool, err error) {
	if table.Running(n.Name()) {
		return false, nil
	}
	if n.Minor, err = MinorOf(ctx, n.Layout.Kubernetes("kubelet")); err != nil {
		return false, err
	}
	if err := n.Prepare(); err != nil {
		return false, err
	}
	exe, err := os.Executable()
	if err != nil {
		return false, fmt.Errorf("find the path of this program: %w", err)
	}
	_, err = table.Start(process.Program{
		Name: n.Name(), Path: exe, Args: []string{InitCommand, n.Dir("node.json")},
		Log: n.Layout.Logs(n.Name() + ".log"), Owner: n.Layout.Root, Namespaces: namespaces,
		Env: []string{"PATH=" + n.searchPath("/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")},
	})
	if err != nil {
		return false, err
	}
	id, _ := table.Get(n.Name())
	if err := n.Network.Connect(ctx, n.Number, id.PID); err != nil {
		return true, err
	}
	return true, nil
}

// MinorOf returns the minor version of a kubelet, such as 37.
func MinorOf(ctx context.Context, kubelet string) (minor int, err error) {
	out, err := exec.CommandContext(ctx, kubelet, "--version").Output()
	if err != nil {
		return 0, fmt.Errorf("get the kubelet's version: %w", err)
	}
	if _, err := fmt.Sscanf(string(out), "Kubernetes v1.%d", &minor); err != nil {
		return 0, fmt.Errorf("parse the kubelet's version %q: %w", out, err)
	}
	return minor, nil
}

// searchPath returns the PATH of the node. In the production profile, a slow mount comes before the programs of the machine.
func (n Node) searchPath(machine string) string {
	if n.Profile == profile.Production {
		return n.Dir("bin") + ":" + machine
	}
	return machine
}

// Kill ends all processes of a node at once. It needs only the node's number, because the node's files may be deleted already.
func Kill(ctx context.Context, table process.Table, number int) error {
	if err := table.Stop(Name(number), 0); err != nil {
		return err
	}
	if err := network.Disconnect(ctx, number); err != nil {
		return err
	}
	return cgroup.Tree{Root: cgroup.Mount}.Remove(Name(number))
}

// Exec replaces this process with a command in the node's namespaces.
func Exec(id process.Identity, argv []string) error {
	nsenter, err := exec.LookPath("nsenter")
	if err != nil {
		return fmt.Errorf("find nsenter: %w", err)
	}
	args := append([]string{"nsenter", "-t", strconv.Itoa(id.PID), "--mount", "--pid", "--uts", "--net", "--"}, argv...)
	if err := syscall.Exec(nsenter, args, os.Environ()); err != nil {
		return fmt.Errorf("enter the node: %w", err)
	}
	return nil
}
