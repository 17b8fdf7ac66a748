package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// usageOptions holds the flags of "usage".
type usageOptions struct {
	cli.Target
	grouping
	prefix, output string
}

func usageCommand(s *cli.Session) *cobra.Command {
	m := &usageOptions{Session: s}
	cmd := m.Command("usage CLUSTER", "Show what takes the space in the database",
		`Show what takes the space in the database, and how to get more. The command reads all keys from a follower, page by page,
and prints no values. It has four tables:

1. The sizes of the current keys and values, by directory. In a name without slashes, colons separate the directories.
2. The largest keys.
3. The keys that were written most often since they were created. Each write adds to the history.
4. The parts of the member's database: current keys, leases, history and free space. It is left out with --prefix.`,
		`  kubectl etcd usage demo
  kubectl etcd usage demo --prefix /registry/pods/ --depth 3
  kubectl etcd usage demo -o json`, m.run)
	m.addFlags(cmd)
	cmd.Flags().StringVar(&m.prefix, "prefix", "", "Read only the keys that begin with this text")
	cli.OutputFlag(cmd, &m.output, "table", "json", "yaml")
	return cmd
}

func (m *usageOptions) run(ctx context.Context, o *remote.Observation) error {
	if err := m.check(); err != nil {
		return err
	}
	from, err := memberToRead(&m.Target, o)
	if err != nil {
		return err
	}
	u := &Usage{
		APIVersion: cli.Schema, Kind: "Usage", Name: o.Cluster.Name, Member: from.Object.Name,
		Prefix: escapeKey(m.prefix), Directories: []KeyGroup{}, Largest: []KeySize{}, MostRewritten: []KeySize{},
	}
	keys, err := m.readKeys(ctx, from, u)
	if err != nil {
		return fmt.Errorf("read the keys of %s: %w", from.Object.Name, err)
	}
	if m.prefix == "" {
		u.Database = newDatabaseUsage(keys.database(ctx, m.Session, o))
	}
	return m.Print(cli.Result{Text: u.Text, Object: u}, m.output)
}

// grouping says how keys are grouped, and how many rows a table has.
type grouping struct{ depth, limit int }

func (g *grouping) addFlags(cmd *cobra.Command) {
	cmd.Flags().IntVar(&g.depth, "depth", 2, "Group keys by this many directories of their names: 2 gives groups such as /registry/pods/")
	cmd.Flags().IntVar(&g.limit, "top", 20, "How many rows to show in a table")
}

func (g *grouping) check() error {
	switch {
	case g.depth < 1:
		return errors.New("--depth must be at least 1")
	case g.limit < 1:
		return errors.New("--top must be at least 1")
	}
	return nil
}

// memberToRead returns the member in --pod, or else a follower if one is healthy: load on the leader would slow all writes.
func memberToRead(m *cli.Target, o *remote.Observation) (*observe.Member, error) {
	members := m.SelectedVoters(o)
	switch {
	case len(members) > 0:
		return members[0], nil
	case m.Pod != "":
		return nil, fmt.Errorf("%s is not a healthy voter: see kubectl etcd status %s", m.Pod, o.Cluster.Name)
	}
	return nil, fmt.Errorf("no member responds: see kubectl etcd status %s", o.Cluster.Name)
}

func (m *usageOptions) readKeys(ctx context.Context, from *observe.Member, u *Usage) (*keyScan, error) {
	groups := map[string]KeyGroup{}
	keys, err := scanKeys(ctx, m.Session, from, m.prefix, func(kv etcd.KeyValue) {
		key := KeySize{Name: escapeKey(string(kv.Key)), Bytes: int64(len(kv.Key) + len(kv.Value)), Writes: kv.Version}
		directory := directoryOf(key.Name, m.depth)
		group := groups[directory]
		groups[directory] = KeyGroup{directory, group.Keys + 1, group.Bytes + key.Bytes}
		u.Largest = m.rank(u.Largest, key, func(k KeySize) int64 { return k.Bytes })
		if key.Writes > 1 {
			u.MostRewritten = m.rank(u.MostRewritten, key, func(k KeySize) int64 { return k.Writes })
		}
	})
	sorted := slices.SortedFunc(maps.Values(groups), func(a, b KeyGroup) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name))
	})
	u.Directories = append(u.Directories, firstOf(sorted, m.limit)...)
	u.Total = keys.total
	return keys, err
}

// rank adds a key to top if it is among those with the highest figure.
func (m *usageOptions) rank(top []KeySize, key KeySize, figure func(KeySize) int64) []KeySize {
	if len(top) == m.limit && figure(key) < figure(top[m.limit-1]) {
		return top
	}
	at, _ := slices.BinarySearchFunc(top, key, func(a, b KeySize) int {
		return cmp.Or(cmp.Compare(figure(b), figure(a)), cmp.Compare(a.Name, b.Name))
	})
	return firstOf(slices.Insert(top, at, key), m.limit)
}

func firstOf[T any](all []T, limit int) []T { return all[:min(len(all), limit)] }

// directoryOf returns the first directories of a key: /registry/pods/ for /registry/pods/shop/web-1 and depth 2. It is empty for a key
// without any. In a key without slashes, such as cart:web:1, colons separate the directories.
func directoryOf(key string, depth int) string {
	separator := byte(':')
	if strings.Contains(key, "/") {
		separator = '/'
	}
	end := 0
	for i := 1; i < len(key) && depth > 0; i++ { // a separator at the beginning does not count
		if key[i] == separator {
			end = i + 1
			depth--
		}
	}
	return key[:end]
}

const noDirectory = "(no directory)"

// escapeKey escapes a key as Go does, because keys may have any bytes.
func escapeKey(key string) string {
	if !strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return key
	}
	quoted := strconv.Quote(key)
	return quoted[1 : len(quoted)-1]
}

// shortKey truncates an escaped key for a table.
func shortKey(key string) string {
	const longest = 100
	if letters := []rune(key); len(letters) > longest {
		return string(letters[:longest]) + "..."
	}
	return key
}
