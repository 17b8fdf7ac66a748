package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/outfile"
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

FILE may be a pipe, or "-" for stdout. The data then arrives before it is verified, so check the exit code.

If the connection is too slow for the cluster's write rate, the command aborts before the member's database
reaches its quota.

With --member, the data comes from that member, even without a quorum. It may then lack acknowledged writes. etcd checks
passwords only with a quorum, so this does not work with password authentication.

The file contains all keys and values unencrypted. Only you can read it, unless your shell creates it.`,
		Example: `  kubectl etcd snapshot save demo demo.db
  (umask 077; set -o pipefail; kubectl etcd snapshot save demo - | gzip > demo.db.gz)`,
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
	to, err := s.CreateFile(ctx, file, force)
	if errors.Is(err, outfile.ErrExists) {
		return fmt.Errorf("%w, or add --force", err)
	}
	if err != nil {
		return err
	}
	defer to.Close()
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
		return writeFile(ctx, s, m.Object.Name, data, size, file, to)
	}
	return errors.Join(refusals...)
}

// redrawInterval is the shortest time between two updates of the progress bar.
const redrawInterval = 100 * time.Millisecond

// writeFile saves a stream, and shows the progress.
func writeFile(ctx context.Context, s *cli.Session, member string, data io.Reader, size int64, file string, to *cli.OutputFile) error {
	line, begun := ui.NewProgress(s.ErrOut), s.Clock.Now()
	reader := &progressReader{from: data}
	drawn := time.Time{}
	reader.report = func(done int64) {
		if now := s.Clock.Now(); now.Sub(drawn) >= redrawInterval {
			drawn = now
			line.Update("streaming from "+member, ui.Bar(done, size, now.Sub(begun)))
		}
	}
	sum, err := to.SaveSnapshot(ctx, reader, size)
	line.End()
	switch {
	case err != nil && ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, checksum.ErrMismatch):
		return fmt.Errorf("stream from %s: the data does not match its checksum, so the snapshot was not saved", member)
	case err != nil:
		return fmt.Errorf("stream from %s: %w", member, err)
	}
	took := s.Clock.Since(begun)
	_, err = fmt.Fprintf(to.Messages, "%s: %s from %s in %s (%s), checksum verified\nsha256:%s\n", file, bytesize.Format(size), member,
		ui.Duration(took), ui.Rate(size, took), sum)
	return err
}

// progressReader reports the number of bytes read so far.
type progressReader struct {
	from   io.Reader
	done   int64
	report func(done int64)
}

// Read implements io.Reader.
func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.done += int64(n)
	r.report(r.done)
	return n, err
}
