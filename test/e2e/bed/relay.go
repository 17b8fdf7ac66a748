package bed

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Relay is a TCP proxy to a server of the testbed, such as the S3 server. Tests use it to slow down, stall or cut the connections of Pods
// to that server.
type Relay struct {
	Address string // host and port that Pods connect to

	target   string
	listener net.Listener
	down     atomic.Bool
	held     atomic.Bool
	budget   atomic.Int64 // remaining bytes towards the server before connections are closed; negative means no limit
	rate     atomic.Int64 // bytes per second towards the server; 0 means no limit
	mu       sync.Mutex
	open     map[net.Conn]bool
}

// host is the testbed's address of this machine, which its S3 server uses too.
const host = "172.30.0.1"

// NewRelay starts a relay to target, given as host and port. It stops when the test ends.
func NewRelay(t testing.TB, target string) *Relay {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		t.Fatalf("listen for connections of Pods: %v", err)
	}
	r := &Relay{Address: l.Addr().String(), target: target, listener: l, open: map[net.Conn]bool{}}
	r.budget.Store(-1)
	t.Cleanup(func() {
		_ = l.Close()
		r.Hold(false)
		r.Down(true)
	})
	go r.serve()
	return r
}

// Down closes all connections and refuses new ones, or accepts connections again.
func (r *Relay) Down(down bool) {
	r.down.Store(down)
	if down {
		r.cut()
	}
}

// CutAfter closes all connections once, after so many more bytes towards the server.
func (r *Relay) CutAfter(bytes int64) { r.budget.Store(bytes) }

// Slow limits the bytes per second towards the server; 0 means no limit.
func (r *Relay) Slow(bytesPerSecond int64) { r.rate.Store(bytesPerSecond) }

// Hold stops forwarding data but keeps connections open, or resumes forwarding.
func (r *Relay) Hold(hold bool) { r.held.Store(hold) }

func (r *Relay) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.open {
		_ = c.Close()
	}
	clear(r.open)
}

func (r *Relay) track(c net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open[c] = true
}

func (r *Relay) serve() {
	for {
		in, err := r.listener.Accept()
		if err != nil {
			return
		}
		if r.down.Load() {
			_ = in.Close()
			continue
		}
		out, err := net.Dial("tcp", r.target)
		if err != nil {
			_ = in.Close()
			continue
		}
		r.track(in)
		r.track(out)
		go r.copyBytes(out, in, true)
		go r.copyBytes(in, out, false)
	}
}

// copyBytes forwards one direction until either end closes. If counted is true, the limits of Slow and CutAfter apply.
func (r *Relay) copyBytes(to, from net.Conn, counted bool) {
	defer to.Close()
	defer from.Close()
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		for r.held.Load() {
			time.Sleep(10 * time.Millisecond)
		}
		if n > 0 {
			if _, failed := to.Write(buffer[:n]); failed != nil {
				return
			}
			if counted && r.countBytes(int64(n)) {
				return
			}
		}
		if err != nil { // also io.EOF: closing one direction ends the other
			return
		}
	}
}

// countBytes applies the limits to n forwarded bytes. It reports whether the connections were closed because of them.
func (r *Relay) countBytes(n int64) (cut bool) {
	if rate := r.rate.Load(); rate > 0 {
		time.Sleep(time.Duration(n) * time.Second / time.Duration(rate))
	}
	if r.budget.Load() < 0 {
		return false
	}
	if r.budget.Add(-n) >= 0 {
		return false
	}
	r.budget.Store(-1)
	r.cut()
	return true
}
