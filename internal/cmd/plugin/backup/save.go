package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
)

func saveCommand(s *cli.Session) *cobra.Command {
	var force bool
	var member string
	cmd := &cobra.Command{
		Use:   "save CLUSTER FILE",
		Short: "Save a snapshot to a file on this machine",
		Long: `Save a snapshot to a file on this machine. The data comes from a member, if possible a healthy follower, through the
port forwarding of the API server. The command verifies etcd's checksum, and the file appears only when it is
complete. You can restore it with "etcdutl snapshot restore".

If the connection is too slow for the cluster's write rate, the command aborts before the member's database
reaches its quota.

With --member, the data comes from that member, even without a quorum. It may then lack acknowledged writes. etcd checks
passwords only with a quorum, so this does not work with password authentication.

The file contains all keys and values unencrypted. Only you can read it.`,
		Example:     `  kubectl etcd snapshot save demo demo.db`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions),
		Args:        cobra.ExactArgs(2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 1 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return s.CompleteCluster(cmd, args, begun)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := s.ClusterKey(args[0])
			if err != nil {
				return err
			}
			obs, err := s.NewObserver()
			if err != nil {
				return err
			}
			if err := checkOverwrite(args[1], force); err != nil {
				return err
			}
			o, err := obs.Observe(cmd.Context(), key)
			if err != nil {
				return err
			}
			if member != "" && o.Unreachable == nil {
				return saveFromMember(cmd.Context(), s, o, member, args[1], force)
			}
			return SaveToFile(cmd.Context(), s, o, o.UsableVoters(), args[1], force)
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "Overwrite an existing file")
	cmd.Flags().StringVar(&member, "member", "", "Member whose data is saved, even if it is not healthy")
	s.TimeoutFlag(cmd)
	return cmd
}

// checkOverwrite returns an error if the file exists and must not be overwritten.
func checkOverwrite(file string, force bool) error {
	if _, err := os.Lstat(file); err == nil && !force {
		return fmt.Errorf("%s already exists: use another name, or add --force", file)
	} else if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("check whether the file exists: %w", err)
	}
	return nil
}

// saveFromMember saves the data of a member that responds, whether it is healthy or not.
func saveFromMember(ctx context.Context, s *cli.Session, o *remote.Observation, name, file string, force bool) error {
	m := o.State.Find(name)
	switch {
	case m == nil:
		return o.NotAMember(name)
	case m.Probe.Status == nil || m.Probe.Client == nil:
		return fmt.Errorf("%s is unreachable: see kubectl etcd status %s", name, o.Cluster.Name)
	case !slices.Contains(o.UsableVoters(), m):
		fmt.Fprintf(s.ErrOut, "warning: %s is not a healthy voter, so its data may lack acknowledged writes\n", name)
	}
	return SaveToFile(ctx, s, o, []*observe.Member{m}, file, force)
}

// saveFromPod saves the data of the member in --pod.
func saveFromPod(ctx context.Context, m *cli.Target, file string, force bool) error {
	if err := checkOverwrite(file, force); err != nil {
		return err
	}
	o, err := m.Find(ctx, nil)
	if err != nil {
		return err
	}
	return SaveToFile(ctx, m.Session, o, m.SelectedVoters(o), file, force)
}

// SaveToFile saves the data of the first member in from that accepts the request for a snapshot.
func SaveToFile(ctx context.Context, s *cli.Session, o *remote.Observation, from []*observe.Member, file string, force bool) error {
	if o.Unreachable != nil {
		return fmt.Errorf("reach the members: %w", o.Unreachable)
	}
	if len(from) == 0 {
		return fmt.Errorf("no member of %[1]s is healthy enough for a snapshot: see kubectl etcd status %[1]s. To save the data of a "+
			"member anyway: kubectl etcd snapshot save %[1]s FILE --member MEMBER", o.Cluster.Name)
	}
	ctx, abort := context.WithCancelCause(ctx) // closes the stream
	defer abort(nil)
	marks := o.State.Marks()
	from, _ = inventory.BestOf(marks, from, func(m *observe.Member) string { return m.Object.Name })
	var refusals []error
	for _, m := range from {
		data, size, err := s.Stream(ctx, m.Probe.Client)
		if err != nil {
			refusals = append(refusals, fmt.Errorf("request a snapshot from %s: %w", m.Object.Name, err))
			continue
		}
		if why := marks[m.Object.Name].Explain(); why != "" {
			_, _ = fmt.Fprintf(s.ErrOut, "Warning: %s may have wrong values: %s.\n", m.Object.Name, why)
		}
		go watchFreeSpace(ctx, s, m, quotaOf(o, m.Object.Name), abort)
		return writeFile(ctx, s, m.Object.Name, data, size, file, force)
	}
	return errors.Join(refusals...)
}

// redrawInterval is the shortest time between two updates of the progress bar.
const redrawInterval = 100 * time.Millisecond

// writeFile writes a stream to a temporary file, and renames the file when it is complete.
func writeFile(ctx context.Context, s *cli.Session, member string, data io.Reader, size int64, file string, force bool) (err error) {
	partial, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+".*.tmp") // readable by its owner only
	if err != nil {
		return fmt.Errorf("create the file: %w", err)
	}
	defer func() {
		_ = partial.Close()
		_ = os.Remove(partial.Name()) // does nothing after the file was renamed
	}()
	line, begun := ui.NewProgress(s.ErrOut), s.Clock.Now()
	writer := &progressWriter{to: partial}
	drawn := time.Time{}
	writer.report = func(done int64) {
		if now := s.Clock.Now(); now.Sub(drawn) >= redrawInterval {
			drawn = now
			line.Update("streaming from "+member, ui.Bar(done, size, now.Sub(begun)))
		}
	}
	sum, err := checksum.Copy(writer, data, size)
	line.End()
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, checksum.ErrMismatch):
		return fmt.Errorf("stream from %s: the data does not match its checksum, so no file was written", member)
	case err != nil:
		return fmt.Errorf("stream from %s: %w", member, err)
	}
	if err := errors.Join(partial.Sync(), partial.Close()); err != nil {
		return fmt.Errorf("write the file: %w", err)
	}
	if err := checkOverwrite(file, force); err != nil {
		return err
	}
	if err := os.Rename(partial.Name(), file); err != nil {
		return fmt.Errorf("rename the file: %w", err)
	}
	took := s.Clock.Since(begun)
	_, err = fmt.Fprintf(s.Out, "%s: %s from %s in %s (%s), checksum verified\nsha256:%s\n", file, bytesize.Format(size), member,
		ui.Duration(took), ui.Rate(size, took), sum)
	return err
}

// progressWriter reports the number of bytes written so far.
type progressWriter struct {
	to     io.Writer
	done   int64
	report func(done int64)
}

// Write implements io.Writer.
func (w *progressWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	w.done += int64(n)
	w.report(w.done)
	return n, err
}
