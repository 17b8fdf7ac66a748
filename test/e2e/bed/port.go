package bed

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// occupyVariable is the environment variable that makes Occupy listen on a port.
const occupyVariable = "E2E_OCCUPY_PORT"

// Occupy is the helper process of TakePort: if TakePort started this program, Occupy listens on the port and never returns. Otherwise it
// returns at once.
func Occupy() {
	port := os.Getenv(occupyVariable)
	if port == "" {
		return
	}
	for {
		if l, err := net.Listen("tcp", ":"+port); err == nil {
			fmt.Println("listening")
			for err == nil { // without this loop the garbage collector closes the listener, and the port is free again
				_, err = l.Accept()
			}
		}
		time.Sleep(time.Millisecond)
	}
}

// TakePort keeps a Pod from using a port: it listens there as soon as the port is free, until the context ends. The returned channel is
// closed when it listens. TakePort starts this program again, so main or TestMain must call Occupy first.
func TakePort(ctx context.Context, pod *corev1.Pod, port int) (<-chan struct{}, error) {
	pid, err := sandboxPID(pod)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	cmd := exec.CommandContext(ctx, "nsenter", "-t", strconv.Itoa(pid), "--net", "--", self)
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d", occupyVariable, port))
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("take port %d of Pod %s: %w", port, pod.Name, err)
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("take port %d of Pod %s: %w", port, pod.Name, err)
	}
	taken := make(chan struct{})
	go func() {
		if _, err := bufio.NewReader(out).ReadString('\n'); err == nil {
			close(taken)
		}
		_ = cmd.Wait() // the context's end kills it
	}()
	return taken, nil
}
