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

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/remote"
)

func usageCommand(s *cli.Session) *cobra.Command {
	m, depth, most := &cli.Target{Session: s}, 0, 0
	cmd := m.Command("usage CLUSTER", "Show which keys take the most space",
		`Show which keys take the most space, grouped by the directories in their names. The command reads all keys from a follower,
page by page. The sizes are those of the present values. The database also has their history, until "kubectl etcd compact"
drops it.`,
		`  kubectl etcd usage demo
  kubectl etcd usage demo --depth 3`, func(ctx context.Context, o *remote.Observation) error {
			if depth < 1 || most < 1 {
				return errors.New("--depth and --top must be at least 1")
			}
			members := m.Answering(o)
			if len(members) == 0 {
				return fmt.Errorf("no member answers: see kubectl etcd status %s", o.Cluster.Name)
			}
			groups, err := readUsage(ctx, members[0].Answer.Client, depth)
			if err != nil {
				return fmt.Errorf("read the keys of %s: %w", members[0].Object.Name, err)
			}
			_, err = fmt.Fprint(m.Out, usageText(groups, most, m.Page(false)))
			return err
		})
	cmd.Flags().IntVar(&depth, "depth", 2, "Group keys by this many directories of their names: 2 gives groups such as /registry/pods/")
	cmd.Flags().IntVar(&most, "top", 20, "How many groups to show")
	return cmd
}

// keyGroup is the keys in one directory.
type keyGroup struct {
	directory   string
	keys, bytes int64
}

func readUsage(ctx context.Context, from etcd.Client, depth int) ([]*keyGroup, error) {
	reader, able := etcd.SaverOf(from)
	if !able {
		return nil, errors.New("this connection to etcd does not support reading all keys")
	}
	groups := map[string]*keyGroup{}
	err := reader.ReadKeys(ctx, 0, func(kv etcd.KeyValue) {
		directory := directoryOf(string(kv.Key), depth)
		group := groups[directory]
		if group == nil {
			group = &keyGroup{directory: directory}
			groups[directory] = group
		}
		group.keys++
		group.bytes += int64(len(kv.Key) + len(kv.Value))
	})
	return slices.SortedFunc(maps.Values(groups), func(a, b *keyGroup) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.directory, b.directory))
	}), err
}

// directoryOf returns the first directories of a key: /registry/pods/ for /registry/pods/shop/web-1 and depth 2. It is empty for a key
// without any.
func directoryOf(key string, depth int) string {
	end := 0
	for i := 1; i < len(key) && depth > 0; i++ { // a slash at the beginning does not count
		if key[i] == '/' {
			end, depth = i+1, depth-1
		}
	}
	return key[:end]
}

func usageText(groups []*keyGroup, most int, p ui.Page) string {
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "KEYS", Right: true}, {Head: "KEYS BELOW"}}}
	var rest, all keyGroup
	for i, group := range groups {
		all.keys, all.bytes = all.keys+group.keys, all.bytes+group.bytes
		if i >= most {
			rest.keys, rest.bytes = rest.keys+group.keys, rest.bytes+group.bytes
			continue
		}
		name := strings.Trim(strconv.Quote(group.directory), `"`) // keys may have any bytes
		t.Add(ui.Cell{Text: bytesize.Format(group.bytes)}, ui.Cell{Text: ui.Number(group.keys)}, ui.Cell{Text: cmp.Or(name, "(no directory)")})
	}
	if rest.keys > 0 {
		t.Add(ui.Cell{Text: bytesize.Format(rest.bytes)}, ui.Cell{Text: ui.Number(rest.keys)}, ui.Cell{Text: "(all others)"})
	}
	t.Add(ui.Cell{Text: bytesize.Format(all.bytes)}, ui.Cell{Text: ui.Number(all.keys)}, ui.Cell{Text: "(all keys)"})
	return t.Render(p)
}
