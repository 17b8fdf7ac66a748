package maintain

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func compactCommand(s *cli.Session) *cobra.Command {
	m := &cli.Target{Session: s}
	var keep int64
	var yes bool
	cmd := m.Command("compact CLUSTER", "Compact the key history",
		`Compact the key history: discard all overwritten and deleted values. Current values are kept. Clients that watch or
read a compacted revision get an error. Afterwards, "kubectl etcd defrag" returns the space to the volumes.

--dry-run reads all keys from a follower, to estimate how much is freed.
If a continuous backup may still need this history, the command warns, and asks. A script then needs --yes.

To let etcd do this regularly, set spec.options.autoCompactionRetention.`,
		`  kubectl etcd compact demo
  kubectl etcd compact demo --keep 10000`, func(ctx context.Context, o *remote.Observation) error {
			if keep < 0 {
				return errors.New("--keep must not be negative")
			}
			to, err := o.AnyVoter()
			if err != nil {
				return err
			}
			status, err := to.Status(ctx)
			if err != nil {
				return fmt.Errorf("read the revision: %w", err)
			}
			revision := status.Revision - keep
			if revision < 1 {
				_, err := fmt.Fprintf(m.Out, "There are only %s revisions: nothing to compact.\n", ui.Number(status.Revision))
				return err
			}
			database, err := databaseToCompact(ctx, m, o)
			if err != nil {
				return err
			}
			_ = m.Fprintf(m.ErrOut, "%s", compactPreview(database, keep, o.Cluster.Name))
			risksGap := warnOfGaps(ctx, m, o.Cluster, revision)
			if m.DryRun {
				return m.PrintDryRun("compact the history before revision %s", ui.Number(revision))
			}
			if risksGap && !yes {
				if err := m.Confirm(ctx, "Compact anyway?"); err != nil {
					return err
				}
			}
			if err := to.Compact(ctx, revision); err != nil && !errors.Is(err, etcd.ErrCompacted) {
				return fmt.Errorf("compact revision %d: %w", revision, err)
			}
			_, err = fmt.Fprintf(m.Out, "The history before revision %s is compacted.\n", ui.Number(revision))
			return err
		})
	cmd.Flags().Int64Var(&keep, "keep", 0, "How many of the newest revisions to keep")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "Confirm, even if an archive may get a gap")
	cmd.Annotations = cli.RequiresPermissions(cli.ReadPermissions + "; without `--yes` also `list` on `etcdsnapshotschedules`")
	s.DryRunFlag(cmd)
	return cmd
}

// warnOfGaps warns about each archive that may not have reached revision yet, and reports whether there may be one.
func warnOfGaps(ctx context.Context, m *cli.Target, c *v1alpha2.EtcdCluster, revision int64) (found bool) {
	schedules, err := backup.SchedulesOf(ctx, m.Observer.Reader, c.Namespace, c.Name)
	if err != nil { // many users may not list schedules
		_, _ = fmt.Fprintf(m.ErrOut, "Warning: cannot check whether an archive needs the history: %s\n", remote.ShortError(err))
		return true
	}
	for i := range schedules {
		s := &schedules[i]
		archive := backup.ArchiveOf(s)
		if archive == nil || archive.Archiving || s.Spec.Suspend || hasReached(s.Status.Continuous, c.Status.ClusterID, revision) {
			continue
		}
		found = true
		_, _ = fmt.Fprintf(m.ErrOut, "Warning: the archive of %s may get a gap that cannot be restored: %s\n", s.Name, archive.Message)
	}
	return found
}

func hasReached(archive *v1alpha2.ContinuousStatus, timeline string, revision int64) bool {
	return archive != nil && archive.Timeline == timeline && archive.End != nil && archive.End.Revision >= revision
}
