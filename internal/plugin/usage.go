package plugin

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

	"github.com/cozystack/etcd-operator/internal/etcd"
)

func usageCommand(s *cli) *cobra.Command {
	m, depth, most := &maintenance{cli: s}, 0, 0
	cmd := m.command("usage CLUSTER", "Show which keys take the most space",
		`Show which keys take the most space, grouped by the directories in their names. The command reads all keys from a follower,
page by page. The sizes are those of the present values. The database also has their history, until "kubectl etcd compact"
drops it.`,
		`  kubectl etcd usage demo
  kubectl etcd usage demo --depth 3`, func(ctx context.Context, o *observation) error {
			if depth < 1 || most < 1 {
				return errors.New("--depth and --top must be at least 1")
			}
			members := m.answering(o)
			if len(members) == 0 {
				return fmt.Errorf("no member answers: see kubectl etcd status %s", o.cluster.Name)
			}
			groups, err := readUsage(ctx, members[0].Answer.Client, depth)
			if err != nil {
				return fmt.Errorf("read the keys of %s: %w", members[0].Object.Name, err)
			}
			_, err = fmt.Fprint(m.Out, usageText(groups, most, m.page(false)))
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

func usageText(groups []*keyGroup, most int, p page) string {
	t := table{columns: []column{{head: "SIZE", right: true}, {head: "KEYS", right: true}, {head: "KEYS BELOW"}}}
	var rest, all keyGroup
	for i, group := range groups {
		all.keys, all.bytes = all.keys+group.keys, all.bytes+group.bytes
		if i >= most {
			rest.keys, rest.bytes = rest.keys+group.keys, rest.bytes+group.bytes
			continue
		}
		name := strings.Trim(strconv.Quote(group.directory), `"`) // keys may have any bytes
		t.add(cell{text: binarySize(group.bytes)}, cell{text: groupThousands(group.keys)}, cell{text: cmp.Or(name, "(no directory)")})
	}
	if rest.keys > 0 {
		t.add(cell{text: binarySize(rest.bytes)}, cell{text: groupThousands(rest.keys)}, cell{text: "(all others)"})
	}
	t.add(cell{text: binarySize(all.bytes)}, cell{text: groupThousands(all.keys)}, cell{text: "(all keys)"})
	return t.render(p)
}
