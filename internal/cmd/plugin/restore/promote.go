package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// promoteOptions holds the flags and clients of one invocation of "promote".
type promoteOptions struct {
	*cli.Session
	kube      client.Client
	key       types.NamespacedName
	force     bool
	overwrite string
	timeout   optionalDuration
}

func promoteCommand(s *cli.Session) *cobra.Command {
	r := &promoteOptions{Session: s}
	cmd := &cobra.Command{
		Use:   "promote STANDBY",
		Short: "Promote a standby, for a switchover or failover",
		Long: `Promote a standby. It applies what is left in the archive, and starts serving clients. This cannot be undone.

For a switchover, pause the primary first. Its archive then gets an end record, which proves that no write is lost.
Without that record, or if another timeline is newer, the command only shows the possible data loss, unless you add --force.
It cannot stop the primary.

The spec stays as it is, so the manifest of the standby remains valid. Users and passwords stay as on the primary.`,
		Example: "  kubectl etcd promote demo --dry-run\n  kubectl etcd promote demo\n  kubectl etcd promote demo --force",
		Annotations: cli.RequiresPermissions("`get` and `patch` on `etcdclusters`; to look for newer data, `list` on `etcdsnapshots` and " +
			"`etcdsnapshotschedules`, and `get` on the Secrets of the store"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			what := v1alpha2.Overwrite(r.overwrite)
			if cmd.Flags().Changed("overwrite") && what != v1alpha2.OverwriteRoot && what != v1alpha2.OverwriteAll {
				return errors.New("--overwrite must be root or all")
			}
			if r.key, err = s.ClusterKey(args[0]); err != nil {
				return err
			}
			if r.kube, err = s.Kubernetes(); err != nil {
				return err
			}
			return r.run(cmd.Context())
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&r.force, "force", false, "Promote without proof that no write is lost, and discard the writes that the standby lacks")
	s.DryRunFlag(cmd)
	flags.StringVar(&r.overwrite, "overwrite", "", "Apply spec.auth over the primary's auth data: root (only the root password) or all")
	r.timeout.Duration = 10 * time.Minute
	flags.Var(&r.timeout, "timeout", "How long to wait until the cluster serves"+growsWithQuota)
	return cmd
}

// promotion is the expected result of a promotion.
type promotion struct {
	v1alpha2.StandbyStatus
	unchecked []string // the backups that could not be checked for newer data
	overwrite v1alpha2.Overwrite

	overwritingRootSuffices bool // --overwrite root removes Comparison.Obstacle
}

func (r *promoteOptions) run(ctx context.Context) error {
	c, err := remote.GetCluster(ctx, r.kube, r.key)
	if err != nil {
		return err
	}
	p := promotion{StandbyStatus: *cmp.Or(c.Status.Standby, &v1alpha2.StandbyStatus{}).DeepCopy()}
	switch {
	case c.Status.Promotion != nil:
		return fmt.Errorf("%[1]s is already promoted: see kubectl etcd status %[1]s", c.Name)
	case !intent.IsStandby(c):
		return fmt.Errorf("%[1]s is not a standby: see kubectl etcd status %[1]s", c.Name)
	case p.Reached == nil, p.Comparison == nil:
		return fmt.Errorf("%s has no data yet: %s", c.Name, cmp.Or(p.Message, "the operator has not reported on it"))
	}
	p.Ended = p.Ended && r.Clock.Since(p.Reached.Time.Time) <= archive.EndLifetime // the status is stale if the operator is down
	p.overwrite = cmp.Or(v1alpha2.Overwrite(r.overwrite), intent.OverwriteOf(c))
	ofSpec := model.Standby{Wanted: true, TLSPending: !intent.HasReachedTLSStage(c), Paused: remote.DesiredMembers(c) == 0}
	p.Comparison.Obstacle = cmp.Or(bootstrap.StandbyUnfitReason(ofSpec), p.Comparison.Obstacle)
	check := bootstrap.PromotionCheck{Standby: observe.SiteOf(c), AuthOn: !p.Comparison.AuthOff}
	p.overwritingRootSuffices = bootstrap.StandbyUnfitReason(ofSpec) == "" && check.OverwritingRootSuffices()
	r.findNewer(ctx, c, &p)
	if err := r.Print(cli.Result{Text: p.text}, "text"); err != nil {
		return err
	}
	return r.execute(ctx, c, p)
}

func (r *promoteOptions) execute(ctx context.Context, c *v1alpha2.EtcdCluster, p promotion) error {
	if err := r.refusal(p); err != nil {
		return err
	}
	if r.DryRun {
		if err := r.CheckOnServer(func() error { return r.submit(ctx, c) }); err != nil {
			return err
		}
		return r.Fprintf(r.Out, "Nothing was changed. Without --dry-run, %s is promoted.\n", c.Name)
	}
	if err := r.submit(ctx, c); err != nil {
		return err
	}
	return r.follow(ctx, c)
}

func (r *promoteOptions) refusal(p promotion) error {
	name := r.key.Name
	force := "use: kubectl etcd promote " + name + " --force"
	if r.overwrite != "" {
		force += " --overwrite " + r.overwrite
	}
	replacesRoot := r.overwrite != "" && p.overwritingRootSuffices
	enablesAuth := p.overwrite == v1alpha2.OverwriteAll && p.Comparison.AuthOff
	isAccepted := replacesRoot || enablesAuth
	switch {
	case p.Comparison.Obstacle != "" && !isAccepted:
		return fmt.Errorf("%s would not serve, so nothing was changed: %s", name, p.Comparison.Obstacle)
	case r.force:
		return nil
	case len(p.Comparison.Newer) > 0:
		return fmt.Errorf("%s lacks the data of a newer timeline, so nothing was changed. Restore that one instead; to discard it, %s",
			name, force)
	case p.Ended:
		return nil
	}
	advice := "Pause the primary, and try again in a moment; if it is lost"
	if p.Message != "" {
		advice = "Repair the problem first, because the archive may have more than the standby; if that is impossible"
	}
	return fmt.Errorf("%s has no recent end record of its primary, so nothing was changed. %s, %s", name, advice, force)
}

// submit requests the promotion with annotations. They contain the UID, so they have no effect if c was recreated meanwhile.
func (r *promoteOptions) submit(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	annotated := c.DeepCopy()
	metav1.SetMetaDataAnnotation(&annotated.ObjectMeta, v1alpha2.AnnotationPromote, string(c.UID))
	if what := v1alpha2.Overwrite(r.overwrite); what != "" {
		metav1.SetMetaDataAnnotation(&annotated.ObjectMeta, v1alpha2.AnnotationOverwriteAccess, intent.OverwriteRequest(c, what))
	}
	if err := r.kube.Patch(ctx, annotated, client.MergeFrom(c), cli.FieldOwner); err != nil {
		return fmt.Errorf("promote %s: %w", c.Name, err)
	}
	return nil
}

func (p promotion) text(page ui.Page) string {
	var out strings.Builder
	field := func(label, text string, with ui.Paint) { out.WriteString(page.Field(label, text, with)) }
	field("Data", status.PointText(p.Reached), ui.Plain)
	for _, end := range p.Comparison.Newer {
		out.WriteString(status.NewerText(end, page))
	}
	switch {
	case len(p.Comparison.Newer) > 0:
		field("Loss", "all writes of the newer timelines", ui.Red)
	case p.Ended:
		field("Loss", "none, if the primary has stayed paused since then. Do not resume it", ui.Plain)
	}
	if !p.Ended {
		field("Loss", "writes since "+ui.Time(p.Reached.Time.Time)+" may be missing", ui.Yellow)
	}
	if p.Message != "" {
		field("Problem", p.Message, ui.Red)
	}
	for _, text := range p.unchecked {
		field("Unknown", text, ui.Yellow)
	}
	out.WriteString(status.DifferencesText(p.Comparison, page))
	if access := p.accessText(); access != "" {
		field("Access", access, ui.Plain)
	}
	if !p.Ended {
		field("Warning", "risk of split brain: the primary may still be running. Keep clients away from it", ui.Yellow)
	}
	return out.String() + "\n"
}

func (p promotion) accessText() string {
	switch {
	case p.Comparison.AuthOff || p.Comparison.Since == nil:
		return ""
	case p.overwrite == v1alpha2.OverwriteAll:
		return "spec.auth and its Secrets replace the users, roles and passwords of the primary"
	case p.overwrite == v1alpha2.OverwriteRoot:
		return "users, roles and passwords stay as on the primary, but root gets the password in its Secret"
	}
	return "users, roles and passwords stay as on the primary"
}

func (r *promoteOptions) follow(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	line, began, text := ui.NewProgress(r.ErrOut), r.Clock.Now(), "waiting for the operator"
	before, timeout := status.PublishedSummary(c).Message, r.timeout.forCluster(c)
	err := r.Await(ctx, timeout, func() (done bool, err error) {
		if c, err = remote.GetCluster(ctx, r.kube, r.key); err != nil {
			return false, err
		}
		if intent.IsStandby(c) && !intent.AsksForPromotion(c) {
			return false, fmt.Errorf("%w: run the command again", errRequestRemoved)
		}
		if message := status.PublishedSummary(c).Message; message != before {
			text = message
		}
		line.Update(text, "")
		return isAvailable(c), nil
	}, func() error { return fmt.Errorf("%s does not serve after %s: %s", r.key.Name, timeout, text) })
	line.End()
	switch {
	case errors.Is(err, errRequestRemoved):
		return err
	case err != nil:
		return fmt.Errorf("%w\nThe promotion continues. Follow it with: kubectl etcd status %s -w", err, r.key.Name)
	}
	return r.Fprintf(r.Out, "%s serves, %s after the request. Its data: %s.\n"+
		"Its manifest stays valid. Once the former primary is gone, remove spec.standby and spec.bootstrap.\n",
		c.Name, ui.Duration(r.Clock.Since(began)), status.PointText(c.Status.RestoredFrom))
}

var errRequestRemoved = errors.New("the annotation with the request was removed before the operator had read it")
