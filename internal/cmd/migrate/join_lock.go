package migrate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// A Helm upgrade of the old release would restart stopped members, revert the Services, and run a Job that removes the new members.
// This file locks the release in two ways, neither of which touches a Pod:
//
//  1. The Services are removed from the release. Helm then finds objects that it does not own, and fails before any hook runs.
//  2. The Services and the StatefulSet get a label. The operator's admission policy then also rejects an upgrade that takes ownership.
//
// Annotations on the Services record what to restore, so unlocking works even after the EtcdCluster is gone.

// Annotations of an old Service while the join is in progress.
const (
	annotationLockedFor     = "etcd-operator.cozystack.io/locked-for"     // the new cluster, as NAMESPACE/CLUSTER
	annotationLockedRelease = "etcd-operator.cozystack.io/locked-release" // saves the removed annotation helmReleaseName
	annotationLabelBefore   = "etcd-operator.cozystack.io/label-before"   // saves LabelJoinedInto from a previous join
)

// checkUnlocked refuses a Service that another join has locked.
func (j *joiner) checkUnlocked(service *corev1.Service) {
	if other := service.Annotations[annotationLockedFor]; other != "" && other != j.to {
		j.old.isInOtherJoin = true
		j.refuse(`Service %s is part of another join: finish that, or run "etcd-migrate join %s --to %s --undo --apply"`,
			service.Name, j.record.Source.shellArg(), printable.ShellWord(other))
	}
}

// lockStep returns the step that locks the source. It runs again in --finish, because an upgrade may have broken the lock.
func (j *joiner) lockStep() []step {
	switch {
	case j.record.Source.Kind == kindMachines, intent.HasJoined(j.cluster): // detachServices comes next
		return nil
	case j.record.Release.Name == "":
		return []step{{"label the old Services, so that the admission policy protects them", j.lock}}
	}
	return []step{{"lock the Helm release " + printable.Line(j.record.Release.Name) + " against upgrades", j.lock}}
}

func (j *joiner) lock(ctx context.Context) error {
	for _, s := range j.services() {
		err := j.patchService(ctx, s, func(o *corev1.Service) {
			if before := o.Labels[v1alpha2.LabelJoinedInto]; before != "" && o.Annotations[annotationLockedFor] == "" {
				metav1.SetMetaDataAnnotation(&o.ObjectMeta, annotationLabelBefore, before)
			}
			metav1.SetMetaDataLabel(&o.ObjectMeta, v1alpha2.LabelJoinedInto, string(j.cluster.UID))
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, annotationLockedFor, j.to)
			if name := o.Annotations[helmReleaseName]; name != "" && name == j.record.Release.Name {
				o.Annotations[annotationLockedRelease] = name
				delete(o.Annotations, helmReleaseName)
			}
		})
		if err != nil {
			return err
		}
	}
	if j.old.set != nil {
		err := patchObject(ctx, j.api, j.old.set.DeepCopy(), func(o *appsv1.StatefulSet) {
			metav1.SetMetaDataLabel(&o.ObjectMeta, v1alpha2.LabelJoinedInto, string(j.cluster.UID))
		})
		if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	if j.record.Release.Name == "" {
		return nil
	}
	return j.api.removeFromRelease(ctx, j.record.Release, j.isOldService)
}

// isOldService reports whether a document of the release is one of the Services that move.
func (j *joiner) isOldService(d document) bool {
	for _, s := range j.services() {
		if d.Kind == "Service" && d.Name == s.Name && j.inSourceNamespace(d) {
			return true
		}
	}
	return false
}

func (j *joiner) inSourceNamespace(d document) bool {
	return d.Namespace == j.record.Source.Namespace
}

// findLocked returns the Services in the namespace of the source that are locked for the new cluster.
func (j *joiner) findLocked(ctx context.Context) ([]corev1.Service, error) {
	var services corev1.ServiceList
	if err := j.api.List(ctx, &services, client.InNamespace(j.lockedNamespace())); err != nil {
		return nil, fmt.Errorf("list Services: %w", err)
	}
	return slices.DeleteFunc(services.Items, func(o corev1.Service) bool { return o.Annotations[annotationLockedFor] != j.to }), nil
}

func (j *joiner) lockedNamespace() string {
	return cmp.Or(j.record.Source.Namespace, j.cluster.Namespace)
}

// unlockStep returns the step that reverses lock, if anything is locked.
func (j *joiner) unlockStep(locked []corev1.Service) []step {
	if len(locked) == 0 && !j.isLabelled(j.old.set) {
		return nil
	}
	return []step{{"unlock the old Services, and their Helm release", func(ctx context.Context) error {
		if err := j.unlabelStatefulSets(ctx, j.lockedNamespace(), j.lockedBy(locked)); err != nil {
			return err
		}
		for i := range locked {
			if err := j.unlockService(ctx, &locked[i]); err != nil {
				return err
			}
		}
		return nil
	}}}
}

func (j *joiner) isLabelled(set *appsv1.StatefulSet) bool {
	return set != nil && set.Labels[v1alpha2.LabelJoinedInto] == string(j.cluster.UID)
}

// lockedBy returns the UID of the new cluster, which may be gone.
func (j *joiner) lockedBy(locked []corev1.Service) string {
	uid := string(j.cluster.UID)
	for i := range locked {
		uid = cmp.Or(uid, locked[i].Labels[v1alpha2.LabelJoinedInto])
	}
	return uid
}

func (j *joiner) unlabelStatefulSets(ctx context.Context, namespace, uid string) error {
	if j.cluster.UID != "" && j.record.Source.Kind != kindStatefulSet {
		return nil // the user may lack the permission to list them
	}
	var sets appsv1.StatefulSetList
	if err := j.api.List(ctx, &sets, client.InNamespace(namespace), client.MatchingLabels{v1alpha2.LabelJoinedInto: uid}); err != nil {
		return fmt.Errorf("list StatefulSets: %w", err)
	}
	for i := range sets.Items {
		err := patchObject(ctx, j.api, &sets.Items[i], func(o *appsv1.StatefulSet) { delete(o.Labels, v1alpha2.LabelJoinedInto) })
		if err != nil {
			return err
		}
	}
	return nil
}

// unlockService patches the Service last, because a retry needs its annotation to find the release.
func (j *joiner) unlockService(ctx context.Context, service *corev1.Service) error {
	release := service.Annotations[annotationLockedRelease]
	if release != "" {
		if err := j.restoreServiceToRelease(ctx, release, service); err != nil {
			return err
		}
	}
	return client.IgnoreNotFound(patchObject(ctx, j.api, service, func(o *corev1.Service) {
		if release != "" {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, helmReleaseName, release)
		}
		delete(o.Labels, v1alpha2.LabelJoinedInto)
		if before := o.Annotations[annotationLabelBefore]; before != "" {
			metav1.SetMetaDataLabel(&o.ObjectMeta, v1alpha2.LabelJoinedInto, before)
		}
		dropLockAnnotations(o)
	}))
}

func (j *joiner) restoreServiceToRelease(ctx context.Context, name string, service *corev1.Service) error {
	release, err := j.api.locateRelease(ctx, service, name)
	if err != nil {
		return err
	}
	return j.api.restoreToRelease(ctx, release, func(d document) bool {
		return d.Kind == "Service" && d.Name == service.Name && d.Namespace == service.Namespace
	})
}

func dropLockAnnotations(o *corev1.Service) {
	delete(o.Annotations, annotationLockedFor)
	delete(o.Annotations, annotationLockedRelease)
	delete(o.Annotations, annotationLabelBefore)
}

// undoWithoutCluster is --undo after a user has deleted the new EtcdCluster.
func (j *joiner) undoWithoutCluster(ctx context.Context, args []string) (err error) {
	if len(args) > 0 {
		if j.record.Source, err = j.parseSource(args); err != nil {
			return err
		}
	}
	locked, err := j.findLocked(ctx)
	if err != nil {
		return err
	}
	if len(locked) == 0 {
		_, err := fmt.Fprintf(j.Out, "EtcdCluster %s does not exist, and nothing in namespace %s is locked for it. If its source was in another "+
			"namespace, specify SOURCE. After a complete migration, the old Services stay protected until you remove their label %s.\n",
			j.to, j.lockedNamespace(), v1alpha2.LabelJoinedInto)
		return err
	}
	for i := range locked {
		spec := locked[i].Spec
		if spec.ExternalName != "" || spec.Selector[v1alpha2.LabelClusterUID] == cmp.Or(j.lockedBy(locked), "unknown") {
			return fmt.Errorf("the Service %s still routes to the deleted cluster, which held its original spec: remove its label %s, restore its "+
				"former selector and type, and run the command again", locked[i].Name, v1alpha2.LabelJoinedInto)
		}
	}
	return j.runSteps(ctx, j.unlockStep(locked), fmt.Sprintf(`The EtcdCluster was deleted, but its learner may remain: find it with "etcdctl `+
		`member list", remove it, and then run "kubectl delete pvc -n %s -l %s=%s".`,
		j.cluster.Namespace, v1alpha2.LabelClusterUID, printable.ShellWord(j.lockedBy(locked))))
}
