package member

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// evictionTimeout limits the wait for a PodDisruptionBudget that Kubernetes is still computing.
const evictionTimeout = 2 * time.Second

// restartPod deletes a Pod, so that it is created again with new settings. The other members may have changed since
// that was decided. So restartPod first checks that Kubernetes accepts the next Pod, and that the other members can
// do without this one now.
func (r *Reconciler) restartPod(ctx context.Context, s *memberState, next provision.Decision) error {
	if err := r.dryRunNextPod(ctx, s); err != nil || s.podRefusal != "" {
		return err
	}
	clusterUID := identity.ClusterUID(s.member)
	if _, busy := r.restarting.LoadOrStore(clusterUID, nil); busy { // two checks at the same time would both find the other member healthy
		s.deletionObstacle = "not restarting the Pod: another member is being restarted"
		return nil
	}
	defer r.restarting.Delete(clusterUID)
	if ok, err := r.canStop(ctx, s); err != nil || !ok {
		return err
	}
	err := r.evictPod(ctx, s.pod)
	if isRefusedEviction(err) { // a drain may have stopped another member since the check
		if ok, err := r.canStop(ctx, s); err != nil || !ok {
			return err
		}
		return r.deleteObject(ctx, s.member, s.pod, next)
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("evict Pod %s: %w", s.pod.Name, err)
	}
	r.recordEvent(s.member, s.pod, "Deleted", next)
	return nil
}

// canStop reports whether the cluster can do without this member now. If not, it records the reason in s.deletionObstacle.
func (r *Reconciler) canStop(ctx context.Context, s *memberState) (bool, error) {
	cluster, err := r.observeCluster(ctx, s)
	if err != nil {
		return false, err
	}
	if refusal := safety.MayStillRestart(cluster, s.member.Name); !refusal.Allowed() {
		s.deletionObstacle = "not restarting the Pod: " + refusal.String()
		return false, nil
	}
	return true, nil
}

// evictPod evicts exactly the observed Pod. An eviction updates the PodDisruptionBudget at the same moment. After a
// plain deletion the PDB would be outdated for a while, and a drain could stop a second member.
func (r *Reconciler) evictPod(ctx context.Context, pod *corev1.Pod) error {
	ctx, cancel := context.WithTimeout(ctx, evictionTimeout)
	defer cancel()
	return r.Client.SubResource("eviction").Create(ctx, pod, &policyv1.Eviction{
		Namespace: pod.Namespace, Name: pod.Name,
		DeleteOptions: &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &pod.UID, ResourceVersion: &pod.ResourceVersion}},
	})
}

// isRefusedEviction reports whether a Pod has to be deleted because Kubernetes does not evict it. There are several
// causes:
//
//   - The PDB allows no disruption, as always with one or two members.
//   - The PDB status is not computed in time.
//   - Users created a second PDB.
//   - The operator has no permission to evict, or a policy forbids it.
//
// After a conflict, the Pod is observed again instead.
func isRefusedEviction(err error) bool {
	var status apierrors.APIStatus
	return errors.Is(err, context.DeadlineExceeded) ||
		(errors.As(err, &status) && !kube.IsConflict(err) && !apierrors.IsNotFound(err))
}

// deleteLostPod force-deletes a Pod whose node is gone or shut down. If etcd still responds, the node is running, and the Pod is kept.
func (r *Reconciler) deleteLostPod(ctx context.Context, s *memberState, next provision.Decision) error {
	cluster, err := r.observeCluster(ctx, s)
	if err != nil {
		return err
	}
	if cluster.IsResponding(s.member.Name) {
		s.deletionObstacle = "not deleting the Pod: its node is gone or shut down, but etcd still responds"
		return nil
	}
	return r.deleteObject(ctx, s.member, s.pod, next, client.GracePeriodSeconds(0))
}

func (r *Reconciler) observeCluster(ctx context.Context, s *memberState) (model.Cluster, error) {
	cluster, err := r.ObserveCluster(ctx, types.NamespacedName{Namespace: s.member.Namespace, Name: s.member.Spec.ClusterName})
	if err != nil {
		return model.Cluster{}, fmt.Errorf("observe the other members: %w", err)
	}
	return cluster, nil
}

// dryRunNextPod checks with a dry run whether Kubernetes would accept the next Pod, and records a rejection in s.podRefusal. It uses
// another name, because the current Pod still exists.
func (r *Reconciler) dryRunNextPod(ctx context.Context, s *memberState) error {
	pod := r.nextPod(s, memberpod.GrantNone)
	pod.Name += "-next"
	err := r.Client.Create(ctx, pod, client.DryRunAll)
	if kube.IsRefusal(err) && !kube.FitsInPlaceOf(s.pod, kube.Message(err)) {
		message := strings.ReplaceAll(kube.Message(err), pod.Name, s.pod.Name) // users never see a Pod with the name of the dry run
		s.podRefusal = message + resource.RefusalHint(message)
		return nil
	}
	s.recordMissingWebhook(err)
	if err != nil && !kube.IsRefusal(err) && !kube.IsDryRunUnsupported(err) {
		return fmt.Errorf("check with a dry run whether Kubernetes accepts the new Pod of the member: %w", err)
	}
	return nil
}
