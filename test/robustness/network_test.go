//go:build robustness

package robustness

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// All Pods are connected to one bridge without access to other networks. This process is connected to it, too, like a node.
const (
	bridge = "pods"
	hostIP = "10.244.0.1"
)

var lastAddress atomic.Int32

func createNetwork() error {
	return ip("link set lo up", "link add "+bridge+" type bridge", "addr add "+hostIP+"/16 dev "+bridge, "link set "+bridge+" up")
}

func ip(lines ...string) error {
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(lines, "; "), err, out)
	}
	return nil
}

// podNetwork is the network of one Pod. Addresses are not used again.
type podNetwork struct {
	ip        string
	link      string // the host's end of the veth pair
	namespace *os.File
}

func newPodNetwork() (*podNetwork, error) {
	n := lastAddress.Add(1) + 1
	s := &podNetwork{ip: fmt.Sprintf("10.244.%d.%d", n>>8, n&0xff), link: fmt.Sprintf("pod%d", n)}
	err := onThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("create network namespace: %w", err)
		}
		var err error
		if s.namespace, err = os.Open("/proc/thread-self/ns/net"); err != nil {
			return err
		}
		return ip("link set lo up", fmt.Sprintf("link add eth0 type veth peer name %s netns %d", s.link, os.Getpid()),
			"addr add "+s.ip+"/16 dev eth0", "link set eth0 up")
	})
	if err == nil {
		err = ip("link set "+s.link+" master "+bridge, "link set "+s.link+" up")
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// setConnected connects or disconnects the Pod.
func (s *podNetwork) setConnected(connected bool) error {
	if connected {
		return ip("link set " + s.link + " up")
	}
	return ip("link set " + s.link + " down")
}

// start starts a process in this network. A child process inherits the network namespace of the thread that starts it.
func (s *podNetwork) start(cmd *exec.Cmd) error {
	return onThread(func() error {
		if err := unix.Setns(int(s.namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("enter network namespace: %w", err)
		}
		return cmd.Start()
	})
}

// close releases the network. The kernel deletes it after the last process in it has ended.
func (s *podNetwork) close() error {
	if s.namespace == nil {
		return nil
	}
	return s.namespace.Close()
}

// onThread runs f on a new thread that ends afterwards. So f may change the namespaces of its thread.
func onThread(f func() error) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		done <- f()
	}()
	return <-done
}
