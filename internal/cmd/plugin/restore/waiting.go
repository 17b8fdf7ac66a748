package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
)

// A new EtcdCluster does not bootstrap if there are signs of earlier data, such as retained PVCs. It waits until a user chooses
// its initial data. For such a cluster, "restore" records that choice instead of creating a cluster.

// dispatch chooses the kind of restore. A cluster that waits for its initial data has no data to replace, so --in-place is ignored.
func (r *restoreOptions) dispatch(ctx context.Context) error {
	switch waiting := r.waitingCluster(ctx); {
	case waiting != nil && r.confirmation.cancel && intent.AwaitsInitialRestore(waiting):
		return fmt.Errorf("%s has no data of its own to go back to: choose other data with --from, or delete the EtcdCluster", waiting.Name)
	case waiting != nil && !r.confirmation.cancel && !r.point.standby:
		r.inPlace = false
		r.classifySource(ctx)
		return r.bootstrapWaitingCluster(ctx, waiting)
	case r.inPlace:
		r.classifySource(ctx)
		return r.restoreInPlace(ctx)
	}
	return r.run(ctx)
}

// waitingCluster returns the named cluster if it exists and waits for a decision about its initial data, otherwise nil.
func (r *restoreOptions) waitingCluster(ctx context.Context) *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	if r.kube.Get(ctx, client.ObjectKeyFromObject(r.cluster), c) != nil {
		return nil
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	isUndecided := ready != nil && bootstrap.AwaitsInitialDataChoice(ready.Reason)
	if !isUndecided && !intent.AwaitsInitialRestore(c) {
		return nil
	}
	return c
}

// bootstrapWaitingCluster gives a waiting cluster its initial data.
func (r *restoreOptions) bootstrapWaitingCluster(ctx context.Context, waiting *v1alpha2.EtcdCluster) error {
	if err := r.checkKeepsSpec(waiting); err != nil {
		return err
	}
	restore, err := r.restoreSource(ctx)
	if err != nil {
		return err
	}
	r.cluster.Spec.Version = cmp.Or(r.version, intent.WantedVersion(waiting))
	if err := cmp.Or(r.checkVersion(), r.checkFileFits(waiting)); err != nil {
		return err
	}
	retained, err := r.describeRetained(ctx, waiting)
	if err != nil {
		return err
	}
	if retained != "" { // no question: the cluster has asked it by waiting
		r.note("%s", retained)
	}
	r.noteSecrets(waiting)
	r.noteMissingProtection(waiting, waiting.Name)
	if !r.apply {
		if err := r.CheckOnServer(func() error { return r.setInitialData(ctx, waiting, restore) }); err != nil {
			return err
		}
		return r.Fprintf(r.Out, "Nothing was changed. EtcdCluster %s waits for its data. With --apply, it starts from %s, with etcd %s.\n%s",
			waiting.Name, r.from, r.cluster.Spec.Version, r.notesText("Note: "))
	}
	if err := r.setInitialData(ctx, waiting, restore); err != nil {
		return fmt.Errorf("set the snapshot of EtcdCluster %s: %w", waiting.Name, err)
	}
	if r.file != nil {
		if err := r.sendFile(ctx); err != nil {
			return err
		}
	}
	return r.Fprintf(r.Out, "EtcdCluster %[1]s starts from %[2]s.\nFollow it with: kubectl etcd status %[1]s -w\n%[3]s",
		waiting.Name, r.from, r.notesText("Note: "))
}

// checkKeepsSpec rejects flags that contradict the manifest of a waiting cluster.
func (r *restoreOptions) checkKeepsSpec(c *v1alpha2.EtcdCluster) error {
	switch {
	case r.likeCluster != "" && r.likeCluster != c.Name:
		return fmt.Errorf("EtcdCluster %s exists and keeps its spec: remove --like", c.Name)
	case c.Spec.Standby:
		return fmt.Errorf("EtcdCluster %[1]s is a standby, and follows the archive in its spec: see kubectl etcd status %[1]s", c.Name)
	case r.changesVersion(c) && cli.GitOpsTool(c) != "":
		return fmt.Errorf("EtcdCluster %s has spec.version %s, and %s manages it: change the version in Git, and remove --version",
			c.Name, c.Spec.Version, cli.GitOpsTool(c))
	case r.changesVersion(c):
		r.note("--version changes spec.version from %s to %s: change your manifest too", c.Spec.Version, r.version)
	}
	return nil
}

func (r *restoreOptions) changesVersion(c *v1alpha2.EtcdCluster) bool {
	return r.version != "" && c.Spec.Version != "" && r.version != c.Spec.Version
}

// setInitialData records the data source in an annotation, which a GitOps sync does not revert. It fails if the cluster has started
// meanwhile.
func (r *restoreOptions) setInitialData(ctx context.Context, seen *v1alpha2.EtcdCluster, from *v1alpha2.RestoreSpec) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		c := &v1alpha2.EtcdCluster{}
		if err := r.kube.Get(ctx, client.ObjectKeyFromObject(seen), c); err != nil {
			return err
		}
		if c.UID != seen.UID || intent.HasBootstrapStarted(c) {
			return errors.New("it has started or was replaced meanwhile")
		}
		trial := c.DeepCopy() // validate the source with a dry run of the spec, because annotations are not validated
		trial.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: from}
		trial.Spec.Version = cmp.Or(r.version, c.Spec.Version)
		if err := kube.Patch(ctx, r.kube, c, trial, client.DryRunAll); err != nil {
			return err
		}
		decided := c.DeepCopy()
		metav1.SetMetaDataAnnotation(&decided.ObjectMeta, v1alpha2.AnnotationStartWith, intent.InitialDataRequest(c, from, r.version))
		if r.changesVersion(c) {
			decided.Spec.Version = r.version
		}
		return kube.Patch(ctx, r.kube, c, decided, cli.FieldOwner)
	})
}
