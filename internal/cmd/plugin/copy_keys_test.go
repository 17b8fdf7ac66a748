package plugin

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// keyStore is a fake cluster with these keys. It records the names of the keys that are written to it, or fails each write with refused.
type keyStore struct {
	etcd.Client
	keys    []etcd.KeyValue
	refused error
	written []string
}

func (s *keyStore) ReadPrefix(_ context.Context, prefix string, visit func(etcd.KeyValue)) error {
	for _, kv := range s.keys {
		if strings.HasPrefix(string(kv.Key), prefix) {
			visit(kv)
		}
	}
	return nil
}

func (s *keyStore) WriteKey(_ context.Context, kv etcd.KeyValue, overwrite bool) (bool, error) {
	for _, old := range s.keys {
		if bytes.Equal(old.Key, kv.Key) && !overwrite {
			return false, nil
		}
	}
	if s.refused == nil {
		s.written = append(s.written, string(kv.Key))
	}
	return s.refused == nil, s.refused
}

// TestOnlyMissingKeysAreCopied copies into a cluster that already has /app/a. The key /app/c has a lease, so it is never copied.
func TestOnlyMissingKeysAreCopied(t *testing.T) {
	from := &keyStore{keys: []etcd.KeyValue{
		{Key: []byte("/app/a")}, {Key: []byte("/app/b")}, {Key: []byte("/app/c"), Lease: 7}, {Key: []byte("/other")},
	}}
	for name, c := range map[string]struct {
		flags         string
		refused       error
		written, says string
	}{
		"with a prefix": {"--prefix /app/", nil, "/app/b",
			"demo-old to demo: 1 copied; 1 already exists and is unchanged; 1 with a lease is skipped"},
		"in a dry run":        {"--prefix /app/ --overwrite --dry-run", nil, "", "1 new, 1 overwritten, 1 skipped"},
		"in a server dry run": {"--prefix /app/ --dry-run=server", nil, "", "1 new"},
		"with --overwrite":    {"--prefix /app/ --overwrite", nil, "/app/a /app/b", "2 copied; 1 with a lease is skipped"},
		"without a prefix":    {"--prefix=", nil, "/app/b /other", "2 copied; 1 already exists"},
		"a write is refused":  {"--prefix=", etcd.ErrPermission, "", "0 copied"},
	} {
		t.Run(name, func(t *testing.T) {
			to := &keyStore{keys: from.keys[:1], refused: c.refused}
			old, s := namedState("demo-old", []string{"demo-old-b6k2n"}), demoState(1)
			from.Client, to.Client = stateClient{state: old, member: old.Members[0]}, stateClient{state: s, member: s.Members[0]}
			stores := map[string]etcd.Client{observe.ClientURL(old.Members[0].Object): from, observe.ClientURL(s.Members[0].Object): to}
			env := testEnv{state: s, objects: objectsOf(old)}
			env.dialer = dialFunc(func(at etcd.Target) (etcd.Client, error) { return stores[at.Endpoint], nil })
			out, err := env.run(t, strings.Fields("copy-keys demo-old demo "+c.flags)...)
			if !errors.Is(err, c.refused) {
				t.Errorf("got %v", err)
			}
			if got := strings.Join(to.written, " "); got != c.written {
				t.Errorf("copied %s", got)
			}
			contains(t, out, c.says)
		})
	}
}

// With --overwrite, such a copy would put old values over the writes that clients make meanwhile.
func TestKeysAreNotCopiedIntoTheirOwnCluster(t *testing.T) {
	for _, clusters := range []string{"demo demo", "demo etcd/demo", "etcdcluster/demo etcd/demo"} {
		contains(t, testEnv{state: demoState(1)}.transcript(t, "copy-keys --prefix= --overwrite "+clusters), "must be different clusters")
	}
}
