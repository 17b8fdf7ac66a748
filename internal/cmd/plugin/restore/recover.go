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
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// recoverRequest holds the flags and clients of one invocation of "recover" or "restore --in-place".
type recoverRequest struct {
	*cli.Session
	confirmationFlags
	kube    client.Client
	key     types.NamespacedName
	yes     bool
	timeout optionalDuration
	output  string
	from    string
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
	if c.Status.QuorumLoss == nil && activeRequest(c) == nil {
		return r.Print(cli.Result{Text: func(p ui.Page) string { return p.ScopeCommands(noLossText(c)) }, Object: c.Status.Recovery}, r.output)
	}
	if resource.IsJoining(c) {
		return fmt.Errorf(`%s is joining another etcd: start its old members again. If their data is gone, make sure that none can start, `+
			`and first run: kubectl patch etcdclusters.%s %[1]s -n %[3]s --type=merge -p '{"spec":{"join":null}}'`,
			c.Name, v1alpha2.GroupVersion.Group, c.Namespace)
	}
	plan, err := r.plan(ctx, c)
	if err != nil {
		return err
	}
	if err := r.show(plan); err != nil || !r.yes {
		return err
	}
	return r.execute(ctx, plan)
}

// getSettled returns the cluster. With --yes, it first waits until the operator has finished a request that was just canceled.
// Otherwise the command would follow that request instead of submitting a new one.
func (r *recoverRequest) getSettled(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	if c, err := r.get(ctx); err != nil || !r.yes || !isRequestEnding(c) {
		return c, err
	}
	return r.awaitOperator(ctx, func(c *v1alpha2.EtcdCluster) bool { return !isRequestEnding(c) })
}

// isRequestEnding reports whether the operator has yet to process a cancellation, or to issue a new token after the last request.
func isRequestEnding(c *v1alpha2.EtcdCluster) bool {
	loss := c.Status.QuorumLoss
	tokenUsed := loss != nil && activeRequest(c) == nil && recorded(c, loss.Token) != nil
	return isBeingCancelled(c) || tokenUsed
}

// plan returns the preview of the pending or running request, or else of a new request.
func (r *recoverRequest) plan(ctx context.Context, c *v1alpha2.EtcdCluster) (plan *recoveryPlan, err error) {
	if current := activeRequest(c); current != nil {
		plan, err = r.planOfActive(c, current)
	} else {
		plan = newPlan(c, r.addTo(v1alpha2.RecoverySpec{Token: c.Status.QuorumLoss.Token}))
		err = r.chooseSource(ctx, plan)
	}
	if err != nil {
		return nil, err
	}
	plan.next = "kubectl etcd recover " + c.Name + " --yes" + r.text()
	if r.from != "" {
		plan.next += " --from " + ui.ShellWord(r.from)
	} else if plan.data != nil {
		plan.next += " --expect " + ui.ShellWord(plan.data.Name)
	}
	return plan, nil
}

// planOfActive returns the preview of a pending or running request. --node-off and --force can still be added to it.
func (r *recoverRequest) planOfActive(c *v1alpha2.EtcdCluster, current *v1alpha2.RecoverySpec) (*recoveryPlan, error) {
	plan := newPlan(c, r.addTo(*current))
	plan.attaches = true
	if recovery := recorded(c, current.Token); recovery != nil && recovery.Data != nil {
		plan.data = recovery.Data
	} else if name := namedSource(current); name != "" {
		plan.data = cmp.Or(plan.findCopy(name), &v1alpha2.RecoveryData{Name: name})
	}
	if r.from != "" && !plan.uses(r.from) {
		return nil, fmt.Errorf("a %s is already requested, and does not use %s: follow it without --from, or first cancel it with: %s",
			requestName(current), r.from, cancelCommand(c.Name, current.Token))
	}
	if r.validFor.isSet {
		plan.notes = append(plan.notes, "--valid-for does not change an existing request")
		r.validFor = defaultValidity
	}
	return plan, nil
}

// chooseSource makes the data in --from the source of the recovery.
func (r *recoverRequest) chooseSource(ctx context.Context, plan *recoveryPlan) error {
	switch listed := cmp.Or(plan.findCopy(r.from), &v1alpha2.RecoveryData{}); {
	case r.from == "":
	case listed.Kind == v1alpha2.DataOnVolume:
		plan.data = listed
		plan.request.Volumes = []string{r.from}
	case listed.Kind != v1alpha2.DataInMember:
		restore := &restoreRequest{Session: r.Session, kube: r.kube, from: r.from, cluster: plan.cluster}
		if listed.Kind == v1alpha2.DataInArchive {
			restore.from, restore.isListed = plan.listedArchive(listed.Name)
		}
		if restore.usesArchive() {
			restore.point.timeline = listed.ClusterID
			return restore.useArchive(ctx, plan)
		}
		return restore.useSnapshot(ctx, plan)
	case !plan.uses(r.from):
		return fmt.Errorf("%s is an in-memory member, and the operator chooses among those itself: remove --from", r.from)
	}
	return nil
}

// listedArchive parses the name of an archive in status.quorumLoss. It returns the URI, and a predicate that matches the location.
// If several object stores have the same URI, all but the first are named "s3://bucket/prefix/ at HOST".
func (plan *recoveryPlan) listedArchive(name string) (uri string, isAt func(v1alpha2.SnapshotLocation) bool) {
	uri, _, _ = strings.Cut(name, "/ at ")
	uri = strings.TrimSuffix(uri, "/") + "/"
	return uri, func(at v1alpha2.SnapshotLocation) bool {
		withHost := observe.ArchiveNameWithHost(at)
		listedWithoutHost := name == task.URI(at) && plan.findCopy(withHost) == nil
		return name == withHost || listedWithoutHost
	}
}

// show prints the preview, and without --yes also the next step. It returns an error if the request must not be submitted.
func (r *recoverRequest) show(plan *recoveryPlan) error {
	refusal := plan.check(r.expect)
	showsRefusal := refusal != nil && r.output == "text"
	if r.yes || showsRefusal {
		return cmp.Or(r.Print(cli.Result{Text: func(p ui.Page) string { return plan.text(p) + "\n" }}, "text"), refusal)
	}
	result := cli.Result{Object: plan.cluster.Status.Recovery, Text: func(p ui.Page) string {
		return plan.text(p) + plan.nextText(p) + "\nThis is a preview: nothing was changed.\n"
	}}
	if loss := plan.cluster.Status.QuorumLoss.DeepCopy(); loss != nil {
		loss.Data = plan.data
		loss.Others = plan.others()
		result.Object = loss
	}
	return cmp.Or(r.Print(result, r.output), refusal)
}

func (r *recoverRequest) execute(ctx context.Context, plan *recoveryPlan) error {
	if !plan.attaches || r.force || len(r.nodesOff) > 0 {
		sourceConfirmed := r.expect != "" || r.from != "" || namedSource(&plan.request) != ""
		if warning := plan.newerDataWarning(); warning != "" && !sourceConfirmed {
			return fmt.Errorf("%s, so nothing was changed. Repair the members, or confirm the backup as the source with: %s", warning, plan.next)
		}
		if err := r.submit(ctx, plan.cluster, &plan.request); err != nil {
			return err
		}
	}
	return r.follow(ctx, plan.cluster, plan.request.Token, !plan.attaches)
}

func (r *recoverRequest) get(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	return remote.GetCluster(ctx, r.kube, r.key)
}
