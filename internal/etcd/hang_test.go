package etcd_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

func TestEveryKindOfCallSaysThatItHangs(t *testing.T) {
	const url = "http://127.0.0.1:2379" // never connected to
	silent := etcd.Adapter{Connect: func(ctx context.Context, _ string) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}}
	member := dial(t, silent, etcd.Target{Endpoint: url})
	defer member.Close()
	for name, call := range map[string]func(context.Context){
		"read":      func(ctx context.Context) { _ = member.Read(ctx) },
		"change":    func(ctx context.Context) { _ = member.Promote(ctx, 1) },
		"version":   func(ctx context.Context) { _, _ = member.ClusterVersion(ctx) },
		"handshake": func(ctx context.Context) { _, _ = silent.Certificate(ctx, etcd.Target{Endpoint: url}) },
		"metrics": func(ctx context.Context) {
			_, _ = etcd.NewMetrics(silent).ConnectedPeers(ctx, etcd.Target{Endpoint: url})
		},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		for ctx.Err() == nil {
			call(hang.Notify(ctx, 0, cancel))
		}
		if cancel(); !errors.Is(ctx.Err(), context.Canceled) {
			t.Errorf("%s: nobody was notified", name)
		}
	}
}
