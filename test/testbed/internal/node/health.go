package node

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
)

// A program is in a crash loop when it has ended crashLimit times in a row, each time before stableAfter.
const (
	crashLimit  = 3
	stableAfter = 10 * time.Second
)

// crashLoops is the folder in which PID 1 keeps a file for each program in a crash loop.
const crashLoops = "crash-loops"

// keepRunning starts a program and restarts it whenever it ends.
func (n Node) keepRunning(s *supervisor, name string, argv ...string) {
	for crashes := 0; ; time.Sleep(time.Second) {
		crashes = n.countCrashes(name, crashes, func() error { return s.run(n.log(name), argv...) })
	}
}

// countCrashes runs a program until it ends, and returns the new number of its crashes in a row.
func (n Node) countCrashes(name string, crashes int, run func() error) int {
	mark := n.Dir(crashLoops, name)
	stable := time.AfterFunc(stableAfter, func() { _ = os.Remove(mark) })
	fmt.Fprintf(os.Stderr, "restarting %s, which has ended: %v\n", name, run())
	if !stable.Stop() {
		return 0
	}
	if crashes++; crashes >= crashLimit {
		if err := os.WriteFile(mark, nil, 0o644); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	}
	return crashes
}

// CrashLoop returns the error of a program that keeps crashing on the node, or nil.
func (n Node) CrashLoop() error {
	marks, _ := os.ReadDir(n.Dir(crashLoops))
	if len(marks) == 0 {
		return nil
	}
	name := marks[0].Name()
	return fmt.Errorf("%s keeps crashing on %s:\n%s", name, n.Name(), process.EndOfLog(n.log(name), 5))
}

// RoutesServices reports whether kube-proxy is healthy. A Node is Ready without it.
func (n Node) RoutesServices(ctx context.Context) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(n.IP(), "10256")+"/livez", nil)
	if err != nil {
		return false
	}
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * time.Second}
	response, err := direct.Do(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusOK
}
