// Package crdprotection protects the CustomResourceDefinitions from deletion while there are EtcdClusters, because
// Kubernetes would delete all clusters with them. For example, "kubectl delete -f install.yaml" would delete them. It also
// protects them while there are EtcdSnapshots with the policy Delete: these may be the last copies of a lost cluster, and
// the operator would delete the stored data.
//
// The protection is a ValidatingAdmissionPolicy. The operator creates it at run time: if it were part of the
// installation, the same command would delete it too.
package crdprotection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	applyv1 "k8s.io/client-go/applyconfigurations/admissionregistration/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Name is the name of the policy and of its binding.
const Name = "etcd-operator-definitions"

// resyncInterval is how often the policy is applied again, in case someone has deleted it.
const resyncInterval = time.Hour

// protectedCRDs are the names of the CRDs, without their group.
var protectedCRDs = []string{"etcdclusters", "etcdmembers", "etcdsnapshots", "etcdsnapshotschedules", "etcddefrags", "etcddefragpolicies"}

// Reconciler keeps the policy in place while deleting the CRDs would delete data.
type Reconciler struct {
	Client client.Client
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters;etcdsnapshots,verbs=get;list;watch
// +kubebuilder:rbac:groups=admissionregistration.k8s.io,resources=validatingadmissionpolicies;validatingadmissionpolicybindings,verbs=create
// +kubebuilder:rbac:groups=admissionregistration.k8s.io,resources=validatingadmissionpolicies;validatingadmissionpolicybindings,resourceNames=etcd-operator-definitions,verbs=patch;delete

// Builder triggers the controller once at the start, and whenever a cluster or a snapshot is created or deleted.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	all := reconcile.Request{Name: Name}
	enqueue := handler.EnqueueRequestsFromMapFunc(func(context.Context, client.Object) []reconcile.Request { return []reconcile.Request{all} })
	start := make(chan event.GenericEvent, 1)
	start <- event.GenericEvent{Object: &v1alpha2.EtcdCluster{}}
	return ctrl.NewControllerManagedBy(mgr).
		Watches(&v1alpha2.EtcdCluster{}, enqueue, builder.WithPredicates(predicate.Funcs{
			UpdateFunc: func(event.UpdateEvent) bool { return false },
		})).
		Watches(&v1alpha2.EtcdSnapshot{}, enqueue, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		WatchesRawSource(source.Channel(start, enqueue))
}

// Reconcile creates the policy, or deletes it if there is nothing to protect.
func (r *Reconciler) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	var clusters v1alpha2.EtcdClusterList
	if err := r.Client.List(ctx, &clusters, client.UnsafeDisableDeepCopy); err != nil {
		return reconcile.Result{}, fmt.Errorf("list EtcdClusters: %w", err)
	}
	var snapshots v1alpha2.EtcdSnapshotList
	if err := r.Client.List(ctx, &snapshots, client.UnsafeDisableDeepCopy); err != nil {
		return reconcile.Result{}, fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	deletesData := func(s v1alpha2.EtcdSnapshot) bool { return s.Spec.DeletionPolicy == v1alpha2.SnapshotDelete }
	if len(clusters.Items) == 0 && !slices.ContainsFunc(snapshots.Items, deletesData) {
		return reconcile.Result{}, r.deletePolicy(ctx)
	}
	for _, o := range []runtime.ApplyConfiguration{buildPolicy(), buildBinding()} {
		if err := r.Client.Apply(ctx, o, client.FieldOwner("etcd-operator"), client.ForceOwnership); err != nil {
			return reconcile.Result{}, fmt.Errorf("protect the CustomResourceDefinitions: %w", err)
		}
	}
	return reconcile.Result{RequeueAfter: resyncInterval}, nil
}

func (r *Reconciler) deletePolicy(ctx context.Context) error {
	meta := metav1.ObjectMeta{Name: Name}
	return errors.Join(
		client.IgnoreNotFound(r.Client.Delete(ctx, &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: meta})),
		client.IgnoreNotFound(r.Client.Delete(ctx, &admissionv1.ValidatingAdmissionPolicy{ObjectMeta: meta})),
	)
}

func buildPolicy() *applyv1.ValidatingAdmissionPolicyApplyConfiguration {
	const group = ".etcd-operator.cozystack.io"
	deletions := applyv1.NamedRuleWithOperations().
		WithAPIGroups("apiextensions.k8s.io").WithAPIVersions("*").WithResources("customresourcedefinitions").
		WithOperations(admissionv1.Delete)
	// A condition selects the names, not resourceNames: those match nothing if a request deletes a collection.
	ours := `oldObject.metadata.name in ["` + strings.Join(protectedCRDs, group+`", "`) + group + `"]`
	allowed := `oldObject.metadata.?annotations["` + v1alpha2.AnnotationAllowDeletion + `"].orValue("") == "true"`
	message := "deleting the CustomResourceDefinitions of the operator would delete all etcd clusters and all their data, and stored " +
		"snapshots. To remove only the operator, keep the CRDs and delete the rest of the installation. " +
		"To delete this CRD anyway, first annotate it with " + v1alpha2.AnnotationAllowDeletion + "=true."
	return applyv1.ValidatingAdmissionPolicy(Name).WithSpec(applyv1.ValidatingAdmissionPolicySpec().
		WithFailurePolicy(admissionv1.Fail).
		WithMatchConstraints(applyv1.MatchResources().WithResourceRules(deletions)).
		WithMatchConditions(applyv1.MatchCondition().WithName("belongs-to-the-operator").WithExpression(ours)).
		WithValidations(applyv1.Validation().WithExpression(allowed).WithReason(metav1.StatusReasonForbidden).WithMessage(message)))
}

func buildBinding() *applyv1.ValidatingAdmissionPolicyBindingApplyConfiguration {
	return applyv1.ValidatingAdmissionPolicyBinding(Name).WithSpec(applyv1.ValidatingAdmissionPolicyBindingSpec().
		WithPolicyName(Name).WithValidationActions(admissionv1.Deny))
}
