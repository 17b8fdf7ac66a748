package restore

import (
	"cmp"
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// dispatch chooses the kind of restore. A cluster that waits for its first data has none to replace, so --in-place makes no difference.
func (r *restoreRequest) dispatch(ctx context.Context) error {
	if waiting := r.waitingCluster(ctx); waiting != nil && !r.consent.cancel && !r.point.standby {
		return r.startWaiting(ctx, waiting)
	}
	if r.inPlace {
		return r.restoreInPlace(ctx)
	}
	return r.run(ctx)
}

// waitingCluster returns the named cluster if it exists and waits for a decision about its first data, otherwise nil.
func (r *restoreRequest) waitingCluster(ctx context.Context) *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	if r.kube.Get(ctx, client.ObjectKeyFromObject(r.cluster), c) != nil {
		return nil
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	if ready == nil || !plan.AwaitsStartDecision(ready.Reason) {
		return nil
	}
	return c
}

// startWaiting gives a waiting cluster its snapshot and the decision for it in one write. The API server rejects another snapshot if the
// cluster has started meanwhile.
func (r *restoreRequest) startWaiting(ctx context.Context, waiting *v1alpha2.EtcdCluster) error {
	if r.likeCluster != "" && r.likeCluster != waiting.Name {
		return fmt.Errorf("EtcdCluster %s exists and keeps its spec: remove --like", waiting.Name)
	}
	restore, err := r.restoreSource(ctx)
	if err != nil {
		return err
	}
	r.cluster.Spec.Version = cmp.Or(r.version, resource.WantedVersion(waiting))
	if err := r.checkVersion(); err != nil {
		return err
	}
	r.noteSecrets(waiting)
	if !r.apply {
		return r.Say(r.Out, "Nothing was changed. EtcdCluster %s waits for its data. With --apply, it starts from %s, with etcd %s.\n%s",
			waiting.Name, r.from, r.cluster.Spec.Version, r.notesText("Note: "))
	}
	decided := waiting.DeepCopy()
	decided.Spec.Bootstrap, decided.Spec.Version = &v1alpha2.BootstrapSpec{Restore: restore}, cmp.Or(r.version, waiting.Spec.Version)
	metav1.SetMetaDataAnnotation(&decided.ObjectMeta, v1alpha2.AnnotationStartWith, plan.StartDecision(string(waiting.UID), true))
	if err := r.kube.Patch(ctx, decided, client.MergeFrom(waiting), decisionOwner); err != nil {
		return fmt.Errorf("set the snapshot of EtcdCluster %s: %w", waiting.Name, err)
	}
	if r.file != nil {
		if err := r.sendFile(ctx); err != nil {
			return err
		}
	}
	return r.Say(r.Out, "EtcdCluster %[1]s starts from %[2]s.\nFollow it with: kubectl etcd status %[1]s -w\n%[3]s",
		waiting.Name, r.from, r.notesText("Note: "))
}
