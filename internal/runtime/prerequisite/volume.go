package prerequisite

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// +kubebuilder:rbac:groups=storage.k8s.io,resources=storageclasses,verbs=get

// annotationSelectedNode is on a PVC whose volume is being created for a Pod.
const annotationSelectedNode = "volume.kubernetes.io/selected-node"

// ExplainUnscheduled returns why no node accepts a Pod. message is the scheduler's explanation, which does not say why a PVC of the Pod
// has no volume. ExplainUnscheduled adds that, or names the missing StorageClass instead.
func ExplainUnscheduled(ctx context.Context, apiReader client.Reader, pod *corev1.Pod, message string) string {
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim == nil {
			continue
		}
		pvc := &corev1.PersistentVolumeClaim{}
		key := types.NamespacedName{Namespace: pod.Namespace, Name: v.PersistentVolumeClaim.ClaimName}
		if apiReader.Get(ctx, key, pvc) != nil || pvc.Status.Phase != corev1.ClaimPending {
			continue
		}
		missing, waits := missingClass(ctx, apiReader, pvc)
		switch {
		case missing != "":
			return fmt.Sprintf("PersistentVolumeClaim %s gets no volume: %s", pvc.Name, missing)
		case !waits:
			return fmt.Sprintf("%s; PersistentVolumeClaim %s has no volume: \"kubectl -n %s describe pvc %[2]s\" shows why",
				message, pvc.Name, pvc.Namespace)
		}
	}
	return message
}

// missingClass returns a message if a pending PVC has no StorageClass that exists. waits is true if the PVC only waits for its Pod to
// get a node (WaitForFirstConsumer), and so is not why the Pod is unschedulable.
func missingClass(ctx context.Context, apiReader client.Reader, pvc *corev1.PersistentVolumeClaim) (missing string, waits bool) {
	name := pvc.Spec.StorageClassName
	if name == nil { // Kubernetes would have set the default one
		return "it names no StorageClass, and none is the default: annotate a StorageClass with " +
			"storageclass.kubernetes.io/is-default-class=true", false
	}
	if *name == "" {
		return "", false
	}
	var c storagev1.StorageClass
	err := apiReader.Get(ctx, types.NamespacedName{Name: *name}, &c)
	if apierrors.IsNotFound(err) {
		return fmt.Sprintf("the StorageClass %s does not exist: check the name, or create it", *name), false
	}
	return "", err == nil && c.VolumeBindingMode != nil && *c.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer &&
		pvc.Annotations[annotationSelectedNode] == ""
}
