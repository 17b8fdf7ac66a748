package maintain

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// keysPerUpdate is how often the progress is shown.
const keysPerUpdate = 100

// keyCopy holds the flags and counters of "copy-keys".
type keyCopy struct {
	*cli.Target
	prefix    string
	overwrite bool

	copied, existing, leased int64
}

func copyKeysCommand(s *cli.Session) *cobra.Command {
	k := &keyCopy{Target: &cli.Target{Session: s}}
	cmd := &cobra.Command{
		Use:   "copy-keys FROM TO --prefix PREFIX",
		Short: "Copy keys from one cluster to another, for example deleted ones from a restored snapshot",
		Long: `Copy the keys that begin with a prefix from one cluster to another one in the same namespace.

Keys that already exist in TO are skipped, unless you add --overwrite. Keys with a lease are not copied: they
would never expire.`,
		Example: `  kubectl etcd copy-keys demo-old demo --prefix /app/
  kubectl etcd copy-keys demo-old demo --prefix /app/settings --overwrite`,
		Annotations:       cli.RequiresPermissions(cli.ReadPermissions),
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			if isSameCluster(args[0], args[1]) {
				return errors.New("FROM and TO must be different clusters")
			}
			from, err := k.connectTo(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			to, err := k.connectTo(cmd.Context(), args[1])
			if err != nil {
				return err
			}
			if s.DryRun {
				return k.preview(cmd.Context(), from, to)
			}
			err = k.run(cmd.Context(), from, to)
			return errors.Join(err, k.Fprintf(k.Out, "%s\n", k.summary(args[0], args[1])))
		},
	}
	cmd.Flags().StringVar(&k.prefix, "prefix", "", `Key prefix; "" copies all keys`)
	cmd.Flags().BoolVar(&k.overwrite, "overwrite", false, "Replace the values of keys that exist")
	_ = cmd.MarkFlagRequired("prefix") // fails only for a flag that does not exist
	s.DryRunFlag(cmd)
	s.TimeoutFlag(cmd)
	return cmd
}

// isSameCluster reports whether two arguments name one cluster, as demo and etcd/demo do.
func isSameCluster(one, other string) bool {
	a, errA := cli.ClusterName(one)
	b, errB := cli.ClusterName(other)
	return errA == nil && errB == nil && a == b
}

func (k *keyCopy) connectTo(ctx context.Context, cluster string) (etcd.KeyCopier, error) {
	o, err := k.Find(ctx, []string{cluster})
	if err != nil {
		return nil, err
	}
	voter, err := o.AnyVoter()
	if err != nil {
		return nil, err
	}
	copier, able := etcd.KeyCopierOf(voter)
	if !able {
		return nil, errors.New("this connection to etcd does not support copying keys")
	}
	return copier, nil
}

func (k *keyCopy) run(ctx context.Context, from, to etcd.KeyCopier) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	progress := ui.NewProgress(k.ErrOut)
	defer progress.End()
	var failed error
	err := from.ReadPrefix(ctx, k.prefix, func(kv etcd.KeyValue) {
		if failed != nil {
			return
		}
		if kv.Lease != 0 {
			k.leased++
			return
		}
		written, err := to.WriteKey(ctx, kv, k.overwrite)
		switch {
		case err != nil:
			failed = fmt.Errorf("write the key %q: %w", kv.Key, err)
			stop()
		case written:
			k.copied++
		default:
			k.existing++
		}
		if done := k.copied + k.existing; done%keysPerUpdate == 0 {
			progress.Update("", "Copying keys: "+ui.Number(done))
		}
	})
	if failed != nil {
		return failed
	}
	return err
}

// preview counts the keys that run would write.
func (k *keyCopy) preview(ctx context.Context, from, to etcd.KeyCopier) error {
	exists := map[string]bool{}
	if err := to.ReadPrefix(ctx, k.prefix, func(kv etcd.KeyValue) { exists[string(kv.Key)] = true }); err != nil {
		return err
	}
	var added, replaced, skipped int64
	err := from.ReadPrefix(ctx, k.prefix, func(kv etcd.KeyValue) {
		switch {
		case kv.Lease != 0:
			skipped++
		case !exists[string(kv.Key)]:
			added++
		case k.overwrite:
			replaced++
		default:
			skipped++
		}
	})
	if err != nil {
		return err
	}
	return k.PrintDryRun("copy keys: %s new, %s overwritten, %s skipped", ui.Number(added), ui.Number(replaced), ui.Number(skipped))
}

// summary says how many keys were copied.
func (k *keyCopy) summary(from, to string) string {
	text := fmt.Sprintf("Keys from %s to %s: %s copied", from, to, ui.Number(k.copied))
	switch {
	case k.existing == 1:
		text += "; 1 already exists and is unchanged"
	case k.existing > 1:
		text += fmt.Sprintf("; %s already exist and are unchanged", ui.Number(k.existing))
	}
	switch {
	case k.leased == 1:
		text += "; 1 with a lease is skipped"
	case k.leased > 1:
		text += fmt.Sprintf("; %s with a lease are skipped", ui.Number(k.leased))
	}
	return text
}
