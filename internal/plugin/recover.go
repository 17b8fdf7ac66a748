package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// consentFlags are the flags that "recover" and "restore --in-place" share.
type consentFlags struct {
	force, cancel bool
	nodesOff      []string
	expect        string
	validFor      time.Duration
}

// defaultValidity is the API's default for spec.recovery.timeoutSeconds.
const defaultValidity = 30 * time.Minute

func (f *consentFlags) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.nodesOff, "node-off", nil, "Node that is switched off, although Kubernetes only sees that it does not respond")
	flags.BoolVar(&f.force, "force", false,
		"Give up members that could come back and data in memory that cannot be saved, and stop members early if no node has room")
	flags.StringVar(&f.expect, "expect", "", "Change nothing unless the source of the plan has this name")
	flags.DurationVar(&f.validFor, "valid-for", defaultValidity, "Time after which the request expires, unless members have begun to stop")
	flags.BoolVar(&f.cancel, "cancel", false, "Withdraw the recovery or restore that waits or runs")
}

// text returns the flags that a suggested command has to repeat.
func (f *consentFlags) text() (out string) {
	if f.force {
		out += " --force"
	}
	for _, node := range f.nodesOff {
		out += " --node-off " + shellWord(node)
	}
	if f.validFor != defaultValidity {
		out += " --valid-for " + f.validFor.String()
	}
	return out
}

func (f *consentFlags) isSet() bool { return f.cancel || f.expect+f.text() != "" }

func (f *consentFlags) check(from string) error {
	switch {
	case f.cancel && from+f.expect+f.text() != "":
		return errors.New("--cancel withdraws whichever request is open: remove --from, --expect, --force, --node-off and --valid-for")
	case f.validFor < time.Second || f.validFor > 24*time.Hour:
		return errors.New("--valid-for must be between 1s and 24h")
	}
	return nil
}

// addTo returns a request with the consent of the flags added.
func (f *consentFlags) addTo(request v1alpha2.RecoverySpec) v1alpha2.RecoverySpec {
	request.Force = request.Force || f.force
	request.NodesOff = slices.Compact(slices.Sorted(slices.Values(slices.Concat(request.NodesOff, f.nodesOff))))
	return request
}

// recoverRequest is a call of the command "recover", or of "restore --in-place".
type recoverRequest struct {
	*cli
	consentFlags
	kube    client.Client
	key     types.NamespacedName
	yes     bool
	timeout time.Duration
	output  string
	from    string
}

func recoverCommand(s *cli) *cobra.Command {
	r, drill := &recoverRequest{cli: s}, false
	cmd := &cobra.Command{
		Use:   "recover CLUSTER",
		Short: "Show what is left after a loss of quorum, and recover the cluster",
		Long: `Show what is left of a cluster that has lost its quorum, and the plan of a recovery: its source, the writes that it
may lose, and the other copies of the data. With --yes, recover the cluster, or follow the recovery that runs already.

The operator prepares a new member with the newest data, stops the old members, and forms the cluster again. The
cluster keeps its name, Services, certificates and users. Data on the old volumes is set aside. While a member may have
newer data, the command uses a snapshot only if --expect or --from names it.

The request stays after Ctrl-C, until --valid-for has passed. --cancel withdraws it, and fails if that is too late.

A cluster whose members can still come back is not recovered: repair them instead. If you know that a node is switched
off, name it with --node-off. Only --force gives up members that could come back, with the data that only they have.

With --drill, the command rehearses this on a copy of a cluster that serves. It creates the copy from a snapshot, deletes
the volumes of a majority, recovers it, compares its data, and deletes it. This needs as much room as the cluster itself.`,
		Example: `  kubectl etcd recover demo
  kubectl etcd recover demo --yes
  kubectl etcd recover demo --yes --node-off worker-2 --node-off worker-3
  kubectl etcd recover demo --yes --from nightly-20261121-020000
  kubectl etcd recover demo --cancel
  kubectl etcd recover demo --drill`,
		Annotations: requiresRights("`get` on `etcdclusters`, with `--from` also on `etcdsnapshots`; with `--yes` or `--cancel` " +
			"also `patch` on `etcdclusters`. With `--drill`, the rights of `snapshot save` and of " +
			"`restore` with a file; also `patch` and `delete` on `etcdclusters`, `get`, `patch` and `delete` on core `persistentvolumeclaims`, " +
			"and `delete` on core `pods`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if r.key, err = s.key(args[0]); err != nil {
				return err
			}
			if r.kube, _, _, err = s.connect(); err != nil {
				return err
			}
			if !drill {
				return r.run(cmd.Context())
			}
			if !cmd.Flags().Changed("timeout") {
				r.timeout = drillTimeout
			}
			return r.drill(cmd.Context())
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&drill, "drill", false, "Rehearse a loss of quorum on a copy of the cluster")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Recover the cluster")
	flags.StringVar(&r.from, "from", "", "EtcdSnapshot, or volume that the plan lists, to use instead of the newest data")
	r.addFlags(cmd)
	flags.DurationVar(&r.timeout, "timeout", 10*time.Minute,
		"How long to wait until the cluster serves again; with --drill, the limit for each wait, 30m unless set")
	outputFlag(cmd, &r.output, "text", "json", "yaml")
	_ = cmd.RegisterFlagCompletionFunc("from", s.completeSnapshot)
	return cmd
}

func (r *recoverRequest) run(ctx context.Context) error {
	if err := r.check(r.from); err != nil {
		return err
	}
	if r.cancel {
		return r.cancelRequests(ctx)
	}
	c, err := r.getSettled(ctx)
	if err != nil {
		return err
	}
	if c.Status.QuorumLoss == nil && openRequest(c) == nil {
		return r.print(rendering{text: func(p page) string { return p.commands(noLossText(c)) }, object: c.Status.Recovery}, r.output)
	}
	plan, err := r.plan(ctx, c)
	if err != nil {
		return err
	}
	if err := r.show(plan); err != nil || !r.yes {
		return err
	}
	return r.carryOut(ctx, plan)
}

// getSettled returns the cluster. With --yes, it first waits for the end of a request that was just withdrawn, instead of joining it.
func (r *recoverRequest) getSettled(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	if c, err := r.get(ctx); err != nil || !r.yes || !isRequestEnding(c) {
		return c, err
	}
	return r.awaitAnswer(ctx, func(c *v1alpha2.EtcdCluster) bool { return !isRequestEnding(c) })
}

// isRequestEnding reports whether the operator still has to end the last request, or to replace the token that it has used.
func isRequestEnding(c *v1alpha2.EtcdCluster) bool {
	loss := c.Status.QuorumLoss
	return isBeingWithdrawn(c) || loss != nil && openRequest(c) == nil && recorded(c, loss.Token) != nil
}

// plan returns the plan of the request that is open, or else that of a new one.
func (r *recoverRequest) plan(ctx context.Context, c *v1alpha2.EtcdCluster) (plan *recoveryPlan, err error) {
	if open := openRequest(c); open != nil {
		plan, err = r.planToJoin(c, open)
	} else {
		plan = newPlan(c, r.addTo(v1alpha2.RecoverySpec{Token: c.Status.QuorumLoss.Token}))
		err = r.chooseSource(ctx, plan)
	}
	if err != nil {
		return nil, err
	}
	plan.next = "kubectl etcd recover " + c.Name + " --yes" + r.text()
	if r.from != "" {
		plan.next += " --from " + shellWord(r.from)
	} else if plan.data != nil {
		plan.next += " --expect " + shellWord(plan.data.Name)
	}
	return plan, nil
}

// planToJoin returns the plan of an open request. Nodes that are off, and --force, can still be added to it.
func (r *recoverRequest) planToJoin(c *v1alpha2.EtcdCluster, open *v1alpha2.RecoverySpec) (*recoveryPlan, error) {
	plan := newPlan(c, r.addTo(*open))
	plan.joins = true
	if recovery := recorded(c, open.Token); recovery != nil && recovery.Data != nil {
		plan.data = recovery.Data
	} else if name := namedSource(open); name != "" {
		plan.data = cmp.Or(plan.findCopy(name), &v1alpha2.RecoveryData{Name: name})
	}
	if r.from != "" && !plan.uses(r.from) {
		return nil, fmt.Errorf("a %s is requested already, and does not use %s: follow it without --from, or first withdraw it with: %s",
			requestName(open), r.from, cancelCommand(c.Name, open.Token))
	}
	if r.validFor != defaultValidity {
		plan.notes = append(plan.notes, "--valid-for does not change a request that was made before")
		r.validFor = defaultValidity
	}
	return plan, nil
}

// chooseSource makes the data in --from the source of the plan.
func (r *recoverRequest) chooseSource(ctx context.Context, plan *recoveryPlan) error {
	switch listed := cmp.Or(plan.findCopy(r.from), &v1alpha2.RecoveryData{}); {
	case r.from == "":
	case listed.Kind == v1alpha2.DataOnVolume:
		plan.data, plan.ask.Volumes = listed, []string{r.from}
	case listed.Kind != v1alpha2.DataInMember:
		restore := &restoreRequest{cli: r.cli, kube: r.kube, from: r.from, cluster: plan.cluster}
		restore.given = func(string) bool { return false }
		return restore.useSnapshot(ctx, plan)
	case !plan.uses(r.from):
		return fmt.Errorf("%s is a member in memory, and the operator chooses among those itself: remove --from", r.from)
	}
	return nil
}

// show prints the plan, in a preview with the next step. It returns an error if the plan must not be carried out.
func (r *recoverRequest) show(plan *recoveryPlan) error {
	refusal := plan.check(r.expect)
	if r.yes || refusal != nil && r.output == "text" {
		return cmp.Or(r.print(rendering{text: func(p page) string { return plan.text(p) + "\n" }}, "text"), refusal)
	}
	preview := rendering{object: plan.cluster.Status.Recovery, text: func(p page) string {
		return plan.text(p) + plan.nextText(p) + "\nThis is a preview: nothing was changed.\n"
	}}
	if loss := plan.cluster.Status.QuorumLoss.DeepCopy(); loss != nil {
		loss.Data, loss.Others = plan.data, plan.others()
		preview.object = loss
	}
	return cmp.Or(r.print(preview, r.output), refusal)
}

func (r *recoverRequest) carryOut(ctx context.Context, plan *recoveryPlan) error {
	if !plan.joins || r.force || len(r.nodesOff) > 0 {
		if warning := plan.newerDataWarning(); warning != "" && r.expect+r.from+namedSource(&plan.ask) == "" {
			return fmt.Errorf("%s, so nothing was changed. Repair the members, or agree to the snapshot with: %s", warning, plan.next)
		}
		if err := r.request(ctx, plan.cluster, &plan.ask); err != nil {
			return err
		}
	}
	return r.follow(ctx, plan.cluster, plan.ask.Token, !plan.joins)
}

func (r *recoverRequest) get(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	c := &v1alpha2.EtcdCluster{}
	err := r.kube.Get(ctx, r.key, c)
	if apierrors.IsNotFound(err) {
		return nil, clusterNotFound(ctx, r.kube, r.key)
	}
	if err != nil {
		return nil, fmt.Errorf("get EtcdCluster: %w", err)
	}
	return c, nil
}
