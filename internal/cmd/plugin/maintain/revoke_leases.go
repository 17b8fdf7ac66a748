package maintain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

const (
	// parallelRevokes is low because etcd commits its database for each revocation, and the writes of clients queue behind them.
	parallelRevokes = 16
	// leaseTimeout outlasts the defragmentation or restart with which the operator clears NOSPACE while the command runs.
	leaseTimeout = 5 * time.Minute
	// leasesPerBatch takes about a second. After each batch, the command looks for keys that it has deleted.
	leasesPerBatch        = 256
	leaseProgressInterval = 5 * time.Second
	// minIdle allows for kube-apiserver, which attaches new keys to a lease for one minute.
	minIdle = 2 * time.Minute

	revokeRisk = `Each lease is checked just before it is revoked, but etcd cannot do both in one step. If a client attaches a key in
between, the command puts that key back with its lease, and stops. The key is missing for about a second, and watchers see that.
A client that uses a revoked lease later gets an error. Writes are slower meanwhile.`
)

// revokeOptions holds the flags of "revoke-leases", and its results.
type revokeOptions struct {
	cli.Target
	idle      time.Duration
	isIdleSet bool
	yes       bool

	revoked, withKeys, recent atomic.Int64
}

func revokeLeasesCommand(s *cli.Session) *cobra.Command {
	m := &revokeOptions{Session: s}
	cmd := m.Command("revoke-leases CLUSTER", "Revoke idle leases that have no keys",
		`Revoke idle leases that have no keys. A client that grants leases and never revokes them can fill the database, and no
compaction frees them. Stop that client first. The command also works during NOSPACE.

By default, a lease is idle once it has used up half its TTL, and at least two minutes. Clients renew earlier: etcd's Go
client after a third of the TTL. --idle replaces both limits, so it can revoke a lease that a client keeps alive.

`+revokeRisk,
		`  kubectl etcd revoke-leases demo --dry-run
  kubectl etcd revoke-leases demo --idle 1h`, m.run)
	cmd.Flags().DurationVar(&m.idle, "idle", 0, "Keep only leases that were granted or renewed within this time (default: half their TTL)")
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { m.isIdleSet = cmd.Flags().Changed("idle") }
	cmd.Flags().BoolVarP(&m.yes, "yes", "y", false, "Skip the confirmation")
	s.DryRunFlag(cmd)
	s.TimeoutFlag(cmd)
	return cmd
}

func (m *revokeOptions) run(ctx context.Context, o *remote.Observation) error {
	if m.idle < 0 {
		return errors.New("--idle must not be negative")
	}
	from, err := memberToRead(&m.Target, o)
	if err != nil {
		return err
	}
	member, ids, err := listLeases(ctx, from)
	if err != nil {
		return fmt.Errorf("list the leases of %s: %w", from.Object.Name, err)
	}
	if len(ids) == 0 {
		return m.Fprintf(m.Out, "There are no leases.\n")
	}
	_, _ = fmt.Fprintf(m.ErrOut, "There are %s leases. Those with keys stay.\n%s\n", ui.Number(int64(len(ids))), revokeRisk)
	if !m.DryRun && !m.yes {
		if err := m.Confirm(ctx, "Revoke the idle leases without keys?"); err != nil {
			return err
		}
	}
	if err := m.revokeAll(ctx, member, ids); err != nil {
		return fmt.Errorf("stopped after %s idle leases: %w", ui.Number(m.revoked.Load()), err)
	}
	if recent := m.recent.Load(); recent > 0 {
		_, _ = fmt.Fprintf(m.ErrOut, "%s leases without keys stay, because they were granted or renewed %s.\n", ui.Number(recent), m.whyRecent())
	}
	if m.DryRun {
		return m.PrintDryRun("revoke %s leases, and keep %s with keys", ui.Number(m.revoked.Load()), ui.Number(m.withKeys.Load()))
	}
	return m.Fprintf(m.Out, "Revoked %s leases, and kept %s with keys.\n", ui.Number(m.revoked.Load()), ui.Number(m.withKeys.Load()))
}

// idleAfter returns how long a lease must have been idle to be revoked.
func (m *revokeOptions) idleAfter(use etcd.LeaseUse) time.Duration {
	if m.isIdleSet {
		return m.idle
	}
	return max(minIdle, use.TTL/2)
}

func (m *revokeOptions) whyRecent() string {
	if m.isIdleSet {
		return fmt.Sprintf("within %s. A new leader renews all. Try again later, or lower --idle", m.idle)
	}
	return "within half their TTL, or two minutes. A new leader renews all. If no client keeps such leases alive, add --idle 2m"
}

func listLeases(ctx context.Context, from *observe.Member) (etcd.LeaseRevoker, []int64, error) {
	member, able := etcd.LeaseRevokerOf(from.Probe.Client)
	if !able {
		return nil, nil, errors.New("this connection to etcd does not support leases")
	}
	ids, err := member.AllLeases(ctx)
	return member, ids, err
}

// revokeAll goes through the leases in the order of their IDs, so that whole pages of the database become free early.
func (m *revokeOptions) revokeAll(ctx context.Context, member etcd.LeaseRevoker, ids []int64) error {
	var checked int64
	var printed time.Time
	for batch := range slices.Chunk(ids, leasesPerBatch) {
		if now := m.Clock.Now(); checked > 0 && now.Sub(printed) >= leaseProgressInterval {
			_, _ = fmt.Fprintf(m.ErrOut, "Checked %s of %s leases.\n", ui.Number(checked), ui.Number(int64(len(ids))))
			printed = now
		}
		if err := m.revokeBatch(ctx, member, batch); err != nil {
			return err
		}
		checked += int64(len(batch))
	}
	return nil
}

func (m *revokeOptions) revokeBatch(ctx context.Context, member etcd.LeaseRevoker, ids []int64) error {
	var start etcd.HistoryMark
	err := retryLeaseStep(ctx, func(ctx context.Context) (err error) {
		start, err = member.MarkHistory(ctx)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the revision: %w", err)
	}
	recorder := &revokeRecorder{LeaseRevoker: member, sent: map[int64]revocation{}}
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(parallelRevokes)
	for _, id := range ids {
		group.Go(func() error {
			if err := running.Err(); err != nil {
				return err
			}
			return retryLeaseStep(running, func(ctx context.Context) error { return m.revokeIfIdle(ctx, recorder, id) })
		})
	}
	return errors.Join(group.Wait(), m.putKeysBack(context.WithoutCancel(ctx), recorder, start))
}

// retryLeaseStep repeats a step while the member is unavailable. It makes at least one attempt, and Ctrl-C interrupts none: otherwise a
// deleted key could go unnoticed.
func retryLeaseStep(ctx context.Context, step func(context.Context) error) error {
	transient := []error{etcd.ErrUnreachable, etcd.ErrNoLeader, etcd.ErrAmbiguous, context.DeadlineExceeded}
	var failed error
	err := wait.PollUntilContextTimeout(ctx, time.Second, leaseTimeout, true, func(ctx context.Context) (bool, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 15*time.Second)
		defer cancel()
		failed = step(ctx)
		return !slices.ContainsFunc(transient, func(e error) bool { return errors.Is(failed, e) }), nil
	})
	return errors.Join(err, failed)
}

func (m *revokeOptions) revokeIfIdle(ctx context.Context, member *revokeRecorder, id int64) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // an older check must be repeated
	defer cancel()
	switch use, err := member.LeaseUse(ctx, id); {
	case errors.Is(err, etcd.ErrLeaseNotFound):
	case err != nil:
		return fmt.Errorf("read lease %x: %w", id, err)
	case use.HasKeys:
		m.withKeys.Add(1)
	case use.Idle < m.idleAfter(use):
		m.recent.Add(1)
	case m.DryRun:
		m.revoked.Add(1)
	default:
		if err := member.revoke(ctx, id, use.TTL); err != nil {
			return fmt.Errorf("revoke lease %x: %w", id, err)
		}
		m.revoked.Add(1)
	}
	return nil
}
