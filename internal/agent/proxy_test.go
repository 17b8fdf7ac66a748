package agent

import (
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// faultProxy is a TCP proxy that delays, corrupts or cuts the traffic between the snapshot agent and a server (etcd or S3).
type faultProxy struct {
	url    string
	target string

	mu     sync.Mutex
	down   bool
	conns  map[net.Conn]bool
	passed [2]int64      // bytes to the server, and bytes back
	change func(*packet) // changes each piece of data, under the lock
}

// packet is a piece of data that passes the proxy, and what happens to it.
type packet struct {
	back   bool  // from the server
	offset int64 // position of the piece in all data of this direction
	data   []byte
	cut    bool // break the connection
	delay  time.Duration
	hold   <-chan struct{} // wait until this channel is closed
}

// The directions of data: to the server, and back from it.
const to, back = 0, 1

func newFaultProxy(t *testing.T, target string) *faultProxy {
	t.Helper()
	u, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", etcdtest.FreeAddress(t))
	if err != nil {
		t.Fatal(err)
	}
	w := &faultProxy{url: "http://" + l.Addr().String(), target: u.Host, conns: map[net.Conn]bool{}}
	t.Cleanup(func() { _ = l.Close(); w.cutAll() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go w.serve(conn)
		}
	}()
	return w
}

func (w *faultProxy) serve(client net.Conn) {
	defer client.Close()
	w.mu.Lock()
	down := w.down
	w.mu.Unlock()
	if down {
		return
	}
	server, err := net.Dial("tcp", w.target)
	if err != nil {
		return
	}
	defer server.Close()
	w.mu.Lock()
	w.conns[client], w.conns[server] = true, true
	w.mu.Unlock()
	done := make(chan struct{}, 2)
	go func() { w.pump(server, client, to); done <- struct{}{} }()
	go func() { w.pump(client, server, back); done <- struct{}{} }()
	<-done
}

func (w *faultProxy) pump(dst, src net.Conn, way int) {
	piece := make([]byte, 32<<10)
	for {
		n, err := src.Read(piece)
		if n > 0 {
			w.mu.Lock()
			m := &packet{back: way == back, offset: w.passed[way], data: piece[:n]}
			if w.change != nil {
				w.change(m)
			}
			w.passed[way] += int64(n)
			w.mu.Unlock()
			if m.cut {
				return
			}
			time.Sleep(m.delay)
			if m.hold != nil {
				<-m.hold
			}
			if _, err := dst.Write(piece[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// set changes the faults, and restarts counting the bytes.
func (w *faultProxy) set(meddle func(*packet)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.change, w.passed = meddle, [2]int64{}
}

// setDown makes the server unreachable, or reachable again.
func (w *faultProxy) setDown(down bool) {
	w.mu.Lock()
	w.down = down
	w.mu.Unlock()
	if down {
		w.cutAll()
	}
}

func (w *faultProxy) cutAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for conn := range w.conns {
		_ = conn.Close()
	}
	w.conns = map[net.Conn]bool{}
}

// cutAt returns a fault that breaks connections once offset bytes have passed in the direction way. times limits the number of cuts.
func cutAt(way int, offset int64, times int) func(*packet) {
	return func(m *packet) {
		if m.back == (way == back) && times > 0 && m.offset >= offset {
			m.cut = true
			times--
		}
	}
}

// holdAt stops one connection once offset bytes have passed in the direction way, until release is called or the test ends. Other
// connections continue. held waits until the connection has stopped.
func (w *faultProxy) holdAt(t *testing.T, way int, offset int64) (held, release func()) {
	t.Helper()
	end, reached := make(chan struct{}), make(chan struct{})
	release = sync.OnceFunc(func() { close(end) })
	t.Cleanup(release)
	w.set(func(m *packet) {
		if m.back == (way == back) && m.offset >= offset && offset > 0 {
			m.hold, offset = end, 0
			close(reached)
		}
	})
	return func() { <-reached }, release
}

// flipAt returns a fault that changes one bit, in the byte at offset of the direction way.
func flipAt(way int, offset int64) func(*packet) {
	done := false
	return func(m *packet) {
		if at := offset - m.offset; !done && m.back == (way == back) && at >= 0 && at < int64(len(m.data)) {
			m.data[at] ^= 1
			done = true
		}
	}
}

// newHTTPProxy starts an HTTP proxy in front of target, and returns its URL. handle gets each request, and forwards it by calling next.
func newHTTPProxy(t *testing.T, target string, handle func(w http.ResponseWriter, r *http.Request, next http.Handler)) string {
	t.Helper()
	u, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	next := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(u)
			r.Out.Host = r.In.Host // the host is part of the S3 signature
		},
	}
	l, err := net.Listen("tcp", etcdtest.FreeAddress(t))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, next) })}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	return "http://" + l.Addr().String()
}

// respondWithError answers with an error as S3 does.
func respondWithError(w http.ResponseWriter, code int, name string) {
	w.WriteHeader(code)
	_, _ = io.WriteString(w, "<Error><Code>"+name+"</Code><Message>not here</Message></Error>")
}
