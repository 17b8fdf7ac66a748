package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// scratchReserveMiB is the space for everything but the database: two WAL files, the agent's binary, and the container log.
const scratchReserveMiB = 256

// WithScratch returns r with ephemeral-storage for dataBytes in an emptyDir, and a quarter more for growth. It sets the limit too, because
// a smaller default limit of a LimitRange would make the Pod invalid. It adds nothing if r names ephemeral-storage, or if dataBytes is 0.
func WithScratch(r corev1.ResourceRequirements, dataBytes int64) corev1.ResourceRequirements {
	_, requested := r.Requests[corev1.ResourceEphemeralStorage]
	_, limited := r.Limits[corev1.ResourceEphemeralStorage]
	if requested || limited || dataBytes <= 0 {
		return r
	}
	r = *r.DeepCopy()
	mebibytes := (dataBytes+dataBytes/4)>>20 + scratchReserveMiB
	for _, list := range []*corev1.ResourceList{&r.Requests, &r.Limits} {
		if *list == nil {
			*list = corev1.ResourceList{}
		}
		(*list)[corev1.ResourceEphemeralStorage] = *resource.NewQuantity(mebibytes<<20, resource.BinarySI)
	}
	return r
}
