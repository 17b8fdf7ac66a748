package etcd_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// idle is how long the pool keeps a connection open after its last use.
const idle = time.Minute

// countingDialer is a dialer that records its connections.
type countingDialer struct {
	mu    sync.Mutex
	conns []*conn
	err   error
}

type conn struct {
	etcd.Client
	closed atomic.Bool
	stall  chan struct{} // Close waits for it, unless it is nil
}

func (c *conn) Close() error {
	c.closed.Store(true)
	if c.stall != nil {
		<-c.stall
	}
	return nil
}

// isClosed needs a bubble of synctest.
func (c *conn) isClosed() bool {
	synctest.Wait()
	return c.closed.Load()
}

func (c *conn) Read(context.Context) error {
	if c.closed.Load() {
		return errors.New("closed")
	}
	return nil
}

func (d *countingDialer) Dial(etcd.Target) (etcd.Client, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err != nil {
		return nil, d.err
	}
	d.conns = append(d.conns, &conn{})
	return d.conns[len(d.conns)-1], nil
}

func newPool() (*etcd.Pool, *countingDialer, *clocktesting.FakePassiveClock) {
	dialer, clock := &countingDialer{}, clocktesting.NewFakePassiveClock(time.Unix(0, 0))
	return etcd.NewPool(dialer, clock, idle), dialer, clock
}

func dial(t *testing.T, d etcd.Dialer, target etcd.Target) etcd.Client {
	t.Helper()
	c, err := d.Dial(target)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestPoolSharesAConnectionOnlyBetweenEqualTargets(t *testing.T) {
	roots := func(subject string) *x509.CertPool {
		pool := x509.NewCertPool()
		pool.AddCert(&x509.Certificate{Raw: []byte(subject), RawSubject: []byte(subject)})
		return pool
	}
	material := func(ca, cert string) *tls.Config {
		leaf := tls.Certificate{Certificate: [][]byte{[]byte(cert)}}
		return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots(ca), Certificates: []tls.Certificate{leaf}}
	}
	base := func() etcd.Target {
		return etcd.Target{Endpoint: "https://a:2379", TLS: material("ca", "leaf"), Username: "root", Password: etcd.NewSecret("secret")}
	}
	for name, c := range map[string]struct {
		change func(*etcd.Target)
		shared bool
	}{
		"an equal copy of the target": {func(*etcd.Target) {}, true},
		"another endpoint":            {func(t *etcd.Target) { t.Endpoint = "https://b:2379" }, false},
		"another user":                {func(t *etcd.Target) { t.Username = "reader" }, false},
		"another password":            {func(t *etcd.Target) { t.Password = etcd.NewSecret("changed") }, false},
		"other voters for logins":     {func(t *etcd.Target) { t.LoginAt = []etcd.Target{{Endpoint: "https://b:2379"}} }, false},
		"another Pod":                 {func(t *etcd.Target) { t.Pod.Namespace = "other" }, false},
		"another ping interval":       {func(t *etcd.Target) { t.MinPingInterval = time.Minute }, false},
		"another client certificate":  {func(t *etcd.Target) { t.TLS = material("ca", "renewed") }, false},
		"another CA":                  {func(t *etcd.Target) { t.TLS = material("rotated", "leaf") }, false},
		"another server name":         {func(t *etcd.Target) { t.TLS.ServerName = "c" }, false},
		"no verification":             {func(t *etcd.Target) { t.TLS.InsecureSkipVerify = true }, false},
		"the system's CAs":            {func(t *etcd.Target) { t.TLS.RootCAs = nil }, false},
		"no TLS":                      {func(t *etcd.Target) { t.TLS = nil }, false},
		"a certificate from a callback": {func(t *etcd.Target) {
			t.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return nil, nil }
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			pool, dialer, _ := newPool()
			dial(t, pool, base())
			other := base()
			c.change(&other)
			dial(t, pool, other)
			if shared := len(dialer.conns) == 1; shared != c.shared {
				t.Errorf("shared is %t, want %t", shared, c.shared)
			}
		})
	}
}

func TestPoolClosesConnectionsAfterTheIdleTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target, other := etcd.Target{Endpoint: "http://a:2379"}, etcd.Target{Endpoint: "http://b:2379"}
		pool, dialer, clock := newPool()
		first, second := dial(t, pool, target), dial(t, pool, target)
		_ = first.Close()
		_ = first.Close() // closing it again has no effect
		// The pool closes idle connections only during a Dial, so the test dials the other target before each check.
		clock.SetTime(clock.Now().Add(2 * idle))
		dial(t, pool, other)
		if dialer.conns[0].isClosed() {
			t.Fatal("closed while in use")
		}
		_ = second.Close()
		clock.SetTime(clock.Now().Add(idle - 1))
		_ = dial(t, pool, target).Close()
		clock.SetTime(clock.Now().Add(idle - 1))
		dial(t, pool, other)
		if dialer.conns[0].isClosed() {
			t.Fatal("closed before the idle time was over")
		}
		clock.SetTime(clock.Now().Add(1))
		dial(t, pool, other)
		if dialer.conns[0].isClosed() {
			t.Fatal("the pool goes through all connections at each Dial")
		}
		clock.SetTime(clock.Now().Add(idle / 10))
		dial(t, pool, other)
		if !dialer.conns[0].isClosed() {
			t.Fatal("not closed after the idle time")
		}
		if dial(t, pool, target); len(dialer.conns) != 3 {
			t.Fatalf("%d connections were made, want a third one for the target whose connection was closed", len(dialer.conns))
		}
	})
}

func TestPoolDialsAgainAfterAFailure(t *testing.T) {
	pool, dialer, _ := newPool()
	dialer.err = errors.New("bad endpoint")
	if _, err := pool.Dial(etcd.Target{Endpoint: "a"}); !errors.Is(err, dialer.err) {
		t.Fatalf("got %v, want the dialer's error", err)
	}
	dialer.err = nil
	wantRead(t, dial(t, pool, etcd.Target{Endpoint: "a"}))
}

func TestPoolNeverClosesAConnectionThatIsInUse(t *testing.T) {
	pool, _, clock := newPool()
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 200 {
				c := dial(t, pool, etcd.Target{Endpoint: "http://a:2379"})
				wantRead(t, c)
				_ = c.Close()
				clock.SetTime(clock.Now().Add(idle))
			}
		})
	}
	wg.Wait()
}

func wantRead(t *testing.T, c etcd.Client) {
	t.Helper()
	if err := c.Read(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestPoolKeepsOnlyTheLatestUnusedConnectionsOfAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool, dialer, _ := newPool()
		dial(t, pool, etcd.Target{Endpoint: "http://in-use:2379", Group: "join"})
		for port := range 100 {
			_ = dial(t, pool, etcd.Target{Endpoint: fmt.Sprint("http://a:", port), Group: "join"}).Close()
		}
		for i, c := range dialer.conns {
			if isKept := i == 0 || i > 100-31; c.isClosed() == isKept {
				t.Errorf("connection %d: closed is %t", i, c.closed.Load())
			}
		}
	})
}

// gRPC waits for its last frame when it closes a connection.
func TestAMemberThatDoesNotReadHoldsUpNoOtherCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool, dialer, clock := newPool()
		_ = dial(t, pool, etcd.Target{Endpoint: "http://stalled:2379"}).Close()
		dialer.conns[0].stall = make(chan struct{})
		defer close(dialer.conns[0].stall)
		clock.SetTime(clock.Now().Add(2 * idle))
		dial(t, pool, etcd.Target{Endpoint: "http://other:2379"}) // the bubble fails if this blocks
		if !dialer.conns[0].isClosed() {
			t.Error("the idle connection stays open")
		}
	})
}
