package plugin

import (
	"cmp"
	"context"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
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

func (c keyedClient) ReadKeys(_ context.Context, q etcd.KeyQuery, visit func(etcd.KeyValue)) (int64, error) {
	for key, size := range c.keys {
		if strings.HasPrefix(key, q.Prefix) {
			visit(etcd.KeyValue{Key: []byte(key), Value: make([]byte, size)})
		}
	}
	return 0, nil
}

func TestUsageShortensLongKeys(t *testing.T) {
	s := demoState(3)
	keys := map[string]int{strings.Repeat("k", 3000) + "/a": 1}
	out, err := testEnv{state: s, dialer: keyedDialer{stateDialer{State: s}, keys}}.run(t, "usage", "demo")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, " "+strings.Repeat("k", 100)+"...\n")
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

// privateValue is the value of keys. No command may print it.
const privateValue = "private-value"

// busyClient is a member with these keys, whose watch gets these changes.
type busyClient struct {
	keyedClient
	*leaseStore
	present  []etcd.KeyValue
	changes  []etcd.Event // one for each revision
	missed   int64        // revisions that the watch does not get in time
	failure  error        // ends the watch
	revision int64
}

func (c *busyClient) in(s *observe.State) testEnv {
	return testEnv{state: s, dialer: dialFunc(func(to etcd.Target) (etcd.Client, error) {
		member, err := stateDialer{State: s}.Dial(to)
		own := *c
		own.leaseStore = cmp.Or(c.leaseStore, &leaseStore{})
		own.Client, own.revision = member, 7
		return &own, err
	})}
}

func (c *busyClient) ReadKeys(_ context.Context, _ etcd.KeyQuery, visit func(etcd.KeyValue)) (int64, error) {
	for _, kv := range c.present {
		visit(kv)
	}
	return 0, nil
}

func TestUsageShowsHistoryFreeSpaceAndRewrittenKeys(t *testing.T) {
	value := []byte(privateValue)
	member := busyClient{present: []etcd.KeyValue{
		{Key: []byte("/shop/carts/a"), Value: value, Version: 2},
		{Key: []byte("/shop/carts/b"), Value: value, Version: 3},
		{Key: []byte("/shop/items/large"), Value: make([]byte, 30*mib), Version: 1},
		{Key: []byte("/shop/items/\x1b[31m\n\xff\""), Value: value, Version: 40},
		{Key: []byte("/shop/locks/hot"), Value: value, Version: 1_200_000},
	}}
	for name, member := range map[string]*busyClient{"usage": &member, "usage-empty": {}} {
		out, err := member.in(demoState(3)).run(t, "usage", "demo", "--top", "3")
		if err != nil {
			t.Fatal(err)
		}
		golden(t, name, out)
	}
}

func TestUsageShowsNoNegativeSizeIfTheDataGrowsMeanwhile(t *testing.T) {
	s := demoState(1)
	s.Members[0].Probe.Status.DBSize, s.Members[0].Probe.Status.DBSizeInUse = 20, 10
	member := busyClient{present: []etcd.KeyValue{{Key: []byte("a"), Value: make([]byte, 99)}}}
	out, err := member.in(s).run(t, "usage", "demo")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "100 B   100%  current", "0 B     0%  history", "0 B     0%  free")
}
