package migrate

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// States of a migration, in an annotation of the Secret that describes it. The Secret is created before the first change, without the
// annotation, which also means Begun.
const (
	annotationState = "etcd-operator.cozystack.io/migration-state"
	stateBegun      = "Begun"
	stateComplete   = "Complete"
	stateReturning  = "Returning" // --undo gives the cluster back to the source operator
)

// state returns Begun, Complete or Returning, or an empty string if the migration has not begun.
func (m *migration) state(ctx context.Context) (string, error) {
	secret := &corev1.Secret{}
	err := m.Get(ctx, types.NamespacedName{Namespace: m.source.namespace(), Name: secretName(m.source.name())}, secret)
	if err != nil {
		return "", client.IgnoreNotFound(err)
	}
	return cmp.Or(secret.Annotations[annotationState], stateBegun), nil
}

func (m *migration) setState(ctx context.Context, state string) error {
	return m.annotate(ctx, annotationState, state)
}

func (m *migration) annotate(ctx context.Context, annotation, value string) error {
	secret := &corev1.Secret{Namespace: m.source.namespace(), Name: secretName(m.source.name())}
	return patchObject(ctx, m, secret, func(o *corev1.Secret) { metav1.SetMetaDataAnnotation(&o.ObjectMeta, annotation, value) })
}

// Annotations of the Secret that record what was done. A stored Secret may lack them although the step is done.
const (
	annotationRootDone         = "etcd-operator.cozystack.io/migration-root-done" // root has its password
	annotationHandedToOperator = "etcd-operator.cozystack.io/migration-released"  // this operator may take the cluster over
	annotationLastUndoStep     = "etcd-operator.cozystack.io/migration-returned"  // the source operator has its cluster back
)

func (m *migration) record(ctx context.Context, done string) error {
	return m.annotate(ctx, done, "true")
}

func (m *migration) isRecorded(ctx context.Context, done string) (bool, error) {
	secret := &corev1.Secret{}
	key := types.NamespacedName{Namespace: m.source.namespace(), Name: secretName(m.source.name())}
	if err := m.Get(ctx, key, secret); err != nil {
		return false, fmt.Errorf("read the progress of the migration from Secret %s: %w", key.Name, err)
	}
	return secret.Annotations[done] != "", nil
}

// checkRecreated returns a reason not to go on if the source operator's EtcdCluster was replaced: it has the same name as
// the one in the Secret, but another UID. While --undo runs, that is expected, because --undo creates the EtcdCluster again.
func (m *migration) checkRecreated(ctx context.Context, state string) (reason string, err error) {
	if state == "" || state == stateReturning {
		return "", nil
	}
	current := &unstructured.Unstructured{}
	err = m.api.findCluster(ctx, client.ObjectKeyFromObject(m.source.Cluster), current)
	isGone := apierrors.IsNotFound(err) || meta.IsNoMatchError(err)
	if err != nil && !isGone {
		return "", err
	}
	if isGone || current.GetUID() == m.source.Cluster.GetUID() {
		return m.checkDeleted(ctx, state, isGone)
	}
	return fmt.Sprintf("the earlier operator's EtcdCluster was recreated after the migration that Secret %s records: "+
		"if it is a new cluster, delete that Secret; if a tool has recreated the migrated cluster, delete this EtcdCluster, with %s",
		secretName(m.source.name()), deleteCommand(current.GroupVersionKind().Group, client.ObjectKeyFromObject(current))), nil
}

// checkDeleted returns a reason not to go on if a user has deleted the cluster since its migration began, or has created another one with
// its name. The migration itself never leaves a cluster without an EtcdCluster: it creates the new one before it deletes the old one.
func (m *migration) checkDeleted(ctx context.Context, state string, isSourceGone bool) (reason string, err error) {
	if state == stateComplete {
		return "", nil // nothing is left to do
	}
	c, secret := &v1alpha2.EtcdCluster{}, secretName(m.source.name())
	err = m.Get(ctx, client.ObjectKeyFromObject(m.target.Cluster), c)
	switch {
	case apierrors.IsNotFound(err) && isSourceGone:
		return fmt.Sprintf("the cluster was deleted after its migration had begun: delete Secret %s to abandon the migration, "+
			"or try to bring the cluster back with --undo", secret), nil
	case err != nil:
		return "", client.IgnoreNotFound(err)
	case c.Annotations[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled,
		c.Status.ClusterID == observe.FormatID(m.source.Etcd.ClusterID):
		return "", nil
	}
	return fmt.Sprintf("an EtcdCluster of %s with this name exists, but this migration did not create it: to keep it, delete Secret %s, "+
		"which abandons the migration; to continue the migration, delete that EtcdCluster, with %s", v1alpha2.GroupVersion.Group, secret,
		deleteCommand(v1alpha2.GroupVersion.Group, client.ObjectKeyFromObject(c))), nil
}
