package observe

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The administrator's list of images is no part of the template, so a change of it restarts nobody, and cannot be rolled back.
// Instead, members keep getting status.image until a startup check or a member has run the new reference.

// useImages notes the list, and gives a listed version to a new cluster that names none.
func (s *State) useImages(images etcdversion.Images) {
	s.imageList = images
	if s.hasDefaultVersion {
		s.Cluster.Spec.Version = resource.ImagesFor(images, s.Cluster.Spec.Customization).Default()
	}
}

// listedPatch returns the newest listed patch of the minor version of a version, or an empty string.
func (s *State) listedPatch(version string) string {
	images := resource.ImagesFor(s.imageList, s.Cluster.Spec.Customization)
	return etcdversion.OfImage(images[images.NewestOr(version)])
}

// CheckedImage returns the next value of status.image. repository has the images of unlisted versions.
func (s *State) CheckedImage(repository string) string {
	st := &s.Cluster.Status
	if st.Template == nil {
		return ""
	}
	version := st.Template.Version
	listed := resource.ImagesFor(resource.DesiredImages(s.imageList, s.Cluster), st.Template.Customization)[version]
	predatesList := func(m *Member) bool { return m.Pod != nil && resource.ListedImageOf(m.Pod) == "" }
	switch {
	case listed == "", s.acceptsImage(listed):
		return listed
	case etcdversion.OfImage(st.Image) == version:
		return st.Image
	case slices.ContainsFunc(s.Members, predatesList):
		return resource.EtcdImage(repository, nil, version, v1alpha2.Customization{})
	}
	return listed
}

// acceptsImage reports whether a listed reference replaces status.image: it has run, or a recovery cannot pull status.image.
func (s *State) acceptsImage(listed string) bool {
	check := resource.ImageCheckOf(s.Cluster, listed)
	servesWithIt := func(m *Member) bool {
		return m.Pod != nil && kube.IsReady(m.Pod) && resource.ListedImageOf(m.Pod) == listed
	}
	return check == resource.ImagePassed || slices.ContainsFunc(s.Members, servesWithIt) ||
		(check != resource.ImageFailed && cannotPullEtcd(s.Recovery().SuccessorPod()))
}

func cannotPullEtcd(pod *corev1.Pod) bool {
	return pod != nil && slices.ContainsFunc(pod.Status.InitContainerStatuses, func(c corev1.ContainerStatus) bool {
		return resource.RunsEtcdImage(c.Name) && c.State.Waiting != nil && strings.Contains(c.State.Waiting.Reason, "Image")
	})
}

// ListedImage returns the listed reference for the requested version, or an empty string.
func (ro *RolloutObserver) ListedImage() string {
	spec := &ro.Requested().Spec
	return resource.ImagesFor(resource.DesiredImages(ro.imageList, ro.cluster), spec.Customization)[spec.Version]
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
		return c.Name == resource.SettingsContainer && c.State.Terminated != nil && c.State.Terminated.ExitCode == 0
	})
	images := resource.ImagesFor(resource.ClusterImages(ro.imageList, ro.cluster), m.Spec.Customization)
	return !hasRun && resource.ListedImageOf(pod) != images[m.Spec.Version]
}
