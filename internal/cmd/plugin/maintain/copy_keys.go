package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// keyCopy holds the flags and counters of "copy-keys".
type keyCopy struct {
	*cli.Target
	prefix    string
	overwrite bool

	copied, existing, leased, refused int64
}

func copyKeysCommand(s *cli.Session) *cobra.Command {
	k := &keyCopy{Target: &cli.Target{Session: s}}
	cmd := &cobra.Command{
		Use:   "copy-keys FROM TO --prefix PREFIX",
		Short: "Copy keys from one cluster to another, for example deleted ones from a restored snapshot",
		Long: `Copy the keys that begin with a prefix from one cluster to another one in the same namespace.

Keys that already exist in TO are skipped, unless you add --overwrite. Keys with a lease are not copied: they
would never expire. If the keys would exceed the quota of TO, none is copied.`,
		Example: `  kubectl etcd copy-keys demo-old demo --prefix /app/
  kubectl etcd copy-keys demo-old demo --prefix /app/settings --overwrite`,
		Annotations:       cli.RequiresPermissions(cli.ReadPermissions),
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			if isSameCluster(args[0], args[1]) {
				return errors.New("FROM and TO must be different clusters")
			}
			from, _, err := k.KeyEditor(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			to, destination, err := k.KeyEditor(cmd.Context(), args[1])
			if err != nil {
				return err
			}
			if err := k.checkQuota(cmd.Context(), from, to, destination); err != nil || s.DryRun {
				return err
			}
			err = k.run(cmd.Context(), from, to)
			return errors.Join(err, k.Fprintf(k.Out, "%s\n", k.summary(args[0], args[1], errors.Is(err, etcd.ErrAmbiguous))))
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

func (k *keyCopy) run(ctx context.Context, from, to etcd.KeyEditor) error {
	reading, stop := context.WithCancel(ctx)
	defer stop()
	var tooLarge error
	w := etcd.KeyWriter{Editor: to, Report: func(e etcd.Edit, refusal error) {
		switch {
		case refusal == nil:
			k.copied++
		case errors.Is(refusal, etcd.ErrKeyChanged):
			k.existing++
		default:
			k.refused++
			tooLarge = cmp.Or(tooLarge, fmt.Errorf("write the key %q: %w", e.Key, refusal))
		}
	}}
	err := k.read(reading, from, "Copying keys", func(kv etcd.KeyValue) {
		if kv.Lease != 0 {
			k.leased++
		} else if w.Add(ctx, etcd.Edit{Key: kv.Key, Value: kv.Value, Force: k.overwrite}) != nil {
			stop()
		}
	})
	if errors.Is(err, etcd.ErrCompacted) {
		err = fmt.Errorf("the source was compacted during the copy; run the command again: %w", err)
	}
	return cmp.Or(w.Flush(ctx), err, tooLarge)
}

func (k *keyCopy) read(ctx context.Context, from etcd.KeyReader, activity string, visit func(etcd.KeyValue)) error {
	progress := ui.NewProgress(k.ErrOut)
	defer progress.End()
	_, err := from.ReadKeys(ctx, etcd.KeyQuery{Prefix: k.prefix, Progress: progress.Count(activity, k.Clock.Now)}, visit)
	return err
}

// checkQuota refuses keys that do not fit into the destination. It reads them only if the whole source would not fit, and in a dry run,
// for which it prints their numbers.
func (k *keyCopy) checkQuota(ctx context.Context, from, to etcd.KeyEditor, destination *v1alpha2.EtcdCluster) error {
	source, errFrom := from.Status(ctx)
	status, errTo := to.Status(ctx)
	if err := cmp.Or(errFrom, errTo); err != nil {
		return fmt.Errorf("read the sizes of the databases: %w", err)
	}
	if all := cli.Space(source.DBSizeInUse); !k.DryRun && all.QuotaProblem(destination, status) == "" {
		return nil
	}
	n, err := k.count(ctx, from, to)
	if err != nil {
		return err
	}
	if problem := n.space.QuotaProblem(destination, status); problem != "" {
		return errors.New("nothing was changed: " + problem)
	}
	if !k.DryRun {
		return nil
	}
	return k.PrintDryRun("copy keys: %s new, %s overwritten, %s skipped", ui.Number(n.added), ui.Number(n.replaced), ui.Number(n.skipped))
}

type copyCounts struct {
	added, replaced, skipped int64
	space                    cli.Space
}

// count counts the keys that run would write.
func (k *keyCopy) count(ctx context.Context, from, to etcd.KeyReader) (n copyCounts, _ error) {
	exists := map[string]bool{}
	if err := k.read(ctx, to, "Reading the keys of the destination", func(kv etcd.KeyValue) { exists[string(kv.Key)] = true }); err != nil {
		return n, err
	}
	err := k.read(ctx, from, "Reading the keys of the source", func(kv etcd.KeyValue) {
		switch isNew := !exists[string(kv.Key)]; {
		case kv.Lease != 0, !isNew && !k.overwrite:
			n.skipped++
			return
		case isNew:
			n.added++
		default:
			n.replaced++
		}
		n.space.Add(kv.Key, kv.Value)
	})
	return n, err
}

// summary says how many keys were copied.
func (k *keyCopy) summary(from, to string, isUncertain bool) string {
	text := fmt.Sprintf("Keys from %s to %s: %s copied", from, to, ui.Number(k.copied))
	if isUncertain {
		text += ", and perhaps more"
	}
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
	if k.refused > 0 {
		text += "; " + ui.Number(k.refused) + " too large for " + to
	}
	return text
}
