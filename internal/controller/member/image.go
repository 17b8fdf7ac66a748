package member

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/etcdimage"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// etcdImages returns the list for the member's next Pod.
func (r *Reconciler) etcdImages(s *memberState) etcdversion.Images {
	check := observe.ImageCheck(s.cluster, r.EtcdImages[s.member.Spec.Version])
	pod := etcdimage.Pod{CannotPull: s.anyEtcdContainer(cannotPull), FailsToStart: s.anyEtcdContainer(failsToStart)}
	if etcdimage.TriesListed(check, pod) {
		return intent.DesiredImages(r.EtcdImages, s.cluster)
	}
	return intent.ClusterImages(r.EtcdImages, s.cluster)
}

// needsListedImage reports whether etcd fails in the member's Pod, and the next Pod would get another image from the list.
func (r *Reconciler) needsListedImage(s *memberState) bool {
	return s.cluster != nil && s.anyEtcdContainer(failsToStart) && resource.HasOtherListedImage(r.nextPod(s, memberpod.GrantNone), s.pod)
}

// setImage changes etcd's image in the Pod. A strategic patch keeps the fields of containers that this operator does not know.
func (r *Reconciler) setImage(ctx context.Context, s *memberState) error {
	changed := s.pod.DeepCopy()
	resource.SetEtcdImage(r.nextPod(s, memberpod.GrantNone), changed)
	if err := r.Client.Patch(ctx, changed, client.StrategicMergeFrom(s.pod, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("set the image of Pod %s: %w", s.pod.Name, err)
	}
	return nil
}

// anyEtcdContainer reports whether a container with etcd's image matches.
func (s *memberState) anyEtcdContainer(matches func(corev1.ContainerStatus) bool) bool {
	if !s.ownsPod() || isEtcdRunning(s.pod) {
		return false
	}
	all := slices.Concat(s.pod.Status.InitContainerStatuses, s.pod.Status.ContainerStatuses)
	return slices.ContainsFunc(all, func(c corev1.ContainerStatus) bool { return memberpod.RunsEtcdImage(c.Name) && matches(c) })
}

func cannotPull(c corev1.ContainerStatus) bool {
	reason, _ := waitingFailure(c)
	return reason == v1alpha2.FailureImage
}

func failsToStart(c corev1.ContainerStatus) bool {
	reason, _ := waitingFailure(c)
	end := lastTermination(c)
	hasCrashed := c.State.Running == nil && end != nil && end.ExitCode != 0
	return reason != "" || hasCrashed
}
