//go:build bench

package bench

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// intFromEnv reads an integer from the environment.
func intFromEnv(t *testing.T, variable string, otherwise int) int {
	t.Helper()
	s := os.Getenv(variable)
	if s == "" {
		return otherwise
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		t.Fatalf("read %s: %v", variable, err)
	}
	return n
}

// writer writes one key after another through any member that accepts writes.
type writer struct {
	end     context.CancelFunc
	ended   chan struct{}
	acks    atomic.Int64
	longest atomic.Int64 // a time.Duration
	err     error
}

// startWriter starts a writer, and waits until writes are acknowledged.
func (p *benchCluster) startWriter() *writer {
	return p.startWriterWith(func(context.Context, *clientv3.Client) {})
}

// startWriterWith is like startWriter, and runs background with the writer's client until the writer is stopped.
func (p *benchCluster) startWriterWith(background func(context.Context, *clientv3.Client)) *writer {
	p.t.Helper()
	ctx, end := context.WithCancel(p.t.Context())
	w, writing := &writer{end: end, ended: make(chan struct{})}, make(chan struct{})
	etcd := p.dial()
	go func() {
		defer close(w.ended)
		defer etcd.Close()
		w.run(ctx, etcd, writing)
	}()
	go background(ctx, etcd)
	select {
	case <-writing:
	case <-w.ended:
		p.t.Fatalf("no write was acknowledged: %v", w.err)
	}
	return w
}

// run measures the time between acknowledgements. If a write is not answered in time, run sends the next one.
func (w *writer) run(ctx context.Context, etcd *clientv3.Client, writing chan struct{}) {
	const patience = 250 * time.Millisecond
	const warmUp = 50 // acknowledged writes before the event
	var last time.Time
	for n, acknowledged := 0, 0; ctx.Err() == nil; n++ {
		once, cancel := context.WithTimeout(ctx, patience)
		_, err := etcd.Put(once, fmt.Sprintf("bench/%d", n%1000), "value")
		cancel()
		if err != nil {
			w.err = err
			continue
		}
		now := time.Now()
		w.acks.Add(1)
		if acknowledged++; acknowledged == warmUp {
			close(writing)
			last = now
		}
		if acknowledged > warmUp {
			w.longest.Store(max(w.longest.Load(), int64(now.Sub(last))))
			last = now
		}
	}
}

// moreAcks returns a check that becomes true once the given number of further writes is acknowledged.
func (w *writer) moreAcks(more int64) func() bool {
	wanted := w.acks.Load() + more
	return func() bool { return w.acks.Load() >= wanted }
}

// stop ends the writer and returns the longest gap.
func (w *writer) stop() (time.Duration, error) {
	w.end()
	<-w.ended
	if w.longest.Load() == 0 {
		return 0, fmt.Errorf("write: %w", w.err)
	}
	return time.Duration(w.longest.Load()), nil
}

// followEndpoints keeps the endpoints of the client up to date, because a restarted member gets a new Pod with a new address.
func (p *benchCluster) followEndpoints(ctx context.Context, etcd *clientv3.Client) {
	for ctx.Err() == nil {
		if endpoints, err := p.endpoints(ctx); err == nil && len(endpoints) > 0 {
			etcd.SetEndpoints(endpoints...)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func (p *benchCluster) endpoints(ctx context.Context) (all []string, err error) {
	if p.service != "" {
		return []string{p.service}, nil
	}
	var pods corev1.PodList
	err = p.List(ctx, &pods, client.InNamespace(p.cluster.Namespace), client.HasLabels{v1alpha2.LabelMember})
	for i := range pods.Items {
		if ip := pods.Items[i].Status.PodIP; ip != "" {
			all = append(all, net.JoinHostPort(ip, "2379"))
		}
	}
	return all, err
}

func (p *benchCluster) dial() *clientv3.Client {
	p.t.Helper()
	endpoints, err := p.endpoints(p.t.Context())
	p.must(err)
	etcd, err := traffic.Dial(endpoints...)
	p.must(err)
	return etcd
}

// writeData writes the given megabytes, and then 200 small keys, so that the write-ahead log of every member has recent entries.
func (p *benchCluster) writeData(megabytes int) {
	p.t.Helper()
	etcd := p.dial()
	defer etcd.Close()
	value := strings.Repeat("x", 1<<20)
	for n := range megabytes {
		_, err := etcd.Put(p.t.Context(), fmt.Sprintf("fill/%d", n), value)
		p.must(err)
	}
	for n := range 200 {
		_, err := etcd.Put(p.t.Context(), fmt.Sprintf("bench/%d", n), "value")
		p.must(err)
	}
}
