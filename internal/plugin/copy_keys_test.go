package plugin

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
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
		copy          keyCopy
		refused       error
		written, says string
	}{
		"with a prefix": {keyCopy{prefix: "/app/"}, nil, "/app/b",
			"1 copied; 1 exists already and stays as it is; 1 with a lease is left out"},
		"with --overwrite":   {keyCopy{prefix: "/app/", overwrite: true}, nil, "/app/a /app/b", "2 copied; 1 with a lease is left out"},
		"without a prefix":   {keyCopy{}, nil, "/app/b /other", "2 copied; 1 exists already"},
		"a write is refused": {keyCopy{}, etcd.ErrPermission, "", "0 copied"},
	} {
		t.Run(name, func(t *testing.T) {
			to := &keyStore{keys: from.keys[:1], refused: c.refused}
			if err := c.copy.run(t.Context(), from, to); !errors.Is(err, c.refused) {
				t.Errorf("got %v", err)
			}
			if got := strings.Join(to.written, " "); got != c.written {
				t.Errorf("copied %s", got)
			}
			contains(t, c.copy.summary("demo-old", "demo"), "Keys from demo-old to demo: "+c.says)
		})
	}
}
