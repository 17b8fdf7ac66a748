package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// rolloutOptions holds the flags and clients of "upgrade" or "restart".
type rolloutOptions struct {
	*cli.Session
	kube    client.Client
	key     types.NamespacedName
	plan    bool
	yes     bool
	watch   bool
	timeout time.Duration
	output  string

	change   func(*v1alpha2.EtcdCluster) // applies the requested change to the cluster
	options  []client.PatchOption
	question string // asked before the change; empty if no confirmation is needed
	withheld string // see remote.Observation.WithheldVersion
}

func (r *rolloutOptions) run(ctx context.Context, arg string) error {
	r.DryRun = r.DryRun || r.plan
	o, err := r.observe(ctx, arg)
	if err != nil {
		return err
	}
	notes := r.readSnapshots(ctx, o)
	r.withheld = o.WithheldVersion
	p := Propose(o, r.change)
	p.Notes = append(p.Notes, notes...)
	if err := r.dryRun(ctx, o, &p); err != nil {
		return err
	}
	if err := r.Print(cli.Result{Text: p.Text, Object: p}, r.output); err != nil {
		return err
	}
	changesNothing := p.First != nil && len(p.Order) == 0 && !p.CancelsPending && r.withheld == ""
	switch {
	case p.Refused != "":
		return cli.Exit(cli.ExitError)
	case r.DryRun && p.mustWait():
		return cli.Exit(cli.ExitDegraded)
	case r.DryRun, changesNothing:
		return nil
	}
	return r.apply(ctx, o.Cluster, p)
}

func (r *rolloutOptions) observe(ctx context.Context, arg string) (o *remote.Observation, err error) {
	if r.key, err = r.ClusterKey(arg); err != nil {
		return nil, err
	}
	if r.kube, err = r.Kubernetes(); err != nil {
		return nil, err
	}
	obs, err := r.NewObserver()
	if err != nil {
		return nil, err
	}
	return obs.Observe(ctx, r.key)
}

// readSnapshots reads the snapshots of the cluster. If the user may not read them, it returns a note.
func (r *rolloutOptions) readSnapshots(ctx context.Context, o *remote.Observation) (notes []string) {
	if o.State == nil {
		return nil
	}
	switch err := o.State.ReadSnapshots(ctx, r.kube); {
	case apierrors.IsForbidden(err):
		return []string{"you lack permission to read EtcdSnapshots, so this plan assumes that no snapshot is being taken"}
	case err != nil:
		return []string{"cannot see the snapshots of the cluster: " + remote.ShortError(err)}
	}
	return nil
}

// mustWait reports whether the operator would have to wait before its first step.
func (p Proposal) mustWait() bool { return p.First != nil && p.First.Step == "" && len(p.Order) > 0 }

// dryRun sends the change to the API server without applying it. It records a rejection in p, and adds a note if another tool, such as
// Argo CD, may revert the change.
func (r *rolloutOptions) dryRun(ctx context.Context, o *remote.Observation, p *Proposal) error {
	err := r.patch(ctx, o.Cluster, client.DryRunAll)
	switch {
	case apierrors.IsInvalid(err):
		p.Refused = strings.Join(ruleMessages(err), "; ")
		p.First = nil
		p.Notes = nil
	case apierrors.IsForbidden(err) && r.DryRunMode != dryrun.Server:
		p.Notes = append(p.Notes, "you lack permission to change this EtcdCluster: "+remote.ShortError(err))
	case err != nil:
		return err
	}
	if p.FromVersion != p.ToVersion {
		p.checkManifest(o.Cluster)
	}
	return nil
}

// invalidValuePrefix matches the text that the API server adds before the message of a validation rule.
var invalidValuePrefix = regexp.MustCompile(`^Invalid value: ("[^"]*": )?`)

// ruleMessages returns the messages of the API's validation rules.
func ruleMessages(err error) (all []string) {
	var refusal apierrors.APIStatus
	if errors.As(err, &refusal) && refusal.Status().Details != nil {
		for _, c := range refusal.Status().Details.Causes {
			all = append(all, invalidValuePrefix.ReplaceAllString(c.Message, ""))
		}
	}
	if len(all) == 0 {
		all = []string{err.Error()}
	}
	return all
}

func (r *rolloutOptions) patch(ctx context.Context, c *v1alpha2.EtcdCluster, opts ...client.PatchOption) error {
	c = c.DeepCopy()
	c.Spec.Version = cmp.Or(r.withheld, c.Spec.Version)
	desired := c.DeepCopy()
	r.change(desired)
	if err := r.kube.Patch(ctx, desired, client.MergeFrom(c), append(opts, r.options...)...); err != nil {
		return fmt.Errorf("change EtcdCluster %s: %w", c.Name, err)
	}
	return nil
}

// apply makes the change, and follows the rollout with --watch.
func (r *rolloutOptions) apply(ctx context.Context, c *v1alpha2.EtcdCluster, p Proposal) error {
	if !r.yes && (p.Outage != "" || r.question != "") {
		if err := r.Confirm(ctx, strings.TrimSpace(r.question+" "+p.outageWarning())); err != nil {
			return err
		}
	}
	if err := r.patch(ctx, c); err != nil {
		return err
	}
	if !r.watch {
		if err := r.WatchForRevert(ctx, c, func() error { return r.readChanged(ctx, &v1alpha2.EtcdCluster{}) }); err != nil {
			return err
		}
		return r.Fprintf(r.ErrOut, "The change is requested. Follow it with: kubectl etcd status %s -w\n", c.Name)
	}
	return r.followRollout(ctx)
}

// readChanged reads the cluster into c, and fails if it no longer has the requested change.
func (r *rolloutOptions) readChanged(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	switch err := r.kube.Get(ctx, r.key, c); {
	case apierrors.IsNotFound(err):
		return fmt.Errorf("EtcdCluster %s was deleted", r.key.Name)
	case err != nil:
		return fmt.Errorf("get EtcdCluster: %w", err)
	}
	c.Spec.Version = intent.WantedVersion(c)
	intent.AnnotateRestart(c)
	desired := c.DeepCopy()
	r.change(desired)
	if !equality.Semantic.DeepEqual(c, desired) {
		return cli.RevertedError(c)
	}
	return nil
}

// outageWarning returns the warning that a user has to confirm, or "" if there is no outage.
func (p Proposal) outageWarning() string {
	if p.Outage == "" {
		return ""
	}
	return "This causes an outage: " + p.Outage + "."
}

// followRollout prints what the operator does, one line per change with the elapsed time, until all members are
// updated.
func (r *rolloutOptions) followRollout(ctx context.Context) error {
	began := r.Clock.Now()
	last := ""
	observed := false // the operator has acted on the change
	line := ui.NewProgress(r.ErrOut)
	line.Keep = true
	defer line.End()
	return r.Await(ctx, r.timeout, func() (bool, error) {
		c := &v1alpha2.EtcdCluster{}
		if err := r.readChanged(ctx, c); err != nil {
			return false, err
		}
		rollout, err := status.RolloutOutcome(c)
		text := rollout.Text
		if rollout.Unobserved && observed {
			text = "all members are updated: waiting for the operator to record it"
		}
		observed = observed || !rollout.Unobserved
		if text != last {
			last = text
			line.Update(fmt.Sprintf("%5s  %s", ui.Seconds(int64(r.Clock.Since(began).Seconds())), text), "")
		}
		return rollout.Done, err
	}, func() error {
		return fmt.Errorf("the rollout did not finish within %s, and continues in the background: %s", r.timeout, last)
	})
}
