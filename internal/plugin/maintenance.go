package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// maintenance is a call of a command that sends requests to etcd directly, such as defrag, instead of asking the operator for a change.
type maintenance struct {
	*cli
	pod string // --pod: the member to work on; the name of the cluster may then be left out
	yes bool
	// observer is created by the first call of find, and then reused to keep its connections.
	observer *observer
}

// command returns a command whose argument is a cluster, or a member in --pod.
func (m *maintenance) command(
	use, short, long, example string, run func(ctx context.Context, o *observation) error,
) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Annotations: requiresRights(readRights),
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: m.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := m.find(cmd.Context(), args)
			if err != nil {
				return err
			}
			return run(cmd.Context(), o)
		},
	}
	cmd.Flags().StringVarP(&m.pod, "pod", "p", "", "Only this member, by the name of its Pod. The name of the cluster can then be left out")
	return cmd
}

// find observes the cluster that the arguments or --pod name. It fails if the cluster is paused, if no member can be reached, or if --pod
// is not one of its members.
func (m *maintenance) find(ctx context.Context, args []string) (*observation, error) {
	key, err := m.findKey(ctx, args)
	if err != nil {
		return nil, err
	}
	o, err := m.observer.observe(ctx, key)
	if err != nil {
		return nil, err
	}
	if wantedMembers(o.cluster) == 0 {
		return nil, fmt.Errorf("%s is paused: set spec.replicas above 0 to resume it", key.Name)
	}
	if o.unreachable != nil {
		return nil, fmt.Errorf("reach the members: %w", o.unreachable)
	}
	if m.pod != "" && o.state.Find(m.pod) == nil {
		return nil, fmt.Errorf("%s is not a member of %s, whose members are: %s", m.pod, key.Name, strings.Join(memberNamesOf(o), ", "))
	}
	return o, nil
}

// findKey returns the namespace and name of the cluster that the arguments or --pod name. Its first call connects to Kubernetes.
func (m *maintenance) findKey(ctx context.Context, args []string) (key types.NamespacedName, err error) {
	if m.observer == nil {
		if m.observer, err = m.newObserver(); err != nil {
			return key, err
		}
	}
	switch {
	case len(args) > 0:
		return m.key(args[0])
	case m.pod == "":
		return key, errors.New("name a cluster, or a member with --pod")
	}
	return m.clusterOf(ctx, m.observer.reader, m.pod)
}

// clusterOf returns the cluster of a member.
func (m *maintenance) clusterOf(ctx context.Context, reader client.Reader, pod string) (types.NamespacedName, error) {
	namespace, err := m.namespace()
	if err != nil {
		return types.NamespacedName{}, err
	}
	member := &v1alpha2.EtcdMember{}
	if err := reader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: pod}, member); err != nil {
		return types.NamespacedName{}, fmt.Errorf("find the cluster of %s: %w", pod, err)
	}
	return types.NamespacedName{Namespace: namespace, Name: member.Spec.ClusterName}, nil
}

func memberNamesOf(o *observation) (names []string) {
	for _, member := range o.state.Members {
		names = append(names, member.Object.Name)
	}
	return names
}

// answering returns the healthy voters, the leader last, or only the one in --pod.
func (m *maintenance) answering(o *observation) []*observe.Member {
	return slices.DeleteFunc(snapshotSources(o), func(member *observe.Member) bool { return m.pod != "" && member.Object.Name != m.pod })
}

func isLeader(m *observe.Member) bool { return m.Answer.Status.Leader == m.Answer.Status.MemberID }

// anyVoter returns the connection to any healthy voter.
func anyVoter(o *observation) (etcd.Client, error) {
	if to := o.state.VoterClient(); to != nil {
		return to, nil
	}
	return nil, fmt.Errorf("no member of %[1]s is healthy: see kubectl etcd status %[1]s", o.cluster.Name)
}

func membersCommand(s *cli) *cobra.Command {
	m := &maintenance{cli: s}
	return m.command("members CLUSTER", "List the members as etcd knows them",
		"List the members as etcd knows them, with their addresses. \"kubectl etcd status\" shows their health.",
		"  kubectl etcd members demo",
		func(_ context.Context, o *observation) error {
			if o.state.MemberList == nil {
				return fmt.Errorf("etcd does not return its member list: see kubectl etcd status %s", o.cluster.Name)
			}
			t := table{columns: []column{{head: "ID"}, {head: "NAME"}, {head: "ROLE"}, {head: "PEER URL"}, {head: "CLIENT URL", priority: 1}}}
			for _, entry := range o.state.MemberList.Members {
				role := "voter"
				if entry.Learner {
					role = "learner"
				}
				t.add(cell{text: observe.FormatID(entry.ID)}, cell{text: entry.Name}, cell{text: role},
					cell{text: strings.Join(entry.PeerURLs, ",")}, cell{text: strings.Join(entry.ClientURLs, ",")})
			}
			_, err := fmt.Fprint(m.Out, t.render(m.page(false)))
			return err
		})
}

func alarmCommand(s *cli) *cobra.Command {
	list, disarm := &maintenance{cli: s}, &maintenance{cli: s}
	cmd := &cobra.Command{
		Use: "alarm", Short: "List or disarm the alarms of etcd", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		list.command("list CLUSTER", "List the alarms", "List the alarms that members have raised.", "  kubectl etcd alarm list demo",
			func(_ context.Context, o *observation) error {
				raised := alarmsOf(o)
				for _, a := range raised {
					fmt.Fprintf(s.Out, "%s on %s\n", a.Type, memberWithID(o, a.MemberID))
				}
				if len(raised) == 0 {
					fmt.Fprintln(s.Out, "No alarm is raised.")
				}
				return nil
			}),
		disarm.command("disarm CLUSTER", "Disarm the alarm NOSPACE",
			`Disarm the alarm NOSPACE, so that etcd accepts writes again. The operator does that by itself as soon as every member
has room. Free some space first, or the alarm comes back: see "kubectl etcd defrag" and "kubectl etcd compact".

The alarm CORRUPT is not disarmed: the operator compares the data, and replaces the member that differs.`,
			"  kubectl etcd alarm disarm demo", disarm.disarm))
	return cmd
}

func alarmsOf(o *observation) (all []etcd.Alarm) {
	for _, m := range o.state.Members {
		if m.Answer.Status == nil {
			continue
		}
		for _, a := range m.Answer.Status.Alarms {
			if !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	return all
}

func memberWithID(o *observation, id uint64) string {
	for _, m := range o.state.Members {
		if m.Answer.Status != nil && m.Answer.Status.MemberID == id {
			return m.Object.Name
		}
	}
	return observe.FormatID(id)
}

func (m *maintenance) disarm(ctx context.Context, o *observation) error {
	to, err := anyVoter(o)
	if err != nil {
		return err
	}
	disarmed := 0
	for _, a := range alarmsOf(o) {
		if a.Type != etcd.AlarmNoSpace {
			return fmt.Errorf("this command does not disarm the alarm %s on %s: the operator compares the data of the members first; "+
				"see kubectl etcd explain %s", a.Type, memberWithID(o, a.MemberID), o.cluster.Name)
		}
		if err := to.Disarm(ctx, a); err != nil {
			return fmt.Errorf("disarm %s: %w", a.Type, err)
		}
		disarmed++
	}
	_, err = fmt.Fprintf(m.Out, "Alarms disarmed: %d.\n", disarmed)
	return err
}
