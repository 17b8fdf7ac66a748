package defrag

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/defrag"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// Reconciler carries out EtcdDefrags, with one write per reconcile.
type Reconciler struct {
	Client client.Client
	// ObserveCluster reads a cluster from the API server, and queries its members.
	ObserveCluster func(context.Context, types.NamespacedName) (model.Cluster, error)
	Recorder       events.EventRecorder
	Now            func() time.Time
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcddefrags,verbs=get;list;watch;create;delete
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcddefrags/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcddefragpolicies,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcddefragpolicies/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcddefragpolicies/finalizers,verbs=update
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters;etcdsnapshots,verbs=get;list;watch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile updates the status of an EtcdDefrag, or requests the defragmentation of its next member.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	etcdDefrag := &v1alpha2.EtcdDefrag{}
	if err := r.Client.Get(ctx, req.NamespacedName, etcdDefrag); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !etcdDefrag.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, nil
	}
	if isFinished(etcdDefrag) {
		return r.deleteExpired(ctx, etcdDefrag)
	}
	next, err := r.advance(ctx, etcdDefrag)
	return reconcile.Result{RequeueAfter: next}, client.IgnoreNotFound(err)
}

func isFinished(etcdDefrag *v1alpha2.EtcdDefrag) bool {
	return etcdDefrag.Status.Phase == v1alpha2.EtcdDefragPhaseComplete || etcdDefrag.Status.Phase == v1alpha2.EtcdDefragPhaseFailed
}

// deleteExpired deletes an EtcdDefrag once its ttlSecondsAfterFinished has passed.
func (r *Reconciler) deleteExpired(ctx context.Context, etcdDefrag *v1alpha2.EtcdDefrag) (reconcile.Result, error) {
	ttl, ended := etcdDefrag.Spec.TTLSecondsAfterFinished, etcdDefrag.Status.CompletedAt
	if ttl == nil || ended == nil {
		return reconcile.Result{}, nil
	}
	owner := metav1.GetControllerOf(etcdDefrag)
	failedForPolicy := etcdDefrag.Status.Phase == v1alpha2.EtcdDefragPhaseFailed && owner != nil && owner.Kind == policyKind
	keep := defrag.Lifetime(time.Duration(*ttl)*time.Second, failedForPolicy)
	if left := ended.Add(keep).Sub(r.Now()); left > 0 {
		return reconcile.Result{RequeueAfter: left}, nil
	}
	return reconcile.Result{}, client.IgnoreNotFound(r.Client.Delete(ctx, etcdDefrag, client.Preconditions{UID: new(etcdDefrag.UID)}))
}

// advance takes the next step, and returns the requeue delay.
func (r *Reconciler) advance(ctx context.Context, before *v1alpha2.EtcdDefrag) (time.Duration, error) {
	s, err := r.readState(ctx, before)
	if err != nil {
		return 0, err
	}
	next, after := defrag.Next(s.run), before.DeepCopy()
	r.setStatus(after, next)
	if !equality.Semantic.DeepEqual(before.Status, after.Status) {
		return progress.CacheDelay, r.publish(ctx, before, after, next.Condition)
	}
	if next.Request != "" {
		err = r.request(ctx, before, s.members[next.Request])
	}
	return defrag.RunRequeue, err
}

// requestOf returns the value that identifies an EtcdDefrag in the annotation and in the status of an EtcdMember.
func requestOf(etcdDefrag *v1alpha2.EtcdDefrag) string {
	return etcdDefrag.Name + "/" + string(etcdDefrag.UID)
}

// request annotates an EtcdMember with the EtcdDefrag, so that the cluster controller defragments this member next.
func (r *Reconciler) request(ctx context.Context, etcdDefrag *v1alpha2.EtcdDefrag, m *v1alpha2.EtcdMember) error {
	if m.Annotations[v1alpha2.AnnotationDefrag] == requestOf(etcdDefrag) {
		return nil
	}
	changed := m.DeepCopy()
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, v1alpha2.AnnotationDefrag, requestOf(etcdDefrag))
	if err := kube.Patch(ctx, r.Client, m, changed); err != nil {
		return fmt.Errorf("request the defragmentation of %s: %w", m.Name, err)
	}
	return nil
}
