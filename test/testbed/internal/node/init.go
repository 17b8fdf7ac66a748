package node

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

const containerdSocket = "/run/containerd/containerd.sock"

// Init runs as PID 1 of the node. When it returns, the node ends.
func (n Node) Init() error {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := n.setUpMounts(); err != nil {
		return err
	}
	if err := syscall.Sethostname([]byte(n.Name())); err != nil {
		return fmt.Errorf("set host name: %w", err)
	}
	// This must come before the supervisor's wait loop starts, because it uses os/exec.
	if err := n.Network.ConfigureNode(ctx, n.Number); err != nil {
		return err
	}
	failed := make(chan error, 1)
	go func() {
		if err := n.boot(newSupervisor()); err != nil {
			failed <- err
		}
	}()
	select {
	case <-stop:
		return nil
	case err := <-failed:
		return err
	}
}

// setUpMounts gives the node separate folders for everything that its programs write.
func (n Node) setUpMounts() error {
	// With MS_SLAVE the host does not see the node's mounts, but the node sees later mounts of the host: volumes with an enforced
	// size (machine.ShareVolumes). MS_SHARED then makes mounts propagate within the node, which volume mounts need.
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("separate the mounts from the host: %w", err)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SHARED, ""); err != nil {
		return fmt.Errorf("share the mounts within the node: %w", err)
	}
	if err := syscall.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	if err := syscall.Mount("tmpfs", "/run", "tmpfs", 0, "mode=755"); err != nil {
		return fmt.Errorf("mount /run: %w", err)
	}
	for _, d := range []string{"/run/containerd", "/run/netns", "/run/lock"} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return fmt.Errorf("create %s: %w", d, err)
		}
	}
	for from, to := range n.bindMounts() {
		if err := syscall.Mount(from, to, "", syscall.MS_BIND, ""); err != nil {
			return fmt.Errorf("mount %s: %w", to, err)
		}
	}
	return nil
}

// boot starts containerd and imports the images. When the API server is reachable, it starts the kubelet and kube-proxy.
func (n Node) boot(s *supervisor) error {
	go n.keepRunning(s, "containerd", n.Tools.Containerd, "--config", n.Dir("containerd.toml"))
	if err := await("unix", containerdSocket, time.Minute); err != nil {
		return err
	}
	if err := n.importImages(s); err != nil {
		return err
	}
	address := n.Network.HostPort(network.APIPort)
	if err := await("tcp", address, 10*time.Minute); err != nil {
		return err
	}
	pki := n.Layout.PKI
	go n.keepRunning(s, "kube-proxy", n.Layout.Kubernetes("kube-proxy"),
		"--config="+n.Dir("kube-proxy.yaml"), "--hostname-override="+n.Name())
	n.keepRunning(s, "kubelet", n.Layout.Kubernetes("kubelet"),
		"--config="+n.Dir("kubelet.yaml"), "--kubeconfig="+pki(n.Name()+".conf"),
		"--hostname-override="+n.Name(), "--node-ip="+n.IP(),
		fmt.Sprintf("--node-labels=topology.kubernetes.io/zone=zone%d", n.Number), "--v=2")
	return nil
}

// await waits until a connection to the address succeeds.
func await(kind, address string, limit time.Duration) error {
	for end := time.Now().Add(limit); ; time.Sleep(50 * time.Millisecond) {
		conn, err := net.DialTimeout(kind, address, time.Second)
		if err == nil {
			_ = conn.Close()
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("wait for %s: %w", address, err)
		}
	}
}
