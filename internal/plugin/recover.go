package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// recoverRequest is a call of the command "recover", or of "restore --in-place".
type recoverRequest struct {
	*cli
	kube     client.Client
	key      types.NamespacedName
	yes      bool
	timeout  time.Duration
	output   string
	snapshot string
	ask      v1alpha2.RecoverySpec
}

func recoverCommand(s *cli) *cobra.Command {
	r, drill := &recoverRequest{cli: s}, false
	cmd := &cobra.Command{
		Use:   "recover CLUSTER",
		Short: "Show what is left after a loss of quorum, and recover the cluster",
		Long: `Show what is left of a cluster that has lost its quorum, and which writes a recovery may lose. With --yes, recover it.

The operator stops all members, compares their write-ahead logs, and forms the cluster again from the newest data. The
cluster keeps its name, Services, certificates and users. The old volumes are set aside, and nothing is written to them.

A cluster whose members can still come back is not recovered: repair them instead. If you know that a node is switched
off, name it with --node-off. Only --force gives up members that could come back, with the data that only they have.

With --drill, the command rehearses this on a copy of a cluster that serves. It creates the copy from a snapshot, deletes
the volumes of a majority, recovers it, compares its data, and deletes it. This needs as much room as the cluster itself.`,
		Example: `  kubectl etcd recover demo
  kubectl etcd recover demo --yes
  kubectl etcd recover demo --yes --node-off worker-2 --node-off worker-3
  kubectl etcd recover demo --yes --from nightly-20261121-020000
  kubectl etcd recover demo --drill`,
		Annotations: requiresRights("`get` on `etcdclusters`; with `--yes` also `patch`. With `--drill`, the rights of `snapshot save` and of " +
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
	flags.StringVar(&r.snapshot, "from", "", "EtcdSnapshot to recover from, instead of the newest data")
	flags.StringArrayVar(&r.ask.NodesOff, "node-off", nil, "Node that is switched off, although Kubernetes only sees that it does not respond")
	flags.BoolVar(&r.ask.Force, "force", false, "Give up members that could still come back")
	flags.DurationVar(&r.timeout, "timeout", 10*time.Minute,
		"How long to wait until the cluster serves again; with --drill, the limit for each wait, 30m unless set")
	outputFlag(cmd, &r.output, "text", "json", "yaml")
	_ = cmd.RegisterFlagCompletionFunc("from", s.completeSnapshot)
	return cmd
}

func (r *recoverRequest) run(ctx context.Context) error {
	c, err := r.get(ctx)
	if err != nil {
		return err
	}
	loss := c.Status.QuorumLoss
	switch {
	case loss == nil && resource.ActiveRecovery(c) != nil && r.yes:
		return r.join(ctx, c)
	case loss == nil:
		return r.print(rendering{text: func(p page) string { return p.commands(noLossText(c)) }, object: c.Status.Recovery}, r.output)
	case !r.yes:
		return r.print(rendering{text: func(p page) string { return quorumLossText(c, p) }, object: loss}, r.output)
	}
	if r.ask.Token = loss.Token; r.snapshot != "" {
		restore := &restoreRequest{cli: r.cli, kube: r.kube, from: r.snapshot, cluster: c}
		restore.given = func(string) bool { return false }
		if err := restore.nameSnapshot(ctx, &r.ask); err != nil {
			return err
		}
	}
	if err := r.request(ctx, c); err != nil {
		return err
	}
	return r.follow(ctx, loss.Token)
}

// join follows a recovery that has begun. Nodes that are off, and --force, can still be added to it.
func (r *recoverRequest) join(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	current := c.Status.Recovery.Request
	if asked := c.Spec.Recovery; asked != nil && asked.Token == current.Token {
		current = *asked.DeepCopy()
	}
	if r.ask.Force || len(r.ask.NodesOff) > 0 {
		current.Force, current.NodesOff = current.Force || r.ask.Force, append(current.NodesOff, r.ask.NodesOff...)
		slices.Sort(current.NodesOff)
		current.NodesOff = slices.Compact(current.NodesOff)
		r.ask = current
		if err := r.request(ctx, c); err != nil {
			return err
		}
	}
	return r.follow(ctx, current.Token)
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

// request writes r.ask into spec.recovery, which makes the operator begin the recovery.
func (r *recoverRequest) request(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	changed := c.DeepCopy()
	changed.Spec.Recovery = &r.ask
	if err := r.kube.Patch(ctx, changed, client.MergeFrom(c)); err != nil {
		return fmt.Errorf("request the recovery of %s: %w", c.Name, err)
	}
	return nil
}

const (
	// refusalPatience is how long follow waits before it treats a refusal by the operator as final.
	refusalPatience = 10 * time.Second
	// refusedRecovery begins the part of the operator's message that says why it does not accept the request.
	refusedRecovery = "spec.recovery has no effect: "
)

// follow prints what the operator does until the cluster serves again. If the operator refuses the request, follow removes it from the
// spec: otherwise it could take effect later, when nobody expects it.
func (r *recoverRequest) follow(ctx context.Context, token string) error {
	line, began := r.progressLine(), r.Clock.Now()
	line.keep = true
	defer line.end()
	text := "waiting for the operator"
	var c *v1alpha2.EtcdCluster
	err := r.await(ctx, r.timeout, func() (done bool, err error) {
		if c, err = r.get(ctx); err != nil {
			return false, err
		}
		if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
			text = ready.Message
		}
		line.update(text, "")
		if recovery := c.Status.Recovery; recovery != nil && recovery.Request.Token == token {
			return r.isServing(ctx, c)
		}
		_, why, refused := strings.Cut(text, refusedRecovery)
		if refused && r.Clock.Since(began) > refusalPatience {
			return false, errors.Join(fmt.Errorf("the operator does not recover %s: %s", c.Name, why), r.takeBack(ctx, c))
		}
		return false, nil
	}, func() error {
		return fmt.Errorf("%s does not serve yet after %s, and the operator continues: %s", r.key.Name, r.timeout, text)
	})
	if errors.Is(err, context.Canceled) {
		return fmt.Errorf("the operator continues the recovery; follow it again with \"kubectl etcd recover %s --yes\": %w", r.key.Name, err)
	}
	if err != nil {
		return err
	}
	return r.say(r.Out, "%s", recoveredText(c, r.Clock.Since(began)))
}

// isServing reports whether the recovered cluster serves. Once the operator has copied the request into the status, isServing removes it
// from the spec. Otherwise fields such as force would stay there, and apply to the next recovery too.
func (r *recoverRequest) isServing(ctx context.Context, c *v1alpha2.EtcdCluster) (bool, error) {
	recovery, asked := c.Status.Recovery, c.Spec.Recovery
	if recovery.Phase == v1alpha2.RecoveryFailed {
		return false, errors.Join(errors.New(recovery.Message), r.takeBack(ctx, c))
	}
	serves := recovery.ServingSince != nil && meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionAvailable)
	isRecorded := asked != nil && asked.Token == recovery.Request.Token && (serves || equality.Semantic.DeepEqual(*asked, recovery.Request))
	if isRecorded {
		return serves, r.takeBack(ctx, c)
	}
	return serves, nil
}

// takeBack removes spec.recovery. It does nothing if the EtcdCluster has changed since c was read.
func (r *recoverRequest) takeBack(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	changed := c.DeepCopy()
	changed.Spec.Recovery = nil
	err := r.kube.Patch(ctx, changed, client.MergeFromWithOptions(c, client.MergeFromWithOptimisticLock{}))
	if err != nil && !apierrors.IsConflict(err) {
		return fmt.Errorf("remove spec.recovery from the EtcdCluster: %w", err)
	}
	return nil
}
