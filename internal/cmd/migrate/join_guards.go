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
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// checkGuards is the preflight check for a chart, operator or script that would interfere with the migration. It runs again before
// --finish, because days may have passed.
func (j *joiner) checkGuards(ctx context.Context) error {
	for _, s := range j.old.settings {
		if s.isOn("disaster-recovery") {
			j.refuse("an old member that restarts would restore a snapshot as a second cluster: upgrade its chart with " +
				"--set disasterRecovery.enabled=false, which restarts the members")
		}
	}
	for _, service := range j.services() {
		j.checkWritable(ctx, &corev1.Service{ObjectMeta: named(j.record.Source.Namespace, service.Name)})
	}
	j.checkEndpointSliceAccess(ctx)
	if j.old.set != nil {
		j.checkStatefulSet(ctx, j.old.set)
		return j.checkRelease(ctx, j.old.set)
	}
	for i := range j.old.pods {
		pod := &j.old.pods[i]
		if err := j.api.Delete(ctx, pod.DeepCopy(), client.DryRunAll); client.IgnoreNotFound(err) != nil {
			j.refuse("the command will not be able to delete Pod %s: %v", pod.Name, err)
		}
		if j.old.cluster == nil {
			j.checkOwner(ctx, pod)
		}
	}
	return nil
}

// checkWritable sends an empty patch as a dry run, to find a missing RBAC permission before the migration begins.
func (j *joiner) checkWritable(ctx context.Context, o client.Object) {
	nothing := client.RawPatch(types.MergePatchType, []byte("{}"))
	if err := j.api.Patch(ctx, o, nothing, client.DryRunAll); client.IgnoreNotFound(err) != nil {
		j.refuse("the command will not be able to patch %s: %v", o.GetName(), err)
	}
}

func (j *joiner) checkStatefulSet(ctx context.Context, set *appsv1.StatefulSet) {
	j.checkWritable(ctx, set.DeepCopy())
	j.checkOwner(ctx, set)
	if p := set.Spec.PersistentVolumeClaimRetentionPolicy; p != nil && p.WhenScaled == appsv1.DeletePersistentVolumeClaimRetentionPolicyType {
		j.refuse(`scaling down would delete the old PVCs: run kubectl patch statefulset %s -n %s -p `+
			`'{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}'`, set.Name, set.Namespace)
	}
	if known := max(len(j.old.list.Members), len(j.record.Members)); int(ptr.Deref(set.Spec.Replicas, 1)) > known {
		j.refuse(`the StatefulSet has more replicas than etcd had members: only if "etcdctl member list" shows none of the surplus Pods, `+
			`run "kubectl scale statefulset %s -n %s --replicas=%d"`, set.Name, set.Namespace, known)
	}
}

// checkOwner refuses a workload that a controller or GitOps tool would restart. Other operators also remove unknown members.
func (j *joiner) checkOwner(ctx context.Context, o client.Object) {
	if tool := gitOpsTool(o); tool != "" && !j.force {
		j.refuse(`%s would start the old members again: suspend it with "flux suspend" or "argocd app set APP --sync-policy none", and `+
			"add --force", tool)
	}
	ref := metav1.GetControllerOf(o)
	if ref == nil {
		return
	}
	if slices.Contains([]string{"v1", "apps/v1", v1alpha2.GroupVersion.String()}, ref.APIVersion) {
		j.refuse("%s %s would recreate its Pod: use a StatefulSet, an EtcdCluster or endpoints as the source", ref.Kind, ref.Name)
		return
	}
	owner := &unstructured.Unstructured{Object: map[string]any{"apiVersion": ref.APIVersion, "kind": ref.Kind}}
	kind := strings.ToLower(owner.GroupVersionKind().GroupKind().String())
	_ = j.api.get(ctx, o.GetNamespace(), ref.Name, owner) // an unreadable owner counts as not paused
	switch paused, _, _ := unstructured.NestedBool(owner.Object, "spec", "paused"); {
	case paused || j.force:
	case kind == "etcdcluster.etcd.database.coreos.com":
		j.refuse(`the old operator would remove the new members: run kubectl patch %s %s -n %s --type=merge -p '{"spec":{"paused":true}}'`,
			kind, printable.ShellWord(ref.Name), o.GetNamespace())
	default:
		j.refuse("the operator of %s would remove the new members: scale its Deployment to 0, and add --force", kind)
	}
}

func (j *joiner) checkRelease(ctx context.Context, set *appsv1.StatefulSet) error {
	name := set.Annotations[helmReleaseName]
	if name == "" {
		return nil
	}
	key, err := j.api.locateRelease(ctx, set, name)
	if err != nil {
		return err
	}
	release, err := j.api.readRelease(ctx, key)
	// Tenants can forge the annotation, so a release in another namespace must itself list the StatefulSet.
	isForeign := err == nil && key.Namespace != set.Namespace && !release.has(j.record.Source)
	if errors.Is(err, errNoRelease) || apierrors.IsForbidden(err) || isForeign {
		const advice = "cannot lock the Helm release %s: its Secret is missing, or you may not read it; disable its pre-upgrade Job, " +
			"and give its Services the annotation helm.sh/resource-policy=keep in the chart"
		if j.force {
			j.note(advice, key)
		} else {
			j.refuse(advice+". Then add --force", key)
		}
		return nil
	}
	if err != nil {
		return err
	}
	j.record.Release = key
	j.old.release = release
	j.checkWritable(ctx, release.secret.DeepCopy())
	j.checkLock(release)
	return nil
}

// checkLock adds a note that Helm upgrades will fail during the join (see join_lock.go).
// If the release cannot be locked, and an upgrade would remove the new members, it adds an obstacle instead.
func (j *joiner) checkLock(release *helmRelease) {
	name := j.record.Release.Name
	if release.isPending() && !j.force {
		j.refuse(`Helm is changing the release %s: wait until "helm status %[1]s -n %s" shows that it is deployed. If Helm was `+
			"interrupted, add --force",
			printable.ShellWord(name), printable.ShellWord(j.record.Release.Namespace))
	}
	canLock := slices.ContainsFunc(release.documents(), j.isOldService) || strings.Contains(release.Manifest, removedPrefix)
	switch {
	case canLock:
		j.note("each upgrade of the Helm release %s fails until the migration is undone, or the old etcd is removed from the release. "+
			"An upgrade that takes ownership, as Flux does, fails only if the operator's chart has protection.enabled", name)
	case release.removesMembers():
		j.refuse(`the next upgrade of the release would remove the new members: %s, which may restart the old ones`,
			j.upgradeAdvice(chartValue{release.valuePath(j.record.Source, "preUpgradeJob.enabled"), false}))
	default:
		j.note("do not upgrade or roll back the Helm release %s during the migration", name)
	}
}

// checkStopHook refuses Bitnami members (chart before version 11) whose preStop hook removes them from etcd. They rejoin with the chart's
// static member list, which etcd rejects once it has a new member.
func (j *joiner) checkStopHook() {
	hooks := j.old.first().container.Lifecycle
	if hooks == nil || hooks.PreStop == nil || hooks.PreStop.Exec == nil ||
		!strings.Contains(strings.Join(hooks.PreStop.Exec.Command, " "), "etcd/prestop.sh") {
		return
	}
	const danger = "an old member that restarts during the migration would not come back, because its preStop hook removes it from etcd"
	const cost = "which restarts the members one at a time. Writes may pause if the restarts are less than 30 s apart"
	switch release := j.old.release; {
	case j.force:
		j.note("%s: do not drain nodes, and finish soon", danger)
	case release == nil:
		j.refuse("%s: remove that hook, %s. Or add --force, and finish soon", danger, cost)
	default:
		j.refuse(`%s: %s, %s. Or add --force, and finish soon`, danger,
			j.upgradeAdvice(chartValue{release.valuePath(j.record.Source, "removeMemberOnContainerTermination"), false}), cost)
	}
}

// checkSourceCluster applies if the source is an EtcdCluster of this operator. That cluster must be ready, and in no other join.
func (j *joiner) checkSourceCluster(ctx context.Context) {
	c := j.old.cluster
	if c == nil {
		return
	}
	j.checkWritable(ctx, c.DeepCopy())
	if isReconcileDisabled(c) || c.Spec.Join != nil || !meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionReady) {
		j.refuse(`the old EtcdCluster is not ready, or is part of another migration: see "kubectl etcd explain %s -n %s"`, c.Name, c.Namespace)
	}
}

// checkSameMembers fails if etcd has an old member that is not in the join record, because the command would never stop it.
// This also catches a member whose peer URL has changed. Its old URL is no longer listed, so the command would consider the member
// removed, and stop it before the operator allows that.
func (j *joiner) checkSameMembers() error {
	for _, status := range intent.ListedExternalMembers(j.cluster) {
		if !slices.ContainsFunc(j.record.Members, func(m oldMember) bool { return m.is(status) }) {
			return fmt.Errorf("etcd had no member at %s when the join began: roll back with %s, and begin again", status.PeerURL,
				j.commandWith("--undo"))
		}
	}
	return nil
}

// recheckGuards is checkGuards for a join that has begun. Some old members may be gone.
func (j *joiner) recheckGuards(ctx context.Context) (err error) {
	if err := cmp.Or(j.checkQuorum(), j.checkSameMembers(), j.checkRecordedPods(ctx), j.dropForeignRelease(ctx)); err != nil {
		return err
	}
	j.checkForeignServices()
	for i := range j.old.pods {
		s, err := j.api.readSettings(ctx, &j.old.pods[i])
		if err != nil {
			return err
		}
		j.old.settings = append(j.old.settings, s)
	}
	if c := j.old.cluster; c != nil && !isReconcileDisabled(c) {
		j.refuse(`the operator would start the old members again: run "kubectl annotate etcdclusters.%s %s -n %s %s=%s"`,
			v1alpha2.GroupVersion.Group, c.Name, c.Namespace, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled)
	}
	if j.isAt(v1alpha2.JoinLearn) && len(j.old.pods) > 0 { // no Service has moved yet
		j.record.Services = nil
		err = j.findServices(ctx)
		j.checkOldHealthy()
	}
	return errors.Join(err, j.checkGuards(ctx))
}

// checkOldHealthy refuses to leave the stage Learn while an old member is down. New voters would raise the quorum.
func (j *joiner) checkOldHealthy() {
	for _, m := range intent.ListedExternalMembers(j.cluster) {
		if !m.Healthy {
			j.refuse(`the old member %s is unhealthy: restart it, or roll back with %s`, m.Name, j.commandWith("--undo"))
		}
	}
}

// checkQuorum fails while etcd has no quorum. Neither --finish nor --undo works then, and the new members may have the only copy of the
// data.
func (j *joiner) checkQuorum() error {
	if j.cluster.Status.QuorumLoss == nil {
		return nil
	}
	return errors.New(`etcd has no quorum: start the old members again. If their data is gone, see "If the quorum is lost" in ` +
		"docs/operations/joining.md")
}
