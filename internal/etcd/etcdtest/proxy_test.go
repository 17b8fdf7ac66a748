package etcdtest_test

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// proxy forwards TCP connections from clients to a member, and can drop the member's answers.
type proxy struct {
	listener net.Listener
	target   string
	muted    atomic.Bool

	mu    sync.Mutex
	conns []net.Conn
}

func newProxy(t testing.TB, target string) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &proxy{listener: l, target: target}
	go f.serve()
	t.Cleanup(func() {
		_ = l.Close()
		f.closeAll()
	})
	return f
}

func (f *proxy) address() string { return f.listener.Addr().String() }

// mute(true) drops all answers from now on. mute(false) closes the connections on which answers were dropped. Connections that are made
// while answers are dropped still get the first answer, because otherwise the client would not send its request.
func (f *proxy) mute(on bool) {
	f.muted.Store(on)
	if !on {
		f.closeAll()
	}
}

func (f *proxy) closeAll() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.conns {
		_ = c.Close()
	}
	f.conns = nil
}

func (f *proxy) serve() {
	for {
		client, err := f.listener.Accept()
		if err != nil {
			return
		}
		member, err := net.Dial("tcp", f.target)
		if err != nil {
			_ = client.Close()
			continue
		}
		f.mu.Lock()
		f.conns = append(f.conns, client, member)
		f.mu.Unlock()
		go pass(member, client, func() bool { return false })
		go pass(client, member, f.muted.Load)
	}
}

// pass copies data from one connection to the other. While drop returns true, it drops everything after the first bytes, which are HTTP/2's
// settings: without them a client does not send.
func pass(to, from net.Conn, drop func() bool) {
	defer to.Close()
	defer from.Close()
	buffer := make([]byte, 32<<10)
	for first := true; ; first = false {
		n, err := from.Read(buffer)
		if n > 0 && (first || !drop()) {
			if _, err := to.Write(buffer[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}
