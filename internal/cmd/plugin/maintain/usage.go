package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func usageCommand(s *cli.Session) *cobra.Command {
	m := &cli.Target{Session: s}
	var by grouping
	cmd := m.Command("usage CLUSTER", "Show which keys take the most space",
		`Show which keys take the most space, grouped by the directories in their names. The command reads all keys from a follower,
page by page, and prints no values. It has three tables:

1. The sizes of the current keys and values, by directory.
2. The parts of the member's database: current data, history and free space. "kubectl etcd compact" turns the history into
free space, and "kubectl etcd defrag" gives that back to the volume.
3. The keys that were written most often since they were created. Each write adds to the history.`,
		`  kubectl etcd usage demo
  kubectl etcd usage demo --depth 3`, func(ctx context.Context, o *remote.Observation) error {
			if err := by.check(); err != nil {
				return err
			}
			from, err := memberToRead(m, o)
			if err != nil {
				return err
			}
			u, err := readUsage(ctx, from.Probe.Client, by)
			if err != nil {
				return fmt.Errorf("read the keys of %s: %w", from.Object.Name, err)
			}
			p := m.Page(false)
			_, err = fmt.Fprint(m.Out, usageText(u.groups, by.limit, p), "\n", databaseText(from, u.bytes, p), "\n", rewrittenText(u.rewritten, p))
			return err
		})
	by.addFlags(cmd)
	return cmd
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

// keyGroup is the keys in one directory.
type keyGroup struct {
	directory   string
	keys, bytes int64
}

// rewrittenKey is a key that was written more than once.
type rewrittenKey struct {
	name          string
	writes, bytes int64
}

// keyUsage describes the current keys. The largest group and the most rewritten key come first.
type keyUsage struct {
	bytes     int64
	groups    []*keyGroup
	rewritten []rewrittenKey
}

func readUsage(ctx context.Context, from etcd.Client, by grouping) (u keyUsage, err error) {
	reader, able := etcd.SaverOf(from)
	if !able {
		return u, errors.New("this connection to etcd does not support reading all keys")
	}
	groups := map[string]*keyGroup{}
	err = reader.ReadKeys(ctx, 0, func(kv etcd.KeyValue) {
		key, size := string(kv.Key), int64(len(kv.Key)+len(kv.Value))
		directory := directoryOf(key, by.depth)
		group := groups[directory]
		if group == nil {
			group = &keyGroup{directory: directory}
			groups[directory] = group
		}
		group.keys++
		group.bytes += size
		u.bytes += size
		if kv.Version > 1 {
			u.rank(rewrittenKey{key, kv.Version, size}, by.limit)
		}
	})
	u.groups = slices.SortedFunc(maps.Values(groups), func(a, b *keyGroup) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.directory, b.directory))
	})
	return u, err
}

// rank keeps a key if it is among the most rewritten ones.
func (u *keyUsage) rank(key rewrittenKey, limit int) {
	at, _ := slices.BinarySearchFunc(u.rewritten, key, func(a, b rewrittenKey) int {
		return cmp.Or(cmp.Compare(b.writes, a.writes), cmp.Compare(a.name, b.name))
	})
	u.rewritten = firstOf(slices.Insert(u.rewritten, at, key), limit)
}

func firstOf[T any](all []T, limit int) []T { return all[:min(len(all), limit)] }

// directoryOf returns the first directories of a key: /registry/pods/ for /registry/pods/shop/web-1 and depth 2. It is empty for a key
// without any.
func directoryOf(key string, depth int) string {
	end := 0
	for i := 1; i < len(key) && depth > 0; i++ { // a slash at the beginning does not count
		if key[i] == '/' {
			end = i + 1
			depth--
		}
	}
	return key[:end]
}

const noDirectory = "(no directory)"

// escapeKey escapes a key as Go does, because keys may have any bytes.
func escapeKey(key string) string {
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

func usageText(groups []*keyGroup, limit int, p ui.Page) string {
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "KEYS", Right: true}, {Head: "KEYS BELOW"}}}
	var rest, all keyGroup
	for i, group := range groups {
		all.keys += group.keys
		all.bytes += group.bytes
		if i >= limit {
			rest.keys += group.keys
			rest.bytes += group.bytes
			continue
		}
		t.Add(ui.Cell{Text: bytesize.Format(group.bytes)}, ui.Cell{Text: ui.Number(group.keys)},
			ui.Cell{Text: cmp.Or(shortKey(escapeKey(group.directory)), noDirectory)})
	}
	if rest.keys > 0 {
		t.Add(ui.Cell{Text: bytesize.Format(rest.bytes)}, ui.Cell{Text: ui.Number(rest.keys)}, ui.Cell{Text: "(all others)"})
	}
	t.Add(ui.Cell{Text: bytesize.Format(all.bytes)}, ui.Cell{Text: ui.Number(all.keys)}, ui.Cell{Text: "(all keys)"})
	return t.Render(p)
}

// databaseText breaks down a member's database size. etcd counts only the pages in use, so it cannot tell history from overhead.
func databaseText(m *observe.Member, current int64, p ui.Page) string {
	inUse := max(m.Probe.Status.DBSizeInUse, current) // the keys were read after the sizes
	file := max(m.Probe.Status.DBSize, inUse)
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "SHARE", Right: true}, {Head: "DATABASE OF " + m.Object.Name}}}
	add := func(bytes int64, what string) {
		t.Add(ui.Cell{Text: bytesize.Format(bytes)}, ui.Cell{Text: ui.Percent(bytes, file)}, ui.Cell{Text: what})
	}
	add(current, "current keys and values")
	add(inUse-current, "history and overhead: a compaction frees the history")
	add(file-inUse, "free: new writes use it, a defragmentation returns it")
	add(file, "(whole file)")
	return t.Render(p)
}

func rewrittenText(keys []rewrittenKey, p ui.Page) string {
	if len(keys) == 0 {
		return "No current key was written more than once.\n"
	}
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "WRITES", Right: true}, {Head: "MOST REWRITTEN KEYS"}}}
	for _, key := range keys {
		t.Add(ui.Cell{Text: bytesize.Format(key.bytes)}, ui.Cell{Text: ui.Number(key.writes)}, ui.Cell{Text: shortKey(escapeKey(key.name))})
	}
	return t.Render(p)
}
