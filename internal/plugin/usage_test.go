package plugin

import (
	"context"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// keyedDialer connects to members that have these keys, with values of the given sizes.
type keyedDialer struct {
	stateDialer
	keys map[string]int
}

func (d keyedDialer) Dial(t etcd.Target) (etcd.Client, error) {
	c, err := d.stateDialer.Dial(t)
	if err != nil {
		return nil, err
	}
	return keyedClient{c, d.keys}, nil
}

type keyedClient struct {
	etcd.Client
	keys map[string]int
}

func (keyedClient) Snapshot(context.Context) (*etcd.Snapshot, error) { return nil, etcd.ErrUnreachable }

func (keyedClient) CountKeys(context.Context, int64) (int64, error) { return 0, etcd.ErrUnreachable }

func (c keyedClient) ReadKeys(_ context.Context, _ int64, visit func(etcd.KeyValue)) error {
	for key, size := range c.keys {
		visit(etcd.KeyValue{Key: []byte(key), Value: make([]byte, size)})
	}
	return nil
}

// The expected rows have the size of keys and values, the number of keys, and the directory. One key has control characters, which must
// not reach the terminal.
func TestUsageNamesTheLargestDirectories(t *testing.T) {
	s := demoState(3)
	keys := map[string]int{
		"/registry/pods/shop/web-1": 2000, "/registry/pods/web-2": 3000, "/registry/leases/a": 1000, "plain": 100, "bin\x00/\x1b[31mred": 50,
	}
	for args, want := range map[string][]string{
		"usage demo":           {"4.9 KiB     2  /registry/pods/", "1018 B     1  /registry/leases/", `bin\x00/`, "6.1 KiB     5  (all keys)"},
		"usage demo --top 3":   {"(no directory)", "(all others)"},
		"usage demo --depth 1": {"/registry/"},
	} {
		out, err := testEnv{state: s, dialer: keyedDialer{stateDialer{State: s}, keys}}.run(t, strings.Fields(args)...)
		if err != nil {
			t.Fatal(err)
		}
		contains(t, out, want...)
		if strings.Contains(out, "\x1b[31m") {
			t.Errorf("a key changes the colour: %q", out)
		}
	}
}
