package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// undoSteps returns the steps of --undo, which gives a cluster back to the source operator. The StatefulSet adopts its Pods without a
// restart, because its template is the same. If a previous run has reached the last step, only that step is returned: repeating the others
// would revert what users have changed since.
func (m *migration) undoSteps(reachedLastUndoStep bool) []step {
	steps := []step{
		{"create the earlier EtcdCluster again, and make it the owner of the Services", m.restoreCluster},
		{"restore the labels of the Pods and PVCs, so that the StatefulSet adopts the Pods", m.restorePods},
		{"create the StatefulSet again", m.restoreStatefulSet},
		{"create the EtcdBackupSchedules again, and delete the converted EtcdSnapshotSchedules and EtcdSnapshots", m.restoreSchedules},
		{"delete the new EtcdCluster", m.deleteCluster},
		{"delete Secret " + secretName(m.source.name()), m.finishUndo},
	}
	if reachedLastUndoStep {
		return steps[len(steps)-1:]
	}
	return steps
}

// undo restores the objects of the source operator.
func (m *migration) undo(ctx context.Context) error {
	if reachedLastUndoStep, err := m.isRecorded(ctx, annotationLastUndoStep); err != nil {
		return err
	} else if reachedLastUndoStep {
		return m.runSteps(ctx, m.undoSteps(true))
	}
	if err := m.suspendWebhooks(ctx); err != nil { // --undo for another cluster may have resumed them
		return err
	}
	if err := m.dryRun().resumeWebhooks(ctx); err != nil { // fail now if the last step would not be allowed to do this
		return err
	}
	if err := m.checkUndo(ctx); err != nil {
		return err
	}
	wasEnabled, err := m.isReconcileEnabled(ctx)
	if err != nil {
		return err
	}
	if err := m.disableReconcile(ctx); err != nil {
		return err
	}
	if err := m.checkUndo(ctx); err != nil { // a member may have joined just before the operator was paused
		if wasEnabled {
			err = errors.Join(err, m.enableReconcile(ctx))
		}
		return err
	}
	if err := m.setState(ctx, stateReturning); err != nil {
		return err
	}
	if err := m.resumeAuthentication(ctx); err != nil {
		return err
	}
	return m.runSteps(ctx, m.undoSteps(false))
}

// cannotUndoAdvice is the advice for a cluster that cannot go back to the source operator.
const cannotUndoAdvice = "keep the cluster with the new operator, or move the data with a snapshot"

// checkUndo returns an error if the StatefulSet cannot continue with the members of the cluster.
func (m *migration) checkUndo(ctx context.Context) error {
	if err := m.checkSamePods(ctx); err != nil {
		return err
	}
	original := m.source.Cluster.DeepCopy()
	clearServerFields(original)
	if err := m.Create(ctx, original, client.DryRunAll); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("the API server would refuse to create the earlier EtcdCluster again, so nothing was changed: %w", err)
	}
	return nil
}

// checkSamePods returns an error if a member has joined or left since the migration, or has another Pod.
func (m *migration) checkSamePods(ctx context.Context) error {
	if err := m.checkSameMembers(ctx); err != nil {
		return err
	}
	for _, pod := range m.source.Pods {
		current := &corev1.Pod{}
		err := m.Get(ctx, client.ObjectKeyFromObject(&pod), current)
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("get Pod %s: %w", pod.Name, err)
		}
		if err == nil && !memberpod.IsInheritedPod(current) {
			return fmt.Errorf("%s has a new Pod since the migration, which the earlier StatefulSet cannot adopt: %s", pod.Name, cannotUndoAdvice)
		}
	}
	return nil
}

// checkSameMembers returns an error if a member has joined or left since the migration.
func (m *migration) checkSameMembers(ctx context.Context) error {
	mightHaveLeft, err := m.mightHaveRemovedMembers(ctx)
	if err != nil {
		return err
	}
	var members v1alpha2.EtcdMemberList
	if err := m.List(ctx, &members, client.InNamespace(m.source.namespace())); err != nil {
		return fmt.Errorf("list EtcdMembers: %w", err)
	}
	remaining := 0
	for _, member := range members.Items {
		if member.Spec.ClusterName != m.source.name() {
			continue
		}
		if m.source.member(member.Name) == nil {
			return fmt.Errorf("%s joined after the migration, and the earlier StatefulSet would not run this member: %s",
				member.Name, cannotUndoAdvice)
		}
		remaining++
	}
	if mightHaveLeft && remaining < len(m.source.Pods) {
		return fmt.Errorf("only %d of %d members are left, and the earlier StatefulSet would start the removed ones again: %s",
			remaining, len(m.source.Pods), cannotUndoAdvice)
	}
	return nil
}

// mightHaveRemovedMembers reports whether the operator has had the chance to remove members. If not, a missing EtcdMember is
// harmless: the migration has not created it yet, or --undo has deleted it.
func (m *migration) mightHaveRemovedMembers(ctx context.Context) (bool, error) {
	state, err := m.state(ctx)
	if err != nil {
		return false, fmt.Errorf("read the state of the migration: %w", err)
	}
	if state != stateBegun {
		return state == stateComplete, nil
	}
	c := &v1alpha2.EtcdCluster{} // the command may have exited before the takeover finished
	err = m.Get(ctx, client.ObjectKeyFromObject(m.target.Cluster), c)
	if apierrors.IsNotFound(err) { // it was not created yet, or a user has deleted it
		return m.isRecorded(ctx, annotationHandedToOperator)
	}
	if err != nil {
		return false, fmt.Errorf("get EtcdCluster %s: %w", m.source.name(), err)
	}
	return c.Status.TakeOver != nil, nil
}

// disableReconcile makes the operator ignore this cluster.
func (m *migration) disableReconcile(ctx context.Context) error {
	err := patchObject(ctx, m, m.target.Cluster.DeepCopy(), func(o *v1alpha2.EtcdCluster) {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled)
	})
	return client.IgnoreNotFound(err)
}

// restoreMetadata gives o the labels and annotations of before, and removes its owners. A StatefulSet adopts only Pods without an owner.
func restoreMetadata(o, before client.Object) {
	o.SetLabels(before.GetLabels())
	o.SetAnnotations(before.GetAnnotations())
	o.SetOwnerReferences(nil)
}

func (m *migration) restorePods(ctx context.Context) error {
	for i := range m.source.Pods {
		pod, pvc := &m.source.Pods[i], &m.source.PVCs[i]
		isTakenBack := func(o *corev1.Pod) bool {
			owner := metav1.GetControllerOf(o)
			return owner != nil && owner.Kind == "StatefulSet"
		}
		err := patchObject(ctx, m, pod.DeepCopy(), func(o *corev1.Pod) {
			if !isTakenBack(o) {
				restoreMetadata(o, pod)
			}
		})
		if client.IgnoreNotFound(err) != nil { // the StatefulSet creates a missing Pod
			return err
		}
		err = patchObject(ctx, m, pvc.DeepCopy(), func(o *corev1.PersistentVolumeClaim) { restoreMetadata(o, pvc) })
		if client.IgnoreNotFound(err) != nil { // the StatefulSet also creates a missing PVC
			return err
		}
	}
	return nil
}

func (m *migration) restoreCluster(ctx context.Context) error {
	original := m.source.Cluster.DeepCopy()
	status, hasStatus := original.Object["status"]
	clearServerFields(original)
	if err := m.recreate(ctx, original); err != nil {
		return fmt.Errorf("create the earlier EtcdCluster: %w", err)
	}
	if hasStatus {
		before := original.DeepCopy()
		original.Object["status"] = status
		if err := m.Status().Patch(ctx, original, client.MergeFrom(before)); err != nil {
			return fmt.Errorf("write the status of the earlier EtcdCluster: %w", err)
		}
	}
	for i := range m.source.Services {
		before := &m.source.Services[i]
		err := patchOrRecreate(ctx, m, before, func(o *corev1.Service) {
			restoreMetadata(o, before)
			o.Spec.Selector = before.Spec.Selector
			o.Spec.Ports = before.Spec.Ports
			o.Spec.PublishNotReadyAddresses = before.Spec.PublishNotReadyAddresses
			o.OwnerReferences = ownedBy(before, m.source.Cluster, original)
		})
		if err != nil {
			return err
		}
	}
	return m.restorePDBAndConfigMap(ctx, original)
}

func (m *migration) restorePDBAndConfigMap(ctx context.Context, original *unstructured.Unstructured) error {
	if before := m.source.PDB; before != nil {
		err := patchOrRecreate(ctx, m, before, func(o *policyv1.PodDisruptionBudget) {
			restoreMetadata(o, before)
			o.Spec = before.Spec
			o.OwnerReferences = ownedBy(before, m.source.Cluster, original)
		})
		if err != nil {
			return err
		}
	}
	if before := m.source.ConfigMap; before != nil {
		return patchOrRecreate(ctx, m, before, func(o *corev1.ConfigMap) {
			restoreMetadata(o, before)
			o.OwnerReferences = ownedBy(before, m.source.Cluster, original)
		})
	}
	return nil
}

// patchOrRecreate applies edit to the live version of a saved object. If the object was deleted, it is recreated with the edit applied.
func patchOrRecreate[T client.Object](ctx context.Context, m *migration, before T, edit func(T)) error {
	o, _ := before.DeepCopyObject().(T)
	err := patchObject(ctx, m, o, edit)
	if !apierrors.IsNotFound(err) {
		return err
	}
	o, _ = before.DeepCopyObject().(T)
	edit(o)
	clearServerFields(o)
	return m.Create(ctx, o)
}

// ownedBy returns the owner references of before, with the UID of the deleted EtcdCluster (was) replaced by that of its new copy (is).
func ownedBy(before client.Object, was, is *unstructured.Unstructured) []metav1.OwnerReference {
	owners := slices.Clone(before.GetOwnerReferences())
	for i := range owners {
		if owners[i].UID == was.GetUID() {
			owners[i].UID = is.GetUID()
		}
	}
	return owners
}

func (m *migration) restoreStatefulSet(ctx context.Context) error {
	original := &unstructured.Unstructured{}
	original.SetGroupVersionKind(m.source.operator().kind)
	if err := m.Get(ctx, client.ObjectKeyFromObject(m.source.Cluster), original); err != nil {
		return fmt.Errorf("get the earlier EtcdCluster: %w", err)
	}
	set := m.source.StatefulSet.DeepCopy()
	set.OwnerReferences = ownedBy(&m.source.StatefulSet, m.source.Cluster, original)
	clearServerFields(set)
	set.Status = appsv1.StatefulSetStatus{}
	owners := set.OwnerReferences
	if err := m.recreate(ctx, set); err != nil {
		return err
	}
	// If the migration stopped before it deleted the StatefulSet, the StatefulSet has lost its owner when the source EtcdCluster was deleted.
	return patchObject(ctx, m, set, func(o *appsv1.StatefulSet) { o.OwnerReferences = owners })
}

// recreate creates o, or reads it if it still exists. If o is being deleted, recreate first waits until it is gone.
func (m *migration) recreate(ctx context.Context, o client.Object) error {
	current, _ := o.DeepCopyObject().(client.Object)
	err := m.Get(ctx, client.ObjectKeyFromObject(o), current)
	if err == nil && !current.GetDeletionTimestamp().IsZero() {
		if err := m.awaitGone(ctx, current, current.GetUID()); err != nil {
			return err
		}
	}
	if err := m.Create(ctx, o); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return m.Get(ctx, client.ObjectKeyFromObject(o), o)
}

func (m *migration) deleteCluster(ctx context.Context) error {
	c := m.target.Cluster.DeepCopy()
	if err := m.Get(ctx, client.ObjectKeyFromObject(c), c); err != nil {
		return client.IgnoreNotFound(err)
	}
	uid := c.UID
	if err := client.IgnoreNotFound(m.Delete(ctx, c, client.PropagationPolicy(metav1.DeletePropagationBackground))); err != nil {
		return err
	}
	return m.awaitGone(ctx, c, uid)
}

// finishUndo is the last step of --undo: it resumes the webhooks of the source operator, and deletes the Secret of the migration.
func (m *migration) finishUndo(ctx context.Context) error {
	if err := client.IgnoreNotFound(m.record(ctx, annotationLastUndoStep)); err != nil {
		return err
	}
	if err := m.resumeWebhooks(ctx); err != nil {
		return err
	}
	secret := &corev1.Secret{Namespace: m.source.namespace(), Name: secretName(m.source.name())}
	return client.IgnoreNotFound(m.Delete(ctx, secret))
}
