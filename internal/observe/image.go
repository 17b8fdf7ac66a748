package observe

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/etcdimage"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// useImages notes the list, and gives a listed version to a new cluster that names none.
func (s *State) useImages(images etcdversion.Images) {
	s.imageList = images
	if s.hasDefaultVersion {
		s.Cluster.Spec.Version = intent.ImagesFor(images, s.Cluster.Spec.Customization).Default()
	}
}

// listedPatch returns the newest listed patch of the minor version of a version, or an empty string.
func (s *State) listedPatch(version string) string {
	images := intent.ImagesFor(s.imageList, s.Cluster.Spec.Customization)
	return etcdversion.OfImage(images[images.NewestOr(version)])
}

// CheckedImage returns the next value of status.image. repository has the images of unlisted versions.
func (s *State) CheckedImage(repository string) string {
	st := &s.Cluster.Status
	if st.Template == nil {
		return ""
	}
	version := st.Template.Version
	listed := intent.ImagesFor(intent.DesiredImages(s.imageList, s.Cluster), st.Template.Customization)[version]
	c := etcdimage.Cluster{
		Recorded:            st.Image,
		Listed:              listed,
		Check:               ImageCheck(s.Cluster, listed),
		SuccessorCannotPull: cannotPullEtcd(s.Recovery().SuccessorPod()),
	}
	for _, m := range s.Members {
		switch {
		case m.Pod == nil:
		case resource.ListedImageOf(m.Pod) == "":
			c.Unlisted = intent.EtcdImage(repository, nil, version, v1alpha2.Customization{})
		case resource.ListedImageOf(m.Pod) == listed && kube.IsReady(m.Pod):
			c.ServesWithListed = true
		}
	}
	return etcdimage.KnownGood(c)
}

// ImageCheck returns the result of the last startup check for a listed reference.
func ImageCheck(c *v1alpha2.EtcdCluster, listed string) etcdimage.Check {
	r := c.Status.Rollout
	if listed == "" || r == nil || r.Rehearsal == nil || r.Rehearsal.Image != listed {
		return etcdimage.Unchecked
	}
	switch check := r.Rehearsal; {
	case check.Result == v1alpha2.RehearsalFailed, check.ImageFailed:
		return etcdimage.Failed
	case check.Result != v1alpha2.RehearsalPassed:
		return etcdimage.Unchecked
	case check.Message != "":
		return etcdimage.Skipped
	}
	return etcdimage.Passed
}

// ListedImageFails reports whether the kubelet cannot start the container of the startup check with the listed image.
func (ro *RolloutObserver) ListedImageFails() bool {
	if ro.checkPod == nil || resource.ListedImageOf(ro.checkPod) == "" {
		return false
	}
	check := kube.ResultOf(ro.checkPod, memberpod.StartupCheckContainer)
	return check.IsStuck() && check.Delayed.Name == memberpod.StartupCheckContainer
}

func cannotPullEtcd(pod *corev1.Pod) bool {
	return pod != nil && slices.ContainsFunc(pod.Status.InitContainerStatuses, func(c corev1.ContainerStatus) bool {
		return memberpod.RunsEtcdImage(c.Name) && c.State.Waiting != nil && strings.Contains(c.State.Waiting.Reason, "Image")
	})
}

// ListedImage returns the listed reference for the requested version, or an empty string.
func (ro *RolloutObserver) ListedImage() string {
	spec := &ro.Requested().Spec
	return intent.ImagesFor(intent.DesiredImages(ro.imageList, ro.cluster), spec.Customization)[spec.Version]
}

// hasUncheckedImage reports whether the list has a new reference for the version that the members run.
func (ro *RolloutObserver) hasUncheckedImage() bool {
	checked := ro.cluster.Status.Image
	listed := ro.ListedImage()
	return listed != checked && etcdversion.OfImage(listed) == etcdversion.OfImage(checked)
}

// hasOutdatedImage reports whether the list has changed since the Pod of a successor was created, and etcd has not run in it.
func (ro *RecoveryObserver) hasOutdatedImage(pod *corev1.Pod, m *v1alpha2.EtcdMember) bool {
	hasRun := slices.ContainsFunc(pod.Status.InitContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.Name == memberpod.SettingsContainer && c.State.Terminated != nil && c.State.Terminated.ExitCode == 0
	})
	images := intent.ImagesFor(intent.ClusterImages(ro.imageList, ro.cluster), m.Spec.Customization)
	return !hasRun && resource.ListedImageOf(pod) != images[m.Spec.Version]
}
