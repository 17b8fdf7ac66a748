package lean

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/url"
	"sync"
	"time"

	"k8s.io/utils/clock"
)

// reconnectPause is the least time between a failed attempt to connect and the next one.
const reconnectPause = 100 * time.Millisecond

// Conn calls one server, and connects whenever a call needs it. It is safe for concurrent use.
type Conn struct {
	URL     *url.URL    // http or https, with a port
	TLS     *tls.Config // for https; nil trusts the CAs of the system
	Connect func(ctx context.Context, address string) (net.Conn, error)
	// OnSend gets the context of a call just before its request is sent. Without that, the server has not seen the request.
	OnSend func(context.Context)

	MaxAnswer      int           // bytes
	ConnectTimeout time.Duration // for one attempt, which goes on if its call gives up
	MaxSilence     time.Duration // after which a server that owes an answer counts as gone

	mu       sync.Mutex
	current  *link
	dialing  chan struct{} // closed at the end of the running attempt; nil without one
	failure  error         // of the last attempt
	failedAt time.Time
	closed   bool
}

// acquire returns a link with room for one call. After a failed attempt, it does not wait for the next one: a server that is down would
// cost each call its whole time.
func (c *Conn) acquire(ctx context.Context) (*link, error) {
	for ctx.Err() == nil {
		l, dialing, err := c.reserve()
		if l != nil || err != nil {
			return l, err
		}
		select {
		case <-dialing:
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

// reserve takes the current link, or makes sure that an attempt to connect runs.
func (c *Conn) reserve() (l *link, dialing <-chan struct{}, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch l := c.current; {
	case c.closed:
		return nil, nil, net.ErrClosed
	case l != nil && l.http.Err() == nil && l.http.Reserve() == nil:
		l.used = true
		l.calls.Add(1)
		return l, nil, nil
	case l != nil && !l.used: // the server greets and hangs up
		c.failure, c.failedAt = cmp.Or(l.http.Err(), net.ErrClosed), clock.RealClock{}.Now()
	}
	c.retire()
	if c.dialing == nil && (c.failure == nil || time.Since(c.failedAt) >= reconnectPause) {
		c.dialing = make(chan struct{})
		go c.dial()
	}
	return nil, c.dialing, c.failure
}

func (c *Conn) dial() {
	ctx, cancel := context.WithTimeout(context.Background(), c.ConnectTimeout) //nolint:forbidigo // several calls share the attempt
	defer cancel()
	l, err := c.newLink(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.dialing)
	c.current, c.dialing, c.failure, c.failedAt = l, nil, err, clock.RealClock{}.Now()
	if c.closed {
		c.retire()
	}
}

// release ends a call. If it got no answer over a silent link, the next call connects again: the server may have a new address.
func (c *Conn) release(ctx context.Context, l *link) {
	l.calls.Done()
	c.mu.Lock()
	defer c.mu.Unlock()
	if l == c.current && ctx.Err() != nil && time.Since(*l.heardAt.Load()) >= c.MaxSilence {
		c.retire()
	}
}

// retire closes the current link after its last call. A slow call, such as a defragmentation, may be the cause of the silence.
func (c *Conn) retire() {
	if l := c.current; l != nil {
		c.current = nil
		go func() {
			l.calls.Wait()
			_ = l.http.Close()
		}()
	}
}

// Close refuses further calls, and closes the connection once the running ones have ended.
func (c *Conn) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.retire()
}
