package lean

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"
)

// link is one TCP connection. net/http reads from it through Read, after TLS.
type link struct {
	net.Conn
	http     *http.ClientConn
	greeting chan error // gets the result of the first read
	ready    atomic.Bool
	heardAt  atomic.Pointer[time.Time]
	calls    sync.WaitGroup
	used     bool // guarded by Conn.mu
}

type linkKey struct{}

// transport speaks HTTP/2 over the link in the context.
var transport = func() *http.Transport {
	t := &http.Transport{
		DialContext:            func(ctx context.Context, _, _ string) (net.Conn, error) { return ctx.Value(linkKey{}).(*link), nil },
		Protocols:              new(http.Protocols),
		DisableCompression:     true,
		MaxResponseHeaderBytes: 64 << 10,
		HTTP2:                  &http.HTTP2Config{MaxEncoderHeaderTableSize: 1, MaxReadFrameSize: 16 << 10}, // the least memory
	}
	t.Protocols.SetUnencryptedHTTP2(true)
	return t
}()

// newLink connects, and waits for the greeting of the server. A member that is starting accepts connections long before it reads from
// them, and must not find an old request there.
func (c *Conn) newLink(ctx context.Context) (*link, error) {
	socket, err := c.Connect(ctx, c.URL.Host)
	if err != nil {
		return nil, err
	}
	l := &link{Conn: socket, greeting: make(chan error, 1)}
	if err := c.shakeHands(ctx, l); err != nil {
		_ = socket.Close()
		return nil, fmt.Errorf("handshake: %w", err)
	}
	l.ready.Store(true)
	return l, nil
}

func (c *Conn) shakeHands(ctx context.Context, l *link) (err error) {
	if err := limitRetransmission(l.Conn, c.MaxSilence); err != nil {
		return err
	}
	if c.URL.Scheme == "https" {
		config := cmp.Or(c.TLS.Clone(), &tls.Config{MinVersion: tls.VersionTLS12})
		config.ServerName, config.NextProtos = cmp.Or(config.ServerName, c.URL.Hostname()), []string{"h2"}
		secure := tls.Client(l.Conn, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			return err
		}
		l.Conn = secure
	}
	if l.http, err = transport.NewClientConn(context.WithValue(ctx, linkKey{}, l), "http", c.URL.Host); err != nil {
		return err
	}
	select {
	case err := <-l.greeting:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Read notes when the server was last heard. It also hangs up when a server that stops has asked for that (GOAWAY): net/http would leave
// an idle connection open, and the server would wait for it.
func (l *link) Read(p []byte) (int, error) {
	if l.ready.Load() && l.http.Available() == 0 && l.http.InFlight() == 0 {
		return 0, io.EOF
	}
	n, err := l.Conn.Read(p)
	if l.heardAt.Swap(new(clock.RealClock{}.Now())) == nil {
		l.greeting <- err
	}
	return n, err
}
