package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

func (c *busyClient) Revision(context.Context) (int64, error)          { return c.revision, nil }
func (c *busyClient) Leases(context.Context) ([]int64, error)          { return nil, etcd.ErrUnreachable }
func (c *busyClient) GrantedTTL(context.Context, int64) (int64, error) { return 0, etcd.ErrUnreachable }
func (c *busyClient) AuthVersion(context.Context) (etcd.AuthVersion, error) {
	return etcd.AuthVersion{}, etcd.ErrUnreachable
}

func (c *busyClient) Watch(ctx context.Context, from int64, _ int, visit func([]etcd.Event) error) error {
	if from != c.revision+1 {
		return fmt.Errorf("the watch begins at %d, but the revision is %d", from, c.revision)
	}
	c.revision += int64(len(c.changes)) + c.missed
	for _, e := range c.changes {
		if err := visit([]etcd.Event{e}); err != nil {
			return err
		}
	}
	if c.failure != nil {
		return c.failure
	}
	<-ctx.Done()
	return ctx.Err()
}

func TestTopShowsWritesByDirectoryAndKey(t *testing.T) {
	put := func(key string) etcd.Event { return etcd.Event{Key: []byte(key), Value: []byte(privateValue)} }
	changes := append(slices.Repeat([]etcd.Event{put("/shop/locks/hot")}, 1200),
		put("/shop/carts/a"), etcd.Event{Key: []byte("/shop/carts/a"), Deleted: true}, put("plain"), put("\x1b[31m/\xff\n"))
	for name, c := range map[string]struct {
		member busyClient
		args   string
	}{
		"top-keys":        {busyClient{changes: changes}, ""},
		"top-keys-json":   {busyClient{changes: changes}, "-o json --top 2 --depth 1"},
		"top-keys-none":   {busyClient{}, ""},
		"top-keys-behind": {busyClient{changes: changes, missed: 5000}, "--top 1"},
	} {
		env := c.member.in(demoState(3))
		env.operator = func(client.Client) {} // lets the time pass
		out, err := env.run(t, strings.Fields("top demo --keys "+c.args)...)
		if err != nil || strings.Contains(out, privateValue) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
		golden(t, name, out)
	}
}

// The clock stands still, so only the limit can end the command.
func TestTopStopsWatchingAtItsLimitOfBytes(t *testing.T) {
	large := etcd.Event{Key: []byte("large"), Value: make([]byte, mib)}
	for want, member := range map[string]*busyClient{
		"  64        0  64 MiB  large": {changes: slices.Repeat([]etcd.Event{large}, 100)},
		"reported no write":            {failure: etcd.ErrTooLarge},
	} {
		out, err := member.in(demoState(3)).run(t, "top", "demo", "--keys")
		if err != nil {
			t.Error(err)
		}
		contains(t, out, want, "the watch stopped early")
	}
}

func TestTopFailsIfItsWatchFails(t *testing.T) {
	member := busyClient{failure: etcd.ErrNoLeader}
	if out, err := member.in(demoState(3)).run(t, "top", "demo", "--keys"); !errors.Is(err, etcd.ErrNoLeader) {
		t.Errorf("got %v\n%s", err, out)
	}
}

func TestTopRefusesFlagsThatDoNotFit(t *testing.T) {
	for args, want := range map[string]string{
		"--keys --clients": "either --keys or --clients", "--depth 3": "need --keys", "--clients --duration 5s": "need --keys",
		"--keys --since 1h": "needs --clients", "--top 3": "needs --keys or --clients", "--keys --duration 0": "at least 1s",
		"--clients --since -1m": "at least 1s", "--keys --depth 0": "at least 1", "--clients --top 0": "at least 1",
	} {
		_, err := testEnv{state: demoState(3)}.run(t, strings.Fields("top demo "+args)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", args, err, want)
		}
	}
}
