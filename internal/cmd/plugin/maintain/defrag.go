package maintain

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// defragOptions holds the flags of "defrag".
type defragOptions struct {
	cli.Target
	yes bool
}

func defragCommand(s *cli.Session) *cobra.Command {
	m := &defragOptions{Session: s}
	cmd := m.Command("defrag CLUSTER", "Defragment the members, to reclaim disk space",
		`Defragment the members, to reclaim disk space: one at a time, and the leader last, after a leadership transfer.
A member serves no requests while it is defragmented. The duration grows with its data.

The command creates an EtcdDefrag, and waits for it. The operator blocks node drains meanwhile. With three or more members
and over 64 MiB of data, it first removes each member from the client Service, and restarts its container to disconnect clients.
If no operator runs, or the cluster has the annotation reconcile=disabled, the command asks, and defragments the members
itself. Clients then wait for each member, and nothing blocks node drains.

It first prints what each member frees, and who restarts. If every member frees less than a tenth, it warns.

The command starts only if all members are healthy, no eviction or rollout is pending, and no snapshot or other
defragmentation is running. Each volume needs free space for a copy of the data.`,
		`  kubectl etcd defrag demo
  kubectl etcd defrag -p demo-x7k2b`, m.defragment)
	cmd.Flags().BoolVarP(&m.yes, "yes", "y", false,
		"Confirm the outage of a cluster with one or two members, or a defragmentation without the operator")
	cmd.Annotations = cli.RequiresPermissions(cli.ReadPermissions +
		"; also `list` on `etcdsnapshots`, and `create`, `get` and `delete` on `etcddefrags`")
	s.DryRunFlag(cmd)
	s.ManifestFlag(cmd)
	s.TimeoutFlag(cmd)
	return cmd
}

func (m *defragOptions) defragment(ctx context.Context, o *remote.Observation) error {
	if err := m.checkDefragSafe(ctx, o); err != nil {
		return err
	}
	kube, err := m.Kubernetes()
	if err != nil {
		return err
	}
	var defrag *v1alpha2.EtcdDefrag // nil without an operator
	switch hasOperator := o.OperatorAbsentFor == 0 && !o.PlannerInput.Disabled; {
	case hasOperator:
		defrag, err = m.prepareEtcdDefrag(ctx, kube, o)
	case m.WantsManifest():
		err = errors.New(noOperator + ": without --output, the command defragments the members itself")
	default:
		err = m.checkProbes(o)
	}
	if err != nil {
		return err
	}
	m.ReadCounts(ctx, o)
	m.preview(o, defrag != nil)
	isRisky := m.warnOfOutages(o, defrag != nil)
	if m.DryRun {
		return m.reportDryRun(kube, o, defrag)
	}
	if isRisky && !m.yes {
		if err := m.Confirm(ctx, "Defragment anyway?"); err != nil {
			return err
		}
	}
	if defrag == nil {
		return m.defragmentDirectly(ctx, o)
	}
	return m.runEtcdDefrag(ctx, kube, defrag)
}

const noOperator = "no operator is reconciling this cluster"

// warnOfOutages prints what the user has to confirm, and reports whether there is anything.
func (m *defragOptions) warnOfOutages(o *remote.Observation, hasOperator bool) bool {
	stopsServing := o.PlannerInput.Voters() < 3
	if stopsServing {
		_, _ = fmt.Fprintln(m.ErrOut, "Warning: with fewer than three members, the cluster does not serve while a database is defragmented.")
	}
	if !hasOperator {
		_, _ = fmt.Fprintln(m.ErrOut, "Warning: "+noOperator+", so the command defragments the members itself. "+
			"Client requests stall on each member. Do not drain nodes.")
	}
	return stopsServing || !hasOperator
}

func (m *defragOptions) defragmentDirectly(ctx context.Context, o *remote.Observation) error {
	for i, member := range m.SelectedVoters(o) {
		name := member.Object.Name
		if i > 0 { // observe again: a member may have failed, or the leader may have changed
			var err error
			if o, err = m.Find(ctx, []string{o.Cluster.Name}); err == nil {
				err = m.checkDefragSafe(ctx, o)
			}
			if err != nil {
				return fmt.Errorf("stopped before defragmenting %s: %w", name, err)
			}
		}
		if err := m.defragmentOne(ctx, o, o.State.Find(name)); err != nil {
			return fmt.Errorf("defragment %s: %w", name, err)
		}
	}
	return nil
}

// checkDefragSafe returns an error if it is unsafe to defragment now. A member serves no requests while it is defragmented.
func (m *defragOptions) checkDefragSafe(ctx context.Context, o *remote.Observation) error {
	activities, err := observe.ReadActivities(ctx, m.Observer.Reader, o.Cluster)
	if err != nil {
		return fmt.Errorf("look for running snapshots: %w", err)
	}
	o.PlannerInput.Activities = activities
	for _, member := range o.PlannerInput.Members {
		if refusal := safety.MayInterrupt(o.PlannerInput, member, model.ManualDefrag); !refusal.Allowed() {
			return fmt.Errorf("cannot defragment now: %s; see kubectl etcd status %s", refusal.Why, o.Cluster.Name)
		}
	}
	return m.defragObstacle(o)
}

// defragObstacle returns an error if one of the chosen members cannot be defragmented.
func (m *defragOptions) defragObstacle(o *remote.Observation) error {
	targets, blocked := space.SelectDefragTargets(o.PlannerInput, space.DefragRule{All: true})
	if blocked.Reason != "" {
		return errors.New(blocked.Message)
	}
	for _, t := range targets {
		if t.Fail != "" && (m.Pod == "" || m.Pod == t.Name) {
			return fmt.Errorf("%s cannot be defragmented: %s", t.Name, t.Message)
		}
	}
	return nil
}

func (m *defragOptions) checkProbes(o *remote.Observation) error {
	for _, member := range m.SelectedVoters(o) {
		if resource.NeedsLongerProbe(member.Object, member.Pod, member.Probe.Status.DBSizeInUse) {
			return fmt.Errorf("the liveness probe of %s would restart it during the defragmentation: to give its Pod a longer probe, "+
				"run \"kubectl etcd restart %s\" first", member.Object.Name, o.Cluster.Name)
		}
	}
	return nil
}

func (m *defragOptions) defragmentOne(ctx context.Context, o *remote.Observation, member *observe.Member) error {
	if remote.IsLeader(member) {
		if _, err := transferToNextLeader(ctx, o, member); err != nil && !errors.Is(err, etcd.ErrNotLeader) {
			return err
		}
	}
	before, began := member.Probe.Status.DBSize, m.Clock.Now()
	if err := member.Probe.Client.Defragment(ctx); err != nil {
		return err
	}
	took := m.Clock.Since(began)
	after, err := awaitServing(ctx, member.Probe.Client)
	if err != nil {
		return err
	}
	return m.printResult(member.Object.Name, before, after.DBSize, took)
}

// awaitServing waits until a member serves linearizable reads again. Only then may the next member be defragmented.
func awaitServing(ctx context.Context, member etcd.Client) (status etcd.Status, err error) {
	const timeout = time.Minute
	var failed error
	err = wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, timeout, true, func(ctx context.Context) (bool, error) {
		failed = member.Read(ctx)
		if failed == nil {
			status, failed = member.Status(ctx)
		}
		return failed == nil, nil
	})
	if err != nil {
		return status, fmt.Errorf("wait until the member serves again: %w", errors.Join(err, failed))
	}
	return status, nil
}
