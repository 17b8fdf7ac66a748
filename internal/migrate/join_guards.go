package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/printable"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// checkGuards refuses old members whose chart, operator or scripts would work against the move. It runs again before --finish, because
// days may have passed.
func (j *joining) checkGuards(ctx context.Context) error {
	for _, s := range j.old.settings {
		if s.isOn("disaster-recovery") {
			j.refuse("an old member that restarts would restore a snapshot as a second cluster: upgrade its chart with " +
				"--set disasterRecovery.enabled=false")
		}
	}
	for _, service := range j.services() {
		j.checkWritable(ctx, &corev1.Service{ObjectMeta: named(j.record.Source.Namespace, service.Name)})
	}
	j.checkNameRight(ctx)
	if j.old.set != nil {
		j.checkStatefulSet(ctx, j.old.set)
		return j.checkRelease(ctx, j.old.set)
	}
	for i := range j.old.pods {
		pod := &j.old.pods[i]
		if err := j.reader.Delete(ctx, pod.DeepCopy(), client.DryRunAll); client.IgnoreNotFound(err) != nil {
			j.refuse("the command could not stop %s: %v", pod.Name, err)
		}
		if j.old.cluster == nil {
			j.checkOwner(ctx, pod)
		}
	}
	return nil
}

// checkWritable finds a missing right now, and not in the middle of the move.
func (j *joining) checkWritable(ctx context.Context, o client.Object) {
	nothing := client.RawPatch(types.MergePatchType, []byte("{}"))
	if err := j.reader.Patch(ctx, o, nothing, client.DryRunAll); client.IgnoreNotFound(err) != nil {
		j.refuse("the command could not change %s: %v", o.GetName(), err)
	}
}

func (j *joining) checkStatefulSet(ctx context.Context, set *appsv1.StatefulSet) {
	j.checkWritable(ctx, set.DeepCopy())
	j.checkOwner(ctx, set)
	if p := set.Spec.PersistentVolumeClaimRetentionPolicy; p != nil && p.WhenScaled == appsv1.DeletePersistentVolumeClaimRetentionPolicyType {
		j.refuse(`the old volumes have to stay when their members stop: run kubectl patch statefulset %s -n %s -p `+
			`'{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}'`, set.Name, set.Namespace)
	}
	if known := max(len(j.old.list.Members), len(j.record.Members)); int(ptr.Deref(set.Spec.Replicas, 1)) > known {
		j.refuse(`the StatefulSet has more replicas than etcd had members: only if "etcdctl member list" shows none of its last Pods, run `+
			`"kubectl scale statefulset %s -n %s --replicas=%d"`, set.Name, set.Namespace, known)
	}
}

// checkOwner refuses an object that something else would start again. Other operators also remove members that they do not know.
func (j *joining) checkOwner(ctx context.Context, o client.Object) {
	if tool := gitOpsTool(o); tool != "" && !j.force {
		j.refuse(`%s would start the old members again: suspend it with "flux suspend" or "argocd app set APP --sync-policy none", and `+
			"add --force", tool)
	}
	ref := metav1.GetControllerOf(o)
	if ref == nil {
		return
	}
	if slices.Contains([]string{"v1", "apps/v1", v1alpha2.GroupVersion.String()}, ref.APIVersion) {
		j.refuse("%s %s would start its Pod again: name a StatefulSet or an EtcdCluster as the source, or endpoints", ref.Kind, ref.Name)
		return
	}
	owner := &unstructured.Unstructured{Object: map[string]any{"apiVersion": ref.APIVersion, "kind": ref.Kind}}
	kind := strings.ToLower(owner.GroupVersionKind().GroupKind().String())
	_ = j.reader.get(ctx, o.GetNamespace(), ref.Name, owner) // an unreadable owner counts as not paused
	switch paused, _, _ := unstructured.NestedBool(owner.Object, "spec", "paused"); {
	case paused || j.force:
	case kind == "etcdcluster.etcd.database.coreos.com":
		j.refuse(`the old operator would remove the new members: run kubectl patch %s %s -n %s --type=merge -p '{"spec":{"paused":true}}'`,
			kind, printable.ShellWord(ref.Name), o.GetNamespace())
	default:
		j.refuse("the operator of %s would remove the new members: scale its Deployment to 0, and add --force", kind)
	}
}

func (j *joining) checkRelease(ctx context.Context, set *appsv1.StatefulSet) error {
	key := client.ObjectKey{Namespace: cmp.Or(set.Annotations[helmReleaseNamespace], set.Namespace), Name: set.Annotations[helmReleaseName]}
	if key.Name == "" {
		return nil
	}
	release, err := j.reader.readRelease(ctx, key)
	isForeign := err == nil && key.Namespace != set.Namespace && !release.has(j.record.Source) // the annotation alone proves nothing there
	if errors.Is(err, errNoRelease) || isForeign {
		if !j.force {
			j.refuse("no Secret records the Helm release %s: turn off its pre-upgrade Job, give its Services the annotation "+
				"helm.sh/resource-policy=keep in the chart, and add --force", key)
		}
		return nil
	}
	if err != nil {
		return err
	}
	j.record.Release = key
	j.checkWritable(ctx, release.secret.DeepCopy())
	j.note("do not upgrade or roll back the Helm release %s during the move", key.Name)
	if value := release.memberRemovingHook(); value != "" {
		j.refuse(`the next upgrade of the release would remove the new members: run "helm upgrade %s CHART -n %s --version %s `+
			`--reuse-values --set %s=false"`, key.Name, key.Namespace, printable.ShellWord(release.Chart.Metadata.Version),
			printable.ShellWord(value))
	}
	return nil
}

// checkOwnSource refuses an old EtcdCluster that the operator is busy with, or that another join has taken.
func (j *joining) checkOwnSource(ctx context.Context) {
	c := j.old.cluster
	if c == nil {
		return
	}
	j.checkWritable(ctx, c.DeepCopy())
	if isHeld(c) || c.Spec.Join != nil || !meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionReady) {
		j.refuse(`the old EtcdCluster is not ready, or is part of another move: see "kubectl etcd explain %s -n %s"`, c.Name, c.Namespace)
	}
}

// checkSameMembers fails if etcd has an old member that the record lacks. It would never stop. And a member with a new peer URL would
// seem removed, and be stopped without permission.
func (j *joining) checkSameMembers() error {
	for _, status := range resource.ListedOutside(j.cluster) {
		if !slices.ContainsFunc(j.record.Members, func(m retiree) bool { return m.is(status) }) {
			return fmt.Errorf("etcd had no member at %s when the join began: go back with %s, and begin again", status.PeerURL,
				j.commandWith("--undo"))
		}
	}
	return nil
}

// recheckGuards is checkGuards for a join that has begun. Some old members may be gone.
func (j *joining) recheckGuards(ctx context.Context) (err error) {
	if err := cmp.Or(j.checkSameMembers(), j.checkRecordedPods(ctx), j.dropForeignRelease(ctx)); err != nil {
		return err
	}
	j.checkForeignServices()
	for i := range j.old.pods {
		s, err := j.reader.readSettings(ctx, &j.old.pods[i])
		if err != nil {
			return err
		}
		j.old.settings = append(j.old.settings, s)
	}
	if c := j.old.cluster; c != nil && !isHeld(c) {
		j.refuse(`the operator would start the old members again: run "kubectl annotate etcdclusters.%s %s -n %s %s=%s"`,
			v1alpha2.GroupVersion.Group, c.Name, c.Namespace, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled)
	}
	if j.isAt(v1alpha2.JoinLearn) && len(j.old.pods) > 0 { // no Service has moved yet
		j.record.Services = nil
		err = j.findServices(ctx)
	}
	return errors.Join(err, j.checkGuards(ctx))
}
