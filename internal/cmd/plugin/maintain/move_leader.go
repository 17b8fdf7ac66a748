package maintain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func moveLeaderCommand(s *cli.Session) *cobra.Command {
	m, to := &cli.Target{Session: s}, ""
	var cmd *cobra.Command
	cmd = m.Command("move-leader CLUSTER", "Transfer leadership to another member",
		`Transfer leadership to another member. Without --to, the command chooses a healthy voter.

Raft drops the writes that arrive during the transfer, which takes some milliseconds. They fail, or hang until the
client's timeout. So clients need short timeouts and retries.

The operator may transfer leadership again later, for example before it restarts the leader.`,
		`  kubectl etcd move-leader demo
  kubectl etcd move-leader demo --to demo-c9qpd`, func(ctx context.Context, o *remote.Observation) error {
			leader, chosen := o.State.Leader(), cmd.Flags().Changed("to")
			switch {
			case chosen && o.State.Find(to) == nil:
				return fmt.Errorf("--to %q is not a member of %s, whose members are: %s", to, o.Cluster.Name, strings.Join(o.MemberNames(), ", "))
			case leader == nil:
				return fmt.Errorf("%[1]s has no leader: see kubectl etcd status %[1]s", o.Cluster.Name)
			case m.Pod != "" && leader.Object.Name != m.Pod:
				return m.Fprintf(m.Out, "%s is not the leader: nothing to do.\n", m.Pod)
			case chosen:
				return moveLeaderTo(ctx, s, o, o.State.Find(to))
			}
			return moveLeaderAway(ctx, s, o)
		})
	cmd.Flags().StringVar(&to, "to", "", "Name of the new leader. It must be a healthy voter, and not slow unless the leader is")
	cmd.Flags().Lookup("pod").Usage = "Name of a member's Pod: do nothing unless this member is the leader. " +
		"The name of the cluster can then be left out"
	cmd.Aliases = []string{"forfeit-leadership"}
	s.DryRunFlag(cmd)
	return cmd
}

const (
	transferredFormat    = "%s is now the leader, instead of %s.\n"
	dryRunTransferFormat = "transfer leadership from %s to %s"
)

func moveLeaderAway(ctx context.Context, s *cli.Session, o *remote.Observation) error {
	if o.PlannerInput.Voters() < 2 {
		return errors.New("the leader is the only voter, so leadership cannot be transferred")
	}
	leader := o.State.Leader()
	if s.DryRun {
		to, ok := nextLeader(o, leader)
		if !ok {
			return noOtherLeader(o)
		}
		return s.PrintDryRun(dryRunTransferFormat, leader.Object.Name, to.Name)
	}
	switch next, err := transferToNextLeader(ctx, o, leader); {
	case errors.Is(err, etcd.ErrNotLeader):
		return s.Fprintf(s.Out, "%s is no longer the leader: nothing to do.\n", leader.Object.Name)
	case err != nil:
		return err
	case next == "":
		return noOtherLeader(o)
	default:
		return s.Fprintf(s.Out, transferredFormat, next, leader.Object.Name)
	}
}

func noOtherLeader(o *remote.Observation) error {
	return fmt.Errorf("%s is still the leader, because no other voter is healthy: see kubectl etcd status %s",
		o.State.Leader().Object.Name, o.Cluster.Name)
}

func moveLeaderTo(ctx context.Context, s *cli.Session, o *remote.Observation, to *observe.Member) error {
	leader, name := o.State.Leader(), to.Object.Name
	if to == leader {
		return s.Fprintf(s.Out, "%s is already the leader: nothing to do.\n", name)
	}
	if why := whyUnfitToLead(o, to); why != "" {
		return fmt.Errorf("%s cannot become leader, because it %s: see kubectl etcd status %s", name, why, o.Cluster.Name)
	}
	if s.DryRun {
		return s.PrintDryRun(dryRunTransferFormat, leader.Object.Name, name)
	}
	switch err := transfer(ctx, leader, to); {
	case errors.Is(err, etcd.ErrNotLeader):
		return fmt.Errorf("%s has lost leadership meanwhile: run the command again", leader.Object.Name)
	case err != nil:
		return err
	}
	return s.Fprintf(s.Out, transferredFormat, name, leader.Object.Name)
}

// whyUnfitToLead returns why m cannot become leader, or "". A transfer to such a member would block all writes until it fails.
func whyUnfitToLead(o *remote.Observation, m *observe.Member) string {
	i := slices.Index(o.State.Members, m)
	if i < 0 {
		return "is the spare, which has no vote"
	}
	leader := o.PlannerInput.Members[slices.Index(o.State.Members, o.State.Leader())]
	switch planned := o.PlannerInput.Members[i]; {
	case planned.Role == model.Learner:
		return "is a learner, which has no vote yet"
	case planned.Leaving():
		return "is leaving the cluster"
	case planned.Stopping():
		return "is stopping"
	case !slices.Contains(o.UsableVoters(), m), planned.Stuck != "":
		return "is not healthy"
	case planned.Slow != "" && leader.Slow == "":
		return "has " + planned.Slow.Explain()
	}
	return ""
}

// transferToNextLeader transfers leadership to the voter that the operator would choose.
// It returns that voter's name, or "" if there is none.
func transferToNextLeader(ctx context.Context, o *remote.Observation, from *observe.Member) (next string, err error) {
	to, ok := nextLeader(o, from)
	if !ok {
		return "", nil
	}
	if err := transfer(ctx, from, o.State.Find(to.Name)); err != nil {
		return "", err
	}
	return to.Name, nil
}

func nextLeader(o *remote.Observation, from *observe.Member) (model.Member, bool) {
	return lifecycle.NextLeader(o.PlannerInput, o.PlannerInput.Members[slices.Index(o.State.Members, from)])
}

func transfer(ctx context.Context, from, to *observe.Member) error {
	if err := from.Probe.Client.MoveLeader(ctx, to.Probe.Status.MemberID); err != nil {
		return fmt.Errorf("transfer the leadership to %s: %w", to.Object.Name, err)
	}
	return nil
}
