package restore

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/plugin/status"
	"github.com/cozystack/etcd-operator/internal/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/remote"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// promoteRequest is a call of the command "promote".
type promoteRequest struct {
	*cli.Session
	kube    client.Client
	key     types.NamespacedName
	force   bool
	timeout time.Duration
}

func promoteCommand(s *cli.Session) *cobra.Command {
	r := &promoteRequest{Session: s}
	cmd := &cobra.Command{
		Use:   "promote STANDBY",
		Short: "Make a standby serve",
		Long: `Make a standby serve, with all that it can still get from the archive. This cannot be undone.

For a planned switch, pause the primary first. Its archive then gets an end record, which proves that no write is lost.
Without that record, the command only says what may be lost, unless you add --force. It cannot stop the primary.`,
		Example:           "  kubectl etcd promote demo\n  kubectl etcd promote demo --force",
		Annotations:       cli.RequiresRights("`get` and `patch` on `etcdclusters`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if r.key, err = s.ClusterKey(args[0]); err != nil {
				return err
			}
			if r.kube, err = s.Kubernetes(); err != nil {
				return err
			}
			return r.run(cmd.Context())
		},
	}
	cmd.Flags().BoolVar(&r.force, "force", false, "Promote without the primary's end record, and give up the writes that the archive lacks")
	cmd.Flags().DurationVar(&r.timeout, "timeout", 10*time.Minute, "How long to wait until the cluster serves")
	return cmd
}

func (r *promoteRequest) run(ctx context.Context) error {
	c, err := remote.GetCluster(ctx, r.kube, r.key)
	if err != nil {
		return err
	}
	st := cmp.Or(c.Status.Standby, &v1alpha2.StandbyStatus{})
	switch {
	case !resource.IsStandby(c):
		return fmt.Errorf("%[1]s is no standby, or is promoted already: see kubectl etcd status %[1]s", c.Name)
	case st.Reached == nil:
		return fmt.Errorf("%s has no data yet: %s", c.Name, cmp.Or(st.Message, "the operator has not reported on it"))
	}
	st.Ended = st.Ended && r.Clock.Since(st.Reached.Time.Time) <= archive.EndLifetime // the status stands still without the operator
	if err := r.Print(cli.Result{Text: func(p ui.Page) string { return promotionText(st, p) }}, "text"); err != nil {
		return err
	}
	if !st.Ended && !r.force {
		advice := "Pause the primary, and try again in a moment; if it is lost"
		if st.Message != "" {
			advice = "Repair the problem first, because the archive may have more than the standby; if that is impossible"
		}
		return fmt.Errorf("%[1]s has no recent end record of its primary, so nothing was changed. %[2]s, use: kubectl etcd promote %[1]s --force",
			c.Name, advice)
	}
	promoted := c.DeepCopy()
	promoted.Spec.Standby = false
	if err := r.kube.Patch(ctx, promoted, client.MergeFrom(c)); err != nil {
		return fmt.Errorf("promote %s: %w", c.Name, err)
	}
	return r.follow(ctx, c)
}

func promotionText(st *v1alpha2.StandbyStatus, p ui.Page) string {
	out := p.Field("Data", status.PointText(st.Reached), ui.Plain)
	if st.Ended {
		return out + p.Field("Loss", "none, if the primary has stayed paused since then. Do not resume it", ui.Plain) + "\n"
	}
	out += p.Field("Loss", "writes since "+ui.Time(st.Reached.Time.Time)+" may be missing", ui.Yellow)
	if st.Message != "" {
		out += p.Field("Problem", st.Message, ui.Red)
	}
	return out + p.Field("Warning", "the primary may still run: keep its clients away, or both clusters take writes", ui.Yellow) + "\n"
}

func (r *promoteRequest) follow(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	line, began, text := ui.NewProgress(r.ErrOut), r.Clock.Now(), "waiting for the operator"
	err := r.Await(ctx, r.timeout, func() (done bool, err error) {
		if c, err = remote.GetCluster(ctx, r.kube, r.key); err != nil {
			return false, err
		}
		if c.Status.Standby == nil {
			text = status.PublishedAnswer(c).Message
		}
		line.Update(text, "")
		return serves(c), nil
	}, func() error { return fmt.Errorf("%s does not serve after %s: %s", r.key.Name, r.timeout, text) })
	if line.End(); err != nil {
		return fmt.Errorf("%w\nThe promotion goes on. Follow it with: kubectl etcd status %s -w", err, r.key.Name)
	}
	return r.Say(r.Out, "%s serves, %s after the request. Its data: %s.\nIf a manifest has spec.standby, remove it there too.\n",
		c.Name, ui.Duration(r.Clock.Since(began)), status.PointText(c.Status.RestoredFrom))
}
