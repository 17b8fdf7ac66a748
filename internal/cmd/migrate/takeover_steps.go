package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// migration replaces the source operator's objects for one cluster (source) with those of this operator (target).
type migration struct {
	client.Client
	source *Source
	target *Target
	out    io.Writer
	// checkSourceOperatorStopped returns an error if the source operator runs, because that operator would undo every step.
	checkSourceOperatorStopped func(context.Context) error
	api                        apiClient
	isNew                      bool // the source was read from the cluster, and not from the Secret
	// isOperatorStopped reports whether this operator is installed, but stopped. Then it takes the cluster over when it starts.
	isOperatorStopped func(context.Context) bool
}

// steps are in this order for a reason:
//
//   - The source objects are stored in a Secret before any of them is changed or deleted.
//   - The new objects exist before the source objects lose their owners, so the new objects are ready to become the owners.
//   - The StatefulSet is deleted before its Pods get another owner. Otherwise it would take them back.
//   - The operator ignores the cluster until the last step. Otherwise it would create Pods beside those that it does not recognize yet.
//
// etcd notices none of it.
func (m *migration) steps() []step {
	steps := []step{
		{"store the objects of the earlier operator in Secret " + secretName(m.source.name()), m.store},
		{"prevent members that lose their data from forming a new cluster", m.forbidNewCluster},
	}
	if m.source.Authentication {
		description := "give etcd's user root a password, in Secret " + m.source.rootSecret() + "; authentication is off for a moment"
		steps = append(steps, step{description, m.setRootPassword})
	}
	if len(m.target.Snapshots) > 0 {
		steps = append(steps, step{fmt.Sprintf("create EtcdSnapshots for %d complete backups", len(m.target.Snapshots)), m.createSnapshots})
	}
	steps = append(steps,
		step{"create the EtcdCluster, with reconciliation disabled", m.createCluster},
		step{"create an EtcdMember for each Pod", m.createMembers},
		step{"make the new EtcdCluster the owner of the Services", m.moveServices},
		step{"delete the earlier EtcdCluster and the StatefulSet, but not their Pods", m.deleteSourceObjects},
		step{"make the EtcdMembers the owners of the Pods, and label the PVCs", m.movePods},
	)
	if len(m.target.Schedules) > 0 {
		steps = append(steps, step{"replace the EtcdBackupSchedules with EtcdSnapshotSchedules", m.replaceSchedules})
	}
	return append(steps, step{"let the operator take the cluster over", m.enableReconcile})
}

// run takes all steps, and waits until the operator has taken the cluster over.
func (m *migration) run(ctx context.Context) error {
	state, err := m.state(ctx)
	switch {
	case err != nil:
		return err
	case state == stateComplete:
		return m.checkComplete(ctx)
	case state == stateReturning:
		return errors.New("an earlier --undo was interrupted: run --undo again first")
	case state == "":
		if err := m.tryObjects(ctx); err != nil {
			return fmt.Errorf("the migration would fail, so nothing was changed: %w", err)
		}
	}
	enabled, err := m.isReconcileEnabled(ctx)
	if err != nil {
		return err
	}
	if !enabled {
		if err := m.runSteps(ctx, m.steps()); err != nil {
			return err
		}
	}
	if m.isOperatorStopped(ctx) {
		fmt.Fprintln(m.out, "  the operator is stopped: it takes the cluster over when you start it")
	} else if err := m.awaitAdoption(ctx); err != nil {
		return err
	}
	return m.setState(ctx, stateComplete)
}

// checkComplete returns an error if the operator ignores the migrated EtcdCluster. The EtcdCluster may have been deleted since.
func (m *migration) checkComplete(ctx context.Context) error {
	if enabled, err := m.isReconcileEnabled(ctx); err != nil || enabled {
		return err
	}
	if _, err := m.clusterOwner(ctx); err == nil {
		return errors.New("the operator ignores the EtcdCluster, maybe because --undo was interrupted: run --undo again, " +
			"or remove the annotation " + v1alpha2.AnnotationReconcile)
	}
	return nil
}

// runSteps runs the steps in order. Before each one, it checks that the source operator is still stopped.
func (m *migration) runSteps(ctx context.Context, steps []step) error {
	for _, s := range steps {
		if err := m.checkSourceOperatorStopped(ctx); err != nil {
			return err
		}
		fmt.Fprintf(m.out, "  %s\n", s.description)
		if err := s.run(ctx); err != nil {
			return fmt.Errorf("%s: %w; run the command again to continue", s.description, err)
		}
	}
	return nil
}

// tryObjects creates the new objects as a dry run, and checks that the source EtcdCluster can be deleted. A refusal
// after the first real change would leave the cluster half migrated.
func (m *migration) tryObjects(ctx context.Context) error {
	if err := m.target.tryCreation(ctx, m); err != nil {
		return err
	}
	return m.tryDeletion(ctx)
}

func (t *Target) tryCreation(ctx context.Context, c client.Client) error {
	objects := []client.Object{t.Cluster.DeepCopy(), t.Members[0].DeepCopy()}
	for _, o := range t.Schedules {
		objects = append(objects, o.DeepCopy())
	}
	for _, o := range objects {
		if err := c.Create(ctx, o, client.DryRunAll); err != nil {
			return fmt.Errorf("create %T %s: %w", o, o.GetName(), err)
		}
	}
	return nil
}

// isReconcileEnabled reports whether the last step was taken: the new EtcdCluster exists, and no annotation tells the operator to ignore
// it.
func (m *migration) isReconcileEnabled(ctx context.Context) (bool, error) {
	c := &v1alpha2.EtcdCluster{}
	err := m.Get(ctx, client.ObjectKeyFromObject(m.target.Cluster), c)
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("get EtcdCluster %s: %w", m.source.name(), err)
	}
	return err == nil && c.Annotations[v1alpha2.AnnotationReconcile] != v1alpha2.ReconcileDisabled, nil
}

func secretName(cluster string) string { return cluster + "-migration" }

const (
	sourceKey      = "source.json"
	labelMigration = "etcd-operator.cozystack.io/migration"
)

func (m *migration) store(ctx context.Context) error {
	text, err := json.Marshal(m.source)
	if err != nil {
		return fmt.Errorf("encode the objects as JSON: %w", err)
	}
	err = m.Create(ctx, &corev1.Secret{
		Namespace: m.source.namespace(), Name: secretName(m.source.name()), Labels: map[string]string{labelMigration: m.source.name()},
		Data: map[string][]byte{sourceKey: text}, Immutable: new(true),
	})
	if apierrors.IsAlreadyExists(err) && m.isNew {
		return errors.New("another run of this command has just begun the migration")
	}
	if apierrors.IsAlreadyExists(err) {
		return nil // an interrupted migration continues, and m.source comes from this Secret
	}
	return err
}

// forbidNewCluster sets ETCD_INITIAL_CLUSTER_STATE to "existing". The source operator leaves it at "new", so a member
// with an empty volume would form a cluster of its own. Members read the variable when their containers restart.
func (m *migration) forbidNewCluster(ctx context.Context) error {
	if m.source.ConfigMap == nil {
		return nil
	}
	err := patchObject(ctx, m, m.source.ConfigMap.DeepCopy(), func(o *corev1.ConfigMap) {
		if o.Data == nil {
			o.Data = map[string]string{}
		}
		o.Data["ETCD_INITIAL_CLUSTER_STATE"] = "existing"
	})
	return client.IgnoreNotFound(err) // the ConfigMap is deleted with the last Pod that reads it
}

func (m *migration) createCluster(ctx context.Context) error {
	c := m.target.Cluster.DeepCopy()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled)
	if err := m.Create(ctx, c); err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	return m.patchStatus(ctx, c, func() {
		c.Status.ClusterID = observe.FormatID(m.source.Etcd.ClusterID)
		c.Status.ClusterToken = m.source.clusterToken()
		c.Status.AuthEnabled = m.source.Authentication
	})
}

func (m *migration) createMembers(ctx context.Context) error {
	owner, err := m.clusterOwner(ctx)
	if err != nil {
		return err
	}
	for _, desired := range m.target.Members {
		member := desired.DeepCopy()
		member.OwnerReferences = []metav1.OwnerReference{owner}
		if err := m.Create(ctx, member); err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("create EtcdMember %s: %w", member.Name, err)
		}
		if err := m.Get(ctx, client.ObjectKeyFromObject(member), member); err != nil {
			return fmt.Errorf("get EtcdMember %s: %w", member.Name, err)
		}
		controller := metav1.GetControllerOf(member)
		if controller == nil { // it was not created by this program
			return fmt.Errorf("EtcdMember %s exists without an EtcdCluster: find out what created it, and delete it", member.Name)
		}
		if controller.UID != owner.UID { // the garbage collector will delete this EtcdMember, and with it the Pod that it would own
			return fmt.Errorf("EtcdMember %s belongs to an EtcdCluster that was deleted: wait until Kubernetes has deleted it, too", member.Name)
		}
		if err := m.patchStatus(ctx, member, func() { member.Status = desired.Status }); err != nil {
			return err
		}
	}
	return nil
}

// clusterOwner returns the owner reference of the new EtcdCluster.
func (m *migration) clusterOwner(ctx context.Context) (metav1.OwnerReference, error) {
	c := &v1alpha2.EtcdCluster{}
	if err := m.Get(ctx, client.ObjectKeyFromObject(m.target.Cluster), c); err != nil {
		return metav1.OwnerReference{}, fmt.Errorf("get EtcdCluster %s: %w", m.source.name(), err)
	}
	return *metav1.NewControllerRef(c, v1alpha2.GroupVersion.WithKind("EtcdCluster")), nil
}

// moveServices gives the Services and the PodDisruptionBudget to the new EtcdCluster.
func (m *migration) moveServices(ctx context.Context) error {
	owner, err := m.clusterOwner(ctx)
	if err != nil {
		return err
	}
	give := func(o client.Object) {
		o.SetOwnerReferences([]metav1.OwnerReference{owner})
		o.SetLabels(merged(o.GetLabels(), map[string]string{v1alpha2.LabelCluster: m.source.name()}))
	}
	for i := range m.source.Services {
		if err := patchOrRecreate(ctx, m, &m.source.Services[i], func(o *corev1.Service) { give(o) }); err != nil {
			return err
		}
	}
	if m.source.PDB == nil {
		return nil
	}
	return patchOrRecreate(ctx, m, m.source.PDB, func(o *policyv1.PodDisruptionBudget) { give(o) })
}

func (m *migration) deleteSourceObjects(ctx context.Context) error {
	if err := m.suspendWebhooks(ctx); err != nil {
		return err
	}
	for _, o := range []client.Object{m.source.Cluster.DeepCopy(), m.source.StatefulSet.DeepCopy()} {
		uid := o.GetUID()
		err := m.Delete(ctx, o, client.PropagationPolicy(metav1.DeletePropagationOrphan), client.Preconditions{UID: &uid})
		if client.IgnoreNotFound(err) != nil && !apierrors.IsConflict(err) { // a conflict means that a newer object has the name by now
			return fmt.Errorf("delete %s: %w", o.GetName(), err)
		}
		if err := m.awaitGone(ctx, o, uid); err != nil {
			return err
		}
	}
	return nil
}

// movePods makes the EtcdMembers the owners of the Pods. The PVCs get labels and no owner, because the source operator kept them when a
// cluster was deleted. The Pods become the owners of the ConfigMap that they read, so it is deleted with the last of them.
func (m *migration) movePods(ctx context.Context) error {
	c := &v1alpha2.EtcdCluster{}
	if err := m.Get(ctx, client.ObjectKeyFromObject(m.target.Cluster), c); err != nil {
		return fmt.Errorf("get EtcdCluster %s: %w", m.source.name(), err)
	}
	var readers []metav1.OwnerReference
	for i := range m.source.Pods {
		member := &v1alpha2.EtcdMember{}
		if err := m.Get(ctx, client.ObjectKeyFromObject(&m.source.Pods[i]), member); err != nil {
			return fmt.Errorf("get EtcdMember %s: %w", m.source.Pods[i].Name, err)
		}
		owner := *metav1.NewControllerRef(member, v1alpha2.GroupVersion.WithKind("EtcdMember"))
		give := func(o client.Object) {
			o.SetOwnerReferences([]metav1.OwnerReference{owner})
			o.SetLabels(merged(o.GetLabels(), memberLabels(m.source.name(), member.Name)))
		}
		err := patchObject(ctx, m, m.source.PVCs[i].DeepCopy(), func(o *corev1.PersistentVolumeClaim) {
			o.SetLabels(merged(o.GetLabels(), memberLabels(m.source.name(), member.Name)))
			resource.RecordInheritedMemberOnPVC(member, &m.source.Pods[i], o)
			storage.ApplyRetention(c, o)
		})
		if client.IgnoreNotFound(err) != nil { // the operator replaces a member whose volume is lost
			return err
		}
		pod := m.source.Pods[i].DeepCopy()
		err = patchObject(ctx, m, pod, func(o *corev1.Pod) {
			give(o)
			o.Labels[v1alpha2.LabelRole] = v1alpha2.RoleVoter
		})
		if err == nil {
			readers = append(readers, metav1.OwnerReference{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID})
		} else if !apierrors.IsNotFound(err) { // the operator creates a missing Pod
			return err
		}
	}
	if m.source.ConfigMap == nil {
		return nil
	}
	err := patchObject(ctx, m, m.source.ConfigMap.DeepCopy(), func(o *corev1.ConfigMap) { o.OwnerReferences = readers })
	return client.IgnoreNotFound(err)
}

// enableReconcile lets the operator take the cluster over, by removing the annotation that makes it ignore the EtcdCluster.
func (m *migration) enableReconcile(ctx context.Context) error {
	if err := m.record(ctx, annotationHandedToOperator); err != nil {
		return err
	}
	return patchObject(ctx, m, m.target.Cluster.DeepCopy(), func(o *v1alpha2.EtcdCluster) {
		delete(o.Annotations, v1alpha2.AnnotationReconcile)
	})
}

// patchStatus reads the current state of o, calls edit, which changes the status of o, and writes the difference.
func (m *migration) patchStatus(ctx context.Context, o client.Object, edit func()) error {
	if err := m.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
		return fmt.Errorf("get %s: %w", o.GetName(), err)
	}
	before, _ := o.DeepCopyObject().(client.Object)
	edit()
	if err := m.Status().Patch(ctx, o, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("write the status of %s: %w", o.GetName(), err)
	}
	return nil
}
