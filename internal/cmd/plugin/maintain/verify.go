package maintain

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

func verifyDataCommand(s *cli.Session) *cobra.Command {
	m := &cli.Target{Session: s}
	cmd := m.Command("verify CLUSTER", "Compare the data of the members",
		`Compare the data of the members now. Up to 64 MiB, each member computes a hash. With more, the command reads all keys
of each voter in pages, so that writes are not blocked, and shows its progress.

Exit codes:
  0  all members hold the same data
  1  error, some members could not be compared, or no majority has the same data
  2  a member's data differs from the majority's. "kubectl etcd explain" says what the operator does about it`,
		"  kubectl etcd verify demo", func(ctx context.Context, o *remote.Observation) error {
			if refusal := safety.MayInterrupt(o.PlannerInput, model.Member{}, model.Comparison); !refusal.Allowed() {
				return fmt.Errorf("cannot compare the data now: %s; see kubectl etcd status %s", refusal.Why, o.Cluster.Name)
			}
			if o.State.NeedsPages() {
				_, _ = fmt.Fprintf(s.ErrOut, "Reading up to %s from each voter.\n", bytesize.Format(o.PlannerInput.MostInUse()))
			}
			return compareData(ctx, s, o)
		})
	cmd.Flags().BoolP("yes", "y", false, "Has no effect: the command never prompts")
	cmd.Flags().Lookup("pod").Usage = "Find the cluster by the name of a member's Pod; all members are compared"
	s.TimeoutFlag(cmd)
	return cmd
}

func compareData(ctx context.Context, s *cli.Session, o *remote.Observation) error {
	progress := ui.NewProgress(s.ErrOut)
	outcome := o.State.CompareData(ctx, o.PlannerInput, progress.Count("Comparing keys", s.Clock.Now))
	progress.End()
	if _, err := fmt.Fprintln(s.Out, describeComparison(o, outcome)); err != nil {
		return err
	}
	switch {
	case outcome.Agreement == consistency.Diverged:
		return cli.Exit(cli.ExitDegraded)
	case outcome.Agreement != consistency.Agreed || len(outcome.Compared) < o.PlannerInput.Voters():
		return cli.Exit(cli.ExitError)
	}
	return nil
}

// describeComparison adds the names of the members to a difference, and the next step.
func describeComparison(o *remote.Observation, outcome consistency.Result) string {
	if !outcome.Differs() {
		return outcome.Message
	}
	text := outcome.Message
	for _, m := range o.PlannerInput.Members {
		text += fmt.Sprintf("\n  %x is %s", m.ID, m.Name)
	}
	if check := o.Cluster.Status.Consistency; check != nil && len(check.Groups) > 0 {
		return text + "\nThe operator has found a difference too. For the next step, run:" +
			"\n  kubectl etcd -n " + o.Cluster.Namespace + " status " + o.Cluster.Name
	}
	return text + "\nThe operator acts after its own next comparison. To start that now, request the replacement of a member that differs:" +
		"\n  kubectl -n " + o.Cluster.Namespace + " annotate etcdmember NAME " + v1alpha2.AnnotationReplace + "=true"
}
