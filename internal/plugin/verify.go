package plugin

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/plan"
)

func verifyDataCommand(s *cli) *cobra.Command {
	m := &maintenance{cli: s}
	cmd := m.command("verify CLUSTER", "Compare the data of the members",
		`Compare the data of the members now, as the operator does regularly. One after the other, the members read their whole
database to compute its hash, and answer writes more slowly meanwhile.

Exit codes:
  0  all members hold the same data
  1  error, or some members could not be compared
  2  a member holds other data than the majority. "kubectl etcd explain" says what the operator does about it`,
		"  kubectl etcd verify demo", m.verify)
	cmd.Flags().Lookup("pod").Usage = "Find the cluster by the name of a member's Pod; all members are compared"
	return cmd
}

func (m *maintenance) verify(ctx context.Context, o *observation) error {
	if o.state.MemberList == nil {
		return fmt.Errorf("etcd does not return its member list: see kubectl etcd status %s", o.cluster.Name)
	}
	outcome := o.state.CompareData(ctx, o.planned)
	if _, err := fmt.Fprintln(m.Out, outcome.Message); err != nil {
		return err
	}
	switch {
	case outcome.Agreement == plan.Diverged:
		return Exit(ExitDegraded)
	case outcome.Agreement != plan.Agreed || len(outcome.Compared) < o.planned.Voters():
		return Exit(ExitError)
	}
	return nil
}
