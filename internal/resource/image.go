package resource

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// annotationListedImage has the reference that a Pod or Job got from the administrator's list. The containers cannot show that,
// because admission policies may rewrite their images.
const annotationListedImage = "etcd-operator.cozystack.io/listed-image"

// ImagesFor returns the administrator's list, or nil for a cluster with a custom image.
func ImagesFor(images etcdversion.Images, own v1alpha2.Customization) etcdversion.Images {
	if own.ImageRepository != "" || own.ImageTagSuffix != "" {
		return nil
	}
	return images
}

// EtcdImage returns the image for a version of etcd: the cluster's custom one, the listed one, or the one in repository.
func EtcdImage(repository string, images etcdversion.Images, version string, own v1alpha2.Customization) string {
	tagged := cmp.Or(own.ImageRepository, repository) + ":v" + version + own.ImageTagSuffix
	return cmp.Or(ImagesFor(images, own)[version], tagged)
}

// ListedImageOf returns the reference that a Pod or Job got from the list, or an empty string.
func ListedImageOf(o metav1.Object) string { return o.GetAnnotations()[annotationListedImage] }

func annotateListedImage(o *metav1.ObjectMeta, reference string) {
	delete(o.Annotations, annotationListedImage)
	if reference != "" {
		metav1.SetMetaDataAnnotation(o, annotationListedImage, reference)
	}
}

// RecordedImages returns the part of the list that the status of c shows, for programs that lack the list.
func RecordedImages(c *v1alpha2.EtcdCluster) etcdversion.Images {
	images := etcdversion.Images{etcdversion.OfImage(c.Status.Image): c.Status.Image}
	if r := c.Status.Rollout; r != nil && r.Rehearsal != nil {
		images[etcdversion.OfImage(r.Rehearsal.Image)] = r.Rehearsal.Image
	}
	delete(images, "")
	return images
}

// RunsEtcdImage reports whether a container of a member's Pod has etcd's image.
func RunsEtcdImage(container string) bool {
	return slices.Contains([]string{EtcdContainer, AuthContainer, SettingsContainer, DataContainer}, container)
}

// HasOtherListedImage reports whether two Pods of a member have different images only because the list has changed.
func HasOtherListedImage(desired, pod *corev1.Pod) bool {
	return ListedImageOf(desired) != ListedImageOf(pod) && VersionOf(desired) == VersionOf(pod) && !IsInheritedPod(pod) &&
		desired.Annotations[annotationCustomization] == pod.Annotations[annotationCustomization]
}

// SetEtcdImage gives pod the etcd image of desired.
func SetEtcdImage(desired, pod *corev1.Pod) {
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			if RunsEtcdImage(containers[i].Name) {
				containers[i].Image = etcdContainerOf(desired).Image
			}
		}
	}
	annotateListedImage(&pod.ObjectMeta, ListedImageOf(desired))
}
