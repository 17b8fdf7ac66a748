package plugin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
)

// rolloutRequest is a call of the command "upgrade" or "restart".
type rolloutRequest struct {
	*cli
	kube     client.Client
	key      types.NamespacedName
	planOnly bool
	yes      bool
	watch    bool
	timeout  time.Duration
	output   string

	change   func(*v1alpha2.EtcdCluster) // applies the requested change to the cluster
	question string                      // asked before the change; empty if no confirmation is needed
}

func upgradeCommand(s *cli) *cobra.Command {
	r := &rolloutRequest{cli: s}
	var to string
	cmd := &cobra.Command{
		Use:   "upgrade CLUSTER --to VERSION",
		Short: "Upgrade or downgrade etcd, or only show the plan for that",
		Long: `Upgrade or downgrade etcd: one minor version up, one minor version down, or to another patch.

The command first shows what the operator would do: the checks, the order of the members, and its first decision. With
--plan, it ends there. Otherwise it sets spec.version, after a question or directly with --yes, and the operator
updates the members. If a member does not start with the new version, the operator rolls back. With --watch, the
command follows the rollout to its end. Scripts need --yes, because nobody answers the question there.

Exit codes with --plan:
  0  the operator would begin now
  1  the change would be rejected, or an error
  2  the operator would have to wait for something first`,
		Example: `  kubectl etcd upgrade demo --to 3.7.3 --plan
  kubectl etcd upgrade demo --to 3.7.3 --watch
  kubectl etcd upgrade demo --to 3.6.16 --yes     # downgrade by a minor version`,
		Annotations:       requiresRights(readRights + "; without `--plan` also `patch` on `etcdclusters`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			to = strings.TrimPrefix(to, "v")
			r.change = func(c *v1alpha2.EtcdCluster) { c.Spec.Version = to }
			r.question = "Change the version to " + to + "?"
			return r.run(cmd.Context(), args[0])
		},
	}
	r.addFlags(cmd)
	cmd.Flags().StringVar(&to, "to", "", "Version of etcd, for example 3.7.3")
	_ = cmd.MarkFlagRequired("to") // fails only for a flag that does not exist
	completion(cmd, "to", newestVersions()...)
	return cmd
}

// newestVersions returns the newest known version of each minor version.
func newestVersions() []string {
	all := make([]string, len(plan.Minors))
	for i, r := range plan.Minors {
		all[i] = fmt.Sprintf("%s.%d", r.Of.MinorString(), r.NewestPatch)
	}
	return all
}

func restartCommand(s *cli) *cobra.Command {
	r := &rolloutRequest{cli: s}
	cmd := &cobra.Command{
		Use:   "restart CLUSTER",
		Short: "Restart the members of a cluster, one after the other",
		Long: `Restart the members of a cluster, one after the other and the leader last, while the others serve. The command sets
the annotation kubectl.kubernetes.io/restartedAt, as for a Deployment, and the operator restarts the members.

Use this command also to retry a failed rollout with the same settings. A cluster with one or two members is
unavailable during the restart, so the command asks for a confirmation.`,
		Example: `  kubectl etcd restart demo --watch
  kubectl etcd restart demo --plan`,
		Annotations:       requiresRights(readRights + "; without `--plan` also `patch` on `etcdclusters`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			at := s.Clock.Now().UTC().Format(time.RFC3339)
			r.change = func(c *v1alpha2.EtcdCluster) {
				metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, at)
			}
			return r.run(cmd.Context(), args[0])
		},
	}
	r.addFlags(cmd)
	return cmd
}

func (r *rolloutRequest) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&r.planOnly, "plan", false, "Show what the operator would do, and change nothing")
	flags.BoolVarP(&r.watch, "watch", "w", false, "Follow the rollout until it is finished, or has failed")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Do not ask for a confirmation")
	flags.DurationVar(&r.timeout, "timeout", time.Hour, "How long to follow the rollout with --watch")
	outputFlag(cmd, &r.output, "text", "json", "yaml")
}

func (r *rolloutRequest) run(ctx context.Context, arg string) error {
	o, err := r.observe(ctx, arg)
	if err != nil {
		return err
	}
	notes := r.readSnapshots(ctx, o)
	p := buildProposal(o, r.change)
	p.Notes = append(p.Notes, notes...)
	if err := r.dryRun(ctx, o, &p); err != nil {
		return err
	}
	if err := r.print(rendering{text: func(at page) string { return proposalText(p, at) }, object: p}, r.output); err != nil {
		return err
	}
	changesNothing := p.First != nil && len(p.Order) == 0 && !p.TakenBack
	switch {
	case p.Refused != "":
		return Exit(ExitError)
	case r.planOnly && p.mustWait():
		return Exit(ExitDegraded)
	case r.planOnly, changesNothing:
		return nil
	}
	return r.apply(ctx, o.cluster, p)
}

func (r *rolloutRequest) observe(ctx context.Context, arg string) (o *observation, err error) {
	if r.key, err = r.cli.key(arg); err != nil {
		return nil, err
	}
	if r.kube, _, _, err = r.connect(); err != nil {
		return nil, err
	}
	obs, err := r.newObserver()
	if err != nil {
		return nil, err
	}
	return obs.observe(ctx, r.key)
}

// readSnapshots reads the snapshots of the cluster. If the user may not read them, it returns a note.
func (r *rolloutRequest) readSnapshots(ctx context.Context, o *observation) (notes []string) {
	if o.state == nil {
		return nil
	}
	switch err := o.state.ReadSnapshots(ctx, r.kube); {
	case apierrors.IsForbidden(err):
		return []string{"you may not read EtcdSnapshots, so this plan assumes that no snapshot is being taken"}
	case err != nil:
		return []string{"cannot see the snapshots of the cluster: " + shortError(err)}
	}
	return nil
}

// mustWait reports whether the operator would have to wait before its first step.
func (p Proposal) mustWait() bool { return p.First != nil && p.First.Step == "" && len(p.Order) > 0 }

// dryRun sends the change to the API server without applying it. It records a rejection in p, and adds a note if another tool, such as
// Argo CD, may revert the change.
func (r *rolloutRequest) dryRun(ctx context.Context, o *observation, p *Proposal) error {
	err := r.patch(ctx, o.cluster, client.DryRunAll)
	switch {
	case apierrors.IsInvalid(err):
		p.Refused, p.First, p.Notes = strings.Join(ruleMessages(err), "; "), nil, nil
	case apierrors.IsForbidden(err):
		p.Notes = append(p.Notes, "you may not change this EtcdCluster: "+shortError(err))
	case err != nil:
		return err
	}
	if note := fieldManagersNote(o.cluster); note != "" && p.FromVersion != p.ToVersion {
		p.Notes = append(p.Notes, note)
	}
	return nil
}

// invalidValuePrefix matches the text that the API server adds before the message of a validation rule.
var invalidValuePrefix = regexp.MustCompile(`^Invalid value: ("[^"]*": )?`)

// ruleMessages returns the messages of the API's validation rules.
func ruleMessages(err error) (all []string) {
	var status apierrors.APIStatus
	if errors.As(err, &status) && status.Status().Details != nil {
		for _, c := range status.Status().Details.Causes {
			all = append(all, invalidValuePrefix.ReplaceAllString(c.Message, ""))
		}
	}
	if len(all) == 0 {
		all = []string{err.Error()}
	}
	return all
}

func (r *rolloutRequest) patch(ctx context.Context, c *v1alpha2.EtcdCluster, opts ...client.PatchOption) error {
	wanted := c.DeepCopy()
	r.change(wanted)
	if err := r.kube.Patch(ctx, wanted, client.MergeFrom(c), opts...); err != nil {
		return fmt.Errorf("change EtcdCluster %s: %w", c.Name, err)
	}
	return nil
}

// apply makes the change, and follows the rollout with --watch.
func (r *rolloutRequest) apply(ctx context.Context, c *v1alpha2.EtcdCluster, p Proposal) error {
	if p.Outage != "" || r.question != "" {
		if err := r.confirm(strings.TrimSpace(r.question + " " + p.outageWarning())); err != nil {
			return err
		}
	}
	if err := r.patch(ctx, c); err != nil {
		return err
	}
	if !r.watch {
		return r.say(r.ErrOut, "The change is requested. Follow it with: kubectl etcd status %s -w\n", c.Name)
	}
	return r.followRollout(ctx)
}

// outageWarning returns the warning that a user has to confirm, or "" if there is no outage.
func (p Proposal) outageWarning() string {
	if p.Outage == "" {
		return ""
	}
	return "This causes an outage: " + p.Outage + "."
}

// confirm asks the user on a terminal. Without a terminal, it requires --yes.
func (r *rolloutRequest) confirm(question string) error {
	if r.yes {
		return nil
	}
	file, ok := r.In.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return errors.New("nothing was changed: add --yes to confirm")
	}
	_, _ = fmt.Fprintf(r.ErrOut, "\n%s [y/N] ", question)
	answer, err := bufio.NewReader(file).ReadString('\n')
	if err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer != "y" && answer != "yes" {
		return errors.New("nothing was changed")
	}
	return nil
}
