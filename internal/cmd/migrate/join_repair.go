package migrate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Other tools may overwrite the old Services at any time. So the command checks and repairs the routing before it stops each old member,
// and at the end. Running --finish after the migration repairs it again.

// ensureServices switches the old Services to the new members, and waits until Kubernetes sends clients to them.
func (j *joiner) ensureServices(ctx context.Context) error {
	stage := j.stage()
	deadline := j.now().Add(obstacleTimeout)
	return everySecond.Await(ctx, func() (bool, error) {
		if err := j.refresh(ctx); err != nil || j.stage() != stage { // --undo may have restored the Services
			return false, cmp.Or(err, errOtherRun)
		}
		if err := j.moveServices(ctx); err != nil {
			return false, err
		}
		name, err := j.findUnserved(ctx)
		if err == nil && name != "" && j.now().After(deadline) {
			err = fmt.Errorf("the Service %s routes to no ready new member: stop the tool that overwrites it, or repair the members", name)
		}
		return name == "", err
	})
}

// findUnserved returns the name of a moved Service that does not route to ready new members, or an empty string.
func (j *joiner) findUnserved(ctx context.Context) (string, error) {
	for i, s := range j.services() {
		service := &corev1.Service{}
		err := j.api.get(ctx, j.record.Source.Namespace, s.Name, service)
		if client.IgnoreNotFound(err) != nil {
			return "", err
		}
		if err != nil || s.isHeadless() {
			continue
		}
		withEndpoints := client.ObjectKeyFromObject(service)
		if j.changesNamespace() {
			withEndpoints = client.ObjectKeyFromObject(j.addressHolder(i))
		}
		if isServed, err := j.hasNewEndpoints(ctx, withEndpoints); err != nil || !isServed || resource.IsMisrouted(j.cluster, service) {
			return s.Name, err
		}
	}
	return "", nil
}

// hasNewEndpoints reports whether a Service has ready endpoints, and all of them are new members with a port for clients.
func (j *joiner) hasNewEndpoints(ctx context.Context, service client.ObjectKey) (bool, error) {
	var all discoveryv1.EndpointSliceList
	err := j.api.List(ctx, &all, client.InNamespace(service.Namespace), client.MatchingLabels{discoveryv1.LabelServiceName: service.Name})
	if err != nil {
		return false, fmt.Errorf("list the EndpointSlices of Service %s: %w", service.Name, err)
	}
	pods, err := j.readyNewPods(ctx)
	isClientPort := func(p discoveryv1.EndpointPort) bool { return ptr.Deref(p.Port, 0) == identity.ClientPort }
	isServed := false
	for _, slice := range all.Items {
		for _, e := range slice.Endpoints {
			if !ptr.Deref(e.Conditions.Ready, true) {
				continue
			}
			isNew := slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return e.TargetRef != nil && e.TargetRef.Name == pod.Name })
			if !isNew || !slices.ContainsFunc(slice.Ports, isClientPort) {
				return false, err
			}
			isServed = true
		}
	}
	return isServed, err
}

// isJoinComplete reports whether --finish has completed. The annotations alone prove nothing: users can edit them.
func (j *joiner) isJoinComplete() bool {
	isOver := j.cluster.Spec.Join == nil && intent.HasJoined(j.cluster)
	return isOver && j.cluster.Annotations[annotationJoin] == ""
}

// findUnlabeledServices finds the recorded Services whose label a user has removed, to use them for something else.
func (j *joiner) findUnlabeledServices(ctx context.Context) error {
	for _, s := range j.record.Services {
		service := &corev1.Service{}
		if err := j.api.get(ctx, j.record.Source.Namespace, s.Name, service); client.IgnoreNotFound(err) != nil {
			return err
		}
		label := service.Labels[v1alpha2.LabelJoinedInto]
		if label == string(j.cluster.UID) {
			continue
		}
		j.foreign = append(j.foreign, s.Name)
		if service.Name != "" && label == "" {
			printNotes(j.Out, fmt.Sprintf(`Service %s has lost its label, so it is left unchanged. To repair it too, first run `+
				`"kubectl label service %[1]s -n %s %s=%s"`, service.Name, service.Namespace, v1alpha2.LabelJoinedInto, j.cluster.UID))
		}
	}
	return nil
}

// repair is --finish for a cluster without spec.join: after the migration, or after a recovery that has aborted the join.
func (j *joiner) repair(ctx context.Context) error {
	if err := j.dropForeignRelease(ctx); err != nil {
		return err
	}
	if j.changesNamespace() && j.isJoinComplete() && !j.isLabelled(j.old.set) { // only the untrusted record names the source
		j.record.Release = client.ObjectKey{}
		j.old = oldEtcd{}
	}
	var steps []step
	if j.record.Source.Kind != kindMachines {
		steps = []step{
			{"switch the old Services to the new members", j.ensureServices},
			{"point the old Pod DNS names to the new members", j.ensurePodDNS},
			{"detach the old Services from their Helm release and their owners", j.detachServices},
		}
	}
	if !j.isJoinComplete() {
		steps = append(steps, j.markSourceStep("remove the annotation from the source", false)...)
		steps = append(steps, step{"mark the join as complete", j.completeJoin})
	}
	closing := "The old Services with the cluster's label route to its members."
	if j.old.set != nil {
		closing += "\n" + j.removalAdvice()
	}
	return j.runSteps(ctx, steps, closing)
}

// ensurePodDNS redirects the DNS names of all old members. It fails if some are running again: they may have rejoined etcd, and need
// their names for peer traffic.
func (j *joiner) ensurePodDNS(ctx context.Context) error {
	if j.old.set != nil {
		set := &appsv1.StatefulSet{}
		err := j.api.get(ctx, j.old.set.Namespace, j.old.set.Name, set)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		if replicas := ptr.Deref(set.Spec.Replicas, 1); err == nil && replicas > 0 {
			return j.runningAgainError(replicas)
		}
	}
	return j.redirectPodDNS(ctx, j.record.Members)
}

// runningAgainError says how to stop old members that the operator no longer knows. Their scripts may have added them as voters, so
// stopping all at once could cost the quorum.
func (j *joiner) runningAgainError(replicas int32) error {
	source := j.record.Source
	return fmt.Errorf(`old members are running again: stop one with "kubectl scale statefulset %s -n %s --replicas=%d", `+
		`and if "etcdctl member list" still shows it, remove it with "etcdctl member remove"`,
		printable.ShellWord(source.Name), source.Namespace, replicas-1)
}

// reopen sets spec.join again. A user has removed it during a loss of quorum, and the old members may be back.
func (j *joiner) reopen(ctx context.Context, args []string) error {
	if err := j.loadRecord(ctx, args); err != nil {
		return err
	}
	if j.record.Source.Kind != kindMachines && len(j.old.pods) == 0 {
		return fmt.Errorf(`spec.join was removed, and no old member runs: start them again with their data, or run "kubectl etcd recover %s `+
			`-n %s --force" and the command that it prints. Then rerun this command`, j.cluster.Name, j.cluster.Namespace)
	}
	stage, err := j.formerStage(ctx)
	if err != nil {
		return err
	}
	join := &v1alpha2.JoinSpec{ClusterID: j.cluster.Status.ClusterID, Stage: stage}
	for _, m := range intent.ListedExternalMembers(j.cluster) {
		if m.ClientURL != "" {
			join.Endpoints = append(join.Endpoints, m.ClientURL)
		}
	}
	join.PeerAutoTLS = intent.StageOf(j.cluster, identity.PeerPlane) == v1alpha2.TLSSelfSigned
	write := func(ctx context.Context) error {
		return patchObject(ctx, j.api, j.cluster, func(o *v1alpha2.EtcdCluster) { o.Spec.Join = cmp.Or(o.Spec.Join, join) })
	}
	if err := j.runSteps(ctx, []step{{"set spec.join again", write}}, "The join is resumed."); err != nil || !j.apply {
		return err
	}
	return fmt.Errorf(`run the command again when "kubectl etcd status %s -n %s" shows a quorum`, j.cluster.Name, j.cluster.Namespace)
}

// formerStage infers which stage the join had before spec.join was removed. In doubt it returns Vote instead of Own, because in the
// stage Own the operator removes old members that are down.
func (j *joiner) formerStage(ctx context.Context) (v1alpha2.JoinStage, error) {
	isVoter := func(m v1alpha2.MemberSummary) bool { return m.Role == v1alpha2.MemberRoleVoter }
	switch {
	case !slices.ContainsFunc(j.cluster.Status.Members, isVoter):
		return v1alpha2.JoinLearn, nil
	case j.progress().ComparedAt == nil, j.record.Source.Kind == kindMachines, len(j.record.Members) == 0:
		return v1alpha2.JoinVote, nil
	}
	stopped, err := j.isStopped(ctx, 0)
	if stopped {
		return v1alpha2.JoinOwn, err
	}
	return v1alpha2.JoinVote, err
}
