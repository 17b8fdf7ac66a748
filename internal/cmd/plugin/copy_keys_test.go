package plugin

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func keyStore(refused error, keys ...string) *editableKeys {
	k := &editableKeys{keys: map[string]etcd.KeyValue{}, beforeEdit: func() error { return refused }}
	for _, key := range keys {
		k.put(key, "", 0)
	}
	return k
}

// copyKeys runs the command for a destination with so many free bytes.
func copyKeys(t *testing.T, from, to *editableKeys, flags string, free int64) (string, error) {
	t.Helper()
	old, s := namedState("demo-old", []string{"demo-old-b6k2n"}), demoState(1)
	old.Members[0].Probe.Status.DBSizeInUse = 10 * mib
	s.Members[0].Probe.Status.DBSizeQuota = s.Members[0].Probe.Status.DBSizeInUse + free
	from.Client, to.Client = stateClient{state: old, member: old.Members[0]}, stateClient{state: s, member: s.Members[0]}
	stores := map[string]etcd.Client{observe.ClientURL(old.Members[0].Object): from, observe.ClientURL(s.Members[0].Object): to}
	env := testEnv{state: s, objects: objectsOf(old)}
	env.dialer = dialFunc(func(at etcd.Target) (etcd.Client, error) { return stores[at.Endpoint], nil })
	return env.run(t, strings.Fields("copy-keys demo-old demo "+flags)...)
}

func TestKeysThatExceedTheQuotaAreNotCopied(t *testing.T) {
	for flags, copied := range map[string]int{"--prefix=": 0, "--prefix= --dry-run": 0, "--prefix=/a": 1} {
		from, to := keyStore(nil, "/a"), keyStore(nil)
		from.put("/large", strings.Repeat("x", mib), 0)
		_, err := copyKeys(t, from, to, flags, mib)
		isRefused := err != nil && strings.Contains(err.Error(), "only 1 MiB of the quota are free")
		if len(to.keys) != copied || isRefused != (copied == 0) {
			t.Errorf("%s: copied %d keys, %v", flags, len(to.keys), err)
		}
	}
}

// TestOnlyMissingKeysAreCopied copies into a cluster that already has /app/a. The key /app/c has a lease, so it is never copied.
func TestOnlyMissingKeysAreCopied(t *testing.T) {
	from := keyStore(nil, "/app/a", "/app/b", "/other")
	from.put("/app/c", "", 7)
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
			to := keyStore(c.refused, "/app/a")
			out, err := copyKeys(t, from, to, c.flags, 1<<30)
			if !errors.Is(err, c.refused) {
				t.Errorf("got %v", err)
			}
			maps.DeleteFunc(to.keys, func(_ string, kv etcd.KeyValue) bool { return kv.ModRevision == 1 })
			if got := strings.Join(slices.Sorted(maps.Keys(to.keys)), " "); got != c.written {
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
