package resource

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// annotationListedImage has the reference that a Pod or Job got from the administrator's list. The containers cannot show that,
// because admission policies may rewrite their images.
const annotationListedImage = "etcd-operator.cozystack.io/listed-image"

// ListedImageOf returns the reference that a Pod or Job got from the list, or an empty string.
func ListedImageOf(o metav1.Object) string { return o.GetAnnotations()[annotationListedImage] }

func annotateListedImage(o *metav1.ObjectMeta, reference string) {
	delete(o.Annotations, annotationListedImage)
	if reference != "" {
		metav1.SetMetaDataAnnotation(o, annotationListedImage, reference)
	}
}

// HasOtherListedImage reports whether two Pods of a member have different images only because the list has changed.
func HasOtherListedImage(desired, pod *corev1.Pod) bool {
	return ListedImageOf(desired) != ListedImageOf(pod) && memberpod.VersionOf(desired) == memberpod.VersionOf(pod) &&
		!memberpod.IsInheritedPod(pod) &&
		desired.Annotations[memberpod.AnnotationCustomization] == pod.Annotations[memberpod.AnnotationCustomization]
}

// SetEtcdImage gives pod the etcd image of desired.
func SetEtcdImage(desired, pod *corev1.Pod) {
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			if memberpod.RunsEtcdImage(containers[i].Name) {
				containers[i].Image = memberpod.EtcdContainerOf(desired).Image
			}
		}
	}
	annotateListedImage(&pod.ObjectMeta, ListedImageOf(desired))
}
