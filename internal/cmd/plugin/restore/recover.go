package restore

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// recoverOptions holds the flags and clients of one invocation of "recover" or "restore --in-place".
type recoverOptions struct {
	*cli.Session
	confirmationFlags
	kube    client.Client
	key     types.NamespacedName
	yes     bool
	timeout optionalDuration
	output  string
	from    string

	lastSeen *v1alpha2.RecoveryStatus // in the last read of the cluster
}

// withResult runs an action that reports its progress as text. With -o json or yaml, that text goes to stderr, and stdout gets
// status.recovery.
func (r *recoverOptions) withResult(ctx context.Context, action func(context.Context) error) error {
	session, format := r.Session, r.output
	if !cli.IsMachineReadable(format) {
		return action(ctx)
	}
	r.Session = new(*session)
	r.Out = r.ErrOut
	r.output = "text"
	if err := action(ctx); err != nil {
		return err
	}
	return session.Print(cli.Result{Object: r.lastSeen}, format)
}

func (r *recoverOptions) run(ctx context.Context) error {
	if err := r.checkFlags(r.from); err != nil {
		return err
	}
	if r.cancel {
		return r.cancelRequests(ctx)
	}
	c, err := r.getAfterCancellation(ctx)
	if err != nil {
		return err
	}
	if c.Status.QuorumLoss == nil && unfinishedRequest(c) == nil {
		return r.Print(cli.Result{Text: func(p ui.Page) string { return p.ScopeCommands(noLossText(c)) }, Object: c.Status.Recovery}, r.output)
	}
	if intent.IsInitialRestore(c) {
		return fmt.Errorf("%[1]s is new, and is restoring its first data: see kubectl etcd status %[1]s", c.Name)
	}
	if intent.IsJoining(c) {
		return fmt.Errorf(`%s is joining another etcd: start its old members again. If their data is gone, make sure that none can start, `+
			`and first run: kubectl patch etcdclusters.%s %[1]s -n %[3]s --type=merge -p '{"spec":{"join":null}}'`,
			c.Name, v1alpha2.GroupVersion.Group, c.Namespace)
	}
	preview, err := r.preview(ctx, c)
	if err != nil {
		return err
	}
	if err := r.show(ctx, preview); err != nil {
		return err
	}
	if !r.yes {
		return r.CheckOnServer(func() error { return r.submitPreviewed(ctx, preview) })
	}
	if err := r.submitPreviewed(ctx, preview); err != nil {
		return err
	}
	return r.follow(ctx, preview.cluster, preview.request.Token, !preview.alreadyRequested)
}

// getAfterCancellation returns the cluster. With --yes, it first waits until the operator has finished a request that was just canceled.
// Otherwise the command would follow that request instead of submitting a new one.
func (r *recoverOptions) getAfterCancellation(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	if c, err := r.get(ctx); err != nil || !r.yes || !isRequestEnding(c) {
		return c, err
	}
	return r.awaitOperator(ctx, func(c *v1alpha2.EtcdCluster) bool { return !isRequestEnding(c) })
}

// isRequestEnding reports whether the operator has yet to process a cancellation, or to issue a new token after the last request. Each
// request needs an unused status.quorumLoss.token.
func isRequestEnding(c *v1alpha2.EtcdCluster) bool {
	loss := c.Status.QuorumLoss
	tokenUsed := loss != nil && unfinishedRequest(c) == nil && recoveryStatusFor(c, loss.Token) != nil
	return isBeingCanceled(c) || tokenUsed
}

// preview returns the preview of the pending or running request, or else of a new request.
func (r *recoverOptions) preview(ctx context.Context, c *v1alpha2.EtcdCluster) (preview *recoveryPreview, err error) {
	if current := unfinishedRequest(c); current != nil {
		preview, err = r.previewOfUnfinished(c, current)
	} else {
		preview = newPreview(c, r.addTo(v1alpha2.RecoverySpec{Token: c.Status.QuorumLoss.Token}))
		err = r.chooseSource(ctx, preview)
	}
	if err != nil {
		return nil, err
	}
	preview.nextCommand = "kubectl etcd recover " + c.Name + " --yes" + r.repeatedFlags()
	if r.from != "" {
		preview.nextCommand += " --from " + ui.ShellWord(r.from)
	} else if preview.data != nil {
		preview.nextCommand += " --expect " + ui.ShellWord(preview.data.Name)
	}
	return preview, nil
}

// previewOfUnfinished returns the preview of a pending or running request. --node-off and --force can still be added to it.
func (r *recoverOptions) previewOfUnfinished(c *v1alpha2.EtcdCluster, current *v1alpha2.RecoverySpec) (*recoveryPreview, error) {
	preview := newPreview(c, r.addTo(*current))
	preview.alreadyRequested = true
	if recovery := recoveryStatusFor(c, current.Token); recovery != nil && recovery.Data != nil {
		preview.data = recovery.Data
	} else if name := namedSource(current); name != "" {
		preview.data = cmp.Or(preview.findCopy(name), &v1alpha2.RecoveryData{Name: name})
	}
	if r.from != "" && !preview.uses(r.from) {
		return nil, fmt.Errorf("a %s is already requested, and does not use %s: follow it without --from, or first cancel it with: %s",
			requestName(current), r.from, cancelCommand(c.Name, current.Token))
	}
	if r.validFor.isSet {
		preview.notes = append(preview.notes, "--valid-for does not change an existing request")
		r.validFor = defaultValidity // so that the suggested command omits it
	}
	return preview, nil
}

// chooseSource makes the data in --from the source of the recovery.
func (r *recoverOptions) chooseSource(ctx context.Context, preview *recoveryPreview) error {
	switch listed := cmp.Or(preview.findCopy(r.from), &v1alpha2.RecoveryData{}); {
	case r.from == "":
	case listed.Kind == v1alpha2.DataOnVolume:
		preview.data = listed
		preview.request.Volumes = []string{r.from}
	case listed.Kind != v1alpha2.DataInMember: // a backup, whether the status lists it or not
		restore := &restoreOptions{Session: r.Session, kube: r.kube, from: r.from, cluster: preview.cluster}
		if listed.Kind == v1alpha2.DataInArchive {
			restore.from, restore.matchesArchive = preview.listedArchive(listed.Name)
		}
		restore.classifySource(ctx)
		if restore.kind == fromArchive {
			restore.point.timeline = listed.ClusterID
		}
		return restore.useSource(ctx, preview)
	case !preview.uses(r.from):
		return fmt.Errorf("%s is an in-memory member, and the operator chooses among those itself: remove --from", r.from)
	}
	return nil
}

// listedArchive parses the name of an archive in status.quorumLoss. It returns the URI, and a predicate that matches the location.
// If several object stores have the same URI, all but the first are named "s3://bucket/prefix/ at HOST".
func (preview *recoveryPreview) listedArchive(name string) (uri string, isAt func(v1alpha2.SnapshotLocation) bool) {
	uri, _, _ = strings.Cut(name, "/ at ")
	uri = strings.TrimSuffix(uri, "/") + "/"
	return uri, func(at v1alpha2.SnapshotLocation) bool {
		withHost := observe.ArchiveNameWithHost(at)
		listedWithoutHost := name == task.URI(at) && preview.findCopy(withHost) == nil
		return name == withHost || listedWithoutHost
	}
}

// show prints the preview, and without --yes also the next step. It returns an error if the request must not be submitted.
func (r *recoverOptions) show(ctx context.Context, preview *recoveryPreview) error {
	if err := r.warnAboutSELinux(ctx, preview); err != nil {
		return err
	}
	refusal := preview.check(r.expect)
	showsRefusal := refusal != nil && r.output == "text"
	if r.yes || showsRefusal {
		return cmp.Or(r.Print(cli.Result{Text: func(p ui.Page) string { return preview.text(p) + "\n" }}, "text"), refusal)
	}
	result := cli.Result{Object: preview.cluster.Status.Recovery, Text: func(p ui.Page) string {
		return preview.text(p) + preview.nextText(p) + "\nThis is a preview: nothing was changed.\n"
	}}
	if loss := preview.cluster.Status.QuorumLoss.DeepCopy(); loss != nil {
		loss.Data = preview.data
		loss.Others = preview.others()
		result.Object = loss
	}
	return cmp.Or(r.Print(result, r.output), refusal)
}

// submitPreviewed submits the request of the preview, unless the cluster has it already.
func (r *recoverOptions) submitPreviewed(ctx context.Context, preview *recoveryPreview) error {
	if preview.alreadyRequested && !r.force && len(r.nodesOff) == 0 {
		return nil
	}
	sourceConfirmed := r.expect != "" || r.from != "" || namedSource(&preview.request) != ""
	if warning := preview.newerDataWarning(); warning != "" && !sourceConfirmed {
		return fmt.Errorf("%s, so nothing was changed. Repair the members, or confirm the backup as the source with: %s",
			warning, preview.nextCommand)
	}
	return r.submit(ctx, preview.cluster, &preview.request)
}

func (r *recoverOptions) get(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	c, err := remote.GetCluster(ctx, r.kube, r.key)
	if err == nil {
		r.lastSeen = c.Status.Recovery
	}
	return c, err
}
