package maintain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func alarmCommand(s *cli.Session) *cobra.Command {
	list, disarm := &cli.Target{Session: s}, &cli.Target{Session: s}
	cmd := &cobra.Command{
		Use: "alarm", Short: "List or disarm the alarms of etcd", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		list.Command("list CLUSTER", "List the alarms", "List the alarms that members have raised.", "  kubectl etcd alarm list demo",
			func(_ context.Context, o *remote.Observation) error {
				raised := alarmsOf(o)
				for _, a := range raised {
					fmt.Fprintf(s.Out, "%s on %s\n", a.Type, memberWithID(o, a.MemberID))
				}
				if len(raised) == 0 {
					fmt.Fprintln(s.Out, "No alarm is raised.")
				}
				return nil
			}))
	disarmCmd := disarm.Command("disarm CLUSTER", "Disarm the NOSPACE alarm",
		`Disarm the NOSPACE alarm, so that etcd accepts writes again. The operator does this automatically as soon as every member
has space. Free some space first, or the alarm comes back: see "kubectl etcd defrag" and "kubectl etcd compact".

The CORRUPT alarm is not disarmed: the operator compares the data, and replaces the member that differs.`,
		"  kubectl etcd alarm disarm demo", func(ctx context.Context, o *remote.Observation) error { return disarmAlarms(ctx, s, o) })
	s.DryRunFlag(disarmCmd)
	cmd.AddCommand(disarmCmd)
	return cmd
}

func alarmsOf(o *remote.Observation) (all []etcd.Alarm) {
	for _, m := range o.State.Members {
		if m.Probe.Status == nil {
			continue
		}
		for _, a := range m.Probe.Status.Alarms {
			if !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	return all
}

func memberWithID(o *remote.Observation, id uint64) string {
	for _, m := range o.State.Members {
		if m.Probe.Status != nil && m.Probe.Status.MemberID == id {
			return m.Object.Name
		}
	}
	return observe.FormatID(id)
}

func disarmAlarms(ctx context.Context, s *cli.Session, o *remote.Observation) error {
	to, err := o.AnyVoter()
	if err != nil {
		return err
	}
	var members []string
	for _, a := range alarmsOf(o) {
		if a.Type != etcd.AlarmNoSpace {
			return fmt.Errorf("this command does not disarm the alarm %s on %s: the operator compares the data of the members first; "+
				"see kubectl etcd explain %s", a.Type, memberWithID(o, a.MemberID), o.Cluster.Name)
		}
		members = append(members, memberWithID(o, a.MemberID))
		if s.DryRun {
			continue
		}
		if err := to.Disarm(ctx, a); err != nil {
			return fmt.Errorf("disarm %s: %w", a.Type, err)
		}
	}
	if s.DryRun {
		return s.PrintDryRun("disarm NOSPACE on %s", cmp.Or(strings.Join(members, ", "), "no member"))
	}
	_, err = fmt.Fprintf(s.Out, "Alarms disarmed: %d.\n", len(members))
	return err
}
