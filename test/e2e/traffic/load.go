package traffic

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	// Writers is the number of concurrent writers.
	Writers = 2
	// writePause is the time between two writes of a writer. It keeps the load steady and leaves the processors to the system under
	// test.
	writePause = 60 * time.Millisecond
	// writeTimeout is the timeout of one write.
	writeTimeout = time.Second
	// failoverTimeout is the timeout of one write of clients that soon turn to another member.
	failoverTimeout = 200 * time.Millisecond
	// LastingClients is the number of writers of StartLasting. They pause for lastingPause, and give a write lastingTimeout.
	LastingClients = 12
	lastingPause   = 100 * time.Millisecond
	lastingTimeout = 5 * time.Second
	// endpointRefresh is the interval at which the endpoints are looked up again.
	endpointRefresh = 500 * time.Millisecond
)

// Endpoints returns the client addresses of all current members.
type Endpoints func(context.Context) ([]string, error)

// Dialer creates a client for the given endpoints.
type Dialer func(endpoints ...string) (*clientv3.Client, error)

// Load writes keys until it is stopped.
type Load struct {
	Journal *Journal
	prefix  string // common prefix of all keys in the journal
	keys    string // prefix of the keys that this load writes
	find    Endpoints
	dial    Dialer
	timeout time.Duration // of one write
	writers int           // 0 means Writers
	pause   time.Duration // 0 means writePause
	// failsOver makes each writer use one member at a time.
	failsOver bool
	cancel    context.CancelFunc
	running   sync.WaitGroup
	mu        sync.Mutex
	errs      []error // errors of the test itself, not of etcd
	clients   []Client
	slowest   time.Duration
}

// Client is how one writer has done so far.
type Client struct {
	Acks        int
	Failures    int
	Member      uint64    // ID of the member that acknowledged its last write
	LastFailure time.Time // when its last failed write ended
}

// Dial creates a client for members without TLS.
func Dial(endpoints ...string) (*clientv3.Client, error) { return Over(nil)(endpoints...) }

// Over returns a Dialer that uses TLS, or plaintext if config is nil.
func Over(config *tls.Config) Dialer {
	return func(endpoints ...string) (*clientv3.Client, error) { return dial(config, endpoints) }
}

func dial(config *tls.Config, endpoints []string) (*clientv3.Client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: config, DialTimeout: 2 * time.Second, Logger: zap.NewNop()})
	if err != nil {
		return nil, fmt.Errorf("create etcd client: %w", err)
	}
	return c, nil
}

// Starter is Start, StartFailingOver, StartLasting or StartLight.
type Starter func(context.Context, *Journal, string, Endpoints, Dialer) *Load

// Start starts to write keys below prefix. Nothing else may write there.
func Start(ctx context.Context, j *Journal, prefix string, find Endpoints, dial Dialer) *Load {
	return start(ctx, &Load{Journal: j, prefix: prefix, keys: prefix, find: find, dial: dial, timeout: writeTimeout})
}

// StartFailingOver is Start with writers that stay with one member, and turn to the next one after failoverTimeout.
func StartFailingOver(ctx context.Context, j *Journal, prefix string, find Endpoints, dial Dialer) *Load {
	return start(ctx, &Load{Journal: j, prefix: prefix, keys: prefix, find: find, dial: dial, timeout: failoverTimeout, failsOver: true})
}

// StartLasting is Start with the clients of an application. If find returns the address of a Service, each keeps one connection, to one
// member, until that member closes it.
func StartLasting(ctx context.Context, j *Journal, prefix string, find Endpoints, dial Dialer) *Load {
	return start(ctx, &Load{
		Journal: j, prefix: prefix, keys: prefix, find: find, dial: dial, timeout: lastingTimeout, writers: LastingClients, pause: lastingPause,
	})
}

// StartLight is Start with a quarter of the writes, for tests with many members.
func StartLight(ctx context.Context, j *Journal, prefix string, find Endpoints, dial Dialer) *Load {
	return start(ctx, &Load{Journal: j, prefix: prefix, keys: prefix, find: find, dial: dial, timeout: lastingTimeout, pause: 4 * writePause})
}

// Moved starts new writers that connect with another Dialer, for example with TLS, and record in the journal of l. The writers of l may
// still be running.
func (l *Load) Moved(ctx context.Context, dial Dialer) *Load {
	return start(ctx, &Load{
		Journal: l.Journal, prefix: l.prefix, keys: l.keys + "moved/", find: l.find, dial: dial, timeout: l.timeout, failsOver: l.failsOver,
		writers: l.writers, pause: l.pause,
	})
}

func start(ctx context.Context, l *Load) *Load {
	ctx, l.cancel = context.WithCancel(ctx)
	l.clients = make([]Client, cmp.Or(l.writers, Writers))
	for n := range l.clients {
		l.running.Go(func() {
			if err := l.runWriter(ctx, n); err != nil {
				l.mu.Lock()
				defer l.mu.Unlock()
				l.errs = append(l.errs, err)
			}
		})
	}
	return l
}

// Stop ends the traffic and returns errors of the test itself.
func (l *Load) Stop() error {
	l.cancel()
	l.running.Wait()
	return errors.Join(l.errs...)
}

// Clients returns how each writer has done so far.
func (l *Load) Clients() []Client {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.clients)
}

// TakeSlowest returns how long the slowest write since the last call took, whether or not it failed.
func (l *Load) TakeSlowest() (slowest time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	slowest, l.slowest = l.slowest, 0
	return slowest
}

func (l *Load) runWriter(ctx context.Context, writer int) error {
	var (
		client    *clientv3.Client
		endpoints []string
		looked    time.Time
		failures  int
		err       error
	)
	defer func() {
		if client != nil {
			client.Close()
		}
	}()
	for n := 0; ctx.Err() == nil; {
		if time.Since(looked) > endpointRefresh {
			// There may be no members for a while.
			if found, err := l.find(ctx); err == nil && len(found) > 0 {
				endpoints = found
			}
			looked = time.Now()
		}
		if client, err = l.connect(client, l.selectEndpoints(endpoints, failures)); err != nil {
			return err
		}
		if client != nil {
			stored, err := l.put(ctx, client, writer, fmt.Sprintf("%s%d/%06d", l.keys, writer, n))
			if err != nil {
				return err
			}
			if !stored {
				failures++
			}
			n++
		}
		select {
		case <-ctx.Done():
		case <-time.After(cmp.Or(l.pause, writePause)):
		}
	}
	return nil
}

// selectEndpoints returns all endpoints, over which the client spreads its writes. A writer that fails over uses only one of them, and
// the next one after a failure.
func (l *Load) selectEndpoints(endpoints []string, failures int) []string {
	if !l.failsOver || len(endpoints) == 0 {
		return endpoints
	}
	return []string{slices.Sorted(slices.Values(endpoints))[failures%len(endpoints)]}
}

// connect creates the client, or lets it use other endpoints.
func (l *Load) connect(client *clientv3.Client, endpoints []string) (*clientv3.Client, error) {
	switch {
	case len(endpoints) == 0:
		return client, nil
	case client == nil:
		return l.dial(endpoints...)
	case !slices.Equal(client.Endpoints(), endpoints):
		client.SetEndpoints(endpoints...)
	}
	return client, nil
}

// put writes a new key, and returns whether etcd acknowledged it. It never retries, because a failed request may still have been written.
func (l *Load) put(ctx context.Context, client *clientv3.Client, writer int, key string) (acknowledged bool, err error) {
	value := key + "@" + strconv.FormatInt(time.Now().UnixNano(), 36)
	if err := l.Journal.Sending(key, value); err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, l.timeout)
	defer cancel()
	began := time.Now()
	answer, err := client.Put(ctx, key, value)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.slowest = max(l.slowest, time.Since(began))
	own := &l.clients[writer]
	if err != nil {
		own.Failures, own.LastFailure = own.Failures+1, time.Now()
		return false, nil // the write may or may not be stored
	}
	own.Acks, own.Member = own.Acks+1, answer.Header.MemberId
	return true, l.Journal.Acknowledged(key, time.Now())
}
