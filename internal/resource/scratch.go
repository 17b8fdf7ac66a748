package resource

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	podresource "k8s.io/component-helpers/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// scratchReserveMiB is the space for everything but the database: two WAL files, the agent's binary, and the container log.
const scratchReserveMiB = 256

// The largest request of ephemeral storage that GKE Autopilot accepts, and the bytes of data that fit into it.
const (
	maxAutopilotMiB  = 10 << 10
	maxAutopilotData = (maxAutopilotMiB - scratchReserveMiB) << 20
)

// WithScratch returns r with ephemeral-storage for dataBytes in an emptyDir, and a quarter more for growth. It sets the limit too, because
// a smaller default limit of a LimitRange would make the Pod invalid. It adds nothing if r names ephemeral-storage, or if dataBytes is 0.
func WithScratch(r corev1.ResourceRequirements, dataBytes int64) corev1.ResourceRequirements {
	if namesEphemeralStorage(r) || dataBytes <= 0 {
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
	if dataBytes <= maxAutopilotData && mebibytes > maxAutopilotMiB { // the margin for growth must not cause a refusal
		r.Requests[corev1.ResourceEphemeralStorage] = *resource.NewQuantity(maxAutopilotMiB<<20, resource.BinarySI)
	}
	return r
}

func namesEphemeralStorage(r corev1.ResourceRequirements) bool {
	_, requested := r.Requests[corev1.ResourceEphemeralStorage]
	_, limited := r.Limits[corev1.ResourceEphemeralStorage]
	return requested || limited
}

// DryRun returns a Pod as Kubernetes would admit it, or nil if it would not.
type DryRun func(*corev1.Pod) *corev1.Pod

// FitSnapshot returns the Pod of m with ephemeral storage for the snapshot that it fetches, if the default limit is too small and more is
// allowed. Otherwise it returns pod: nodes and quotas would count the request for as long as the member runs.
func FitSnapshot(m *v1alpha2.EtcdMember, pod *corev1.Pod, dryRun DryRun) *corev1.Pod {
	i := slices.IndexFunc(pod.Spec.InitContainers, func(c corev1.Container) bool {
		return c.Name == memberpod.FetchContainer && !namesEphemeralStorage(c.Resources)
	})
	if i < 0 {
		return pod
	}
	admitted := dryRun(pod)
	if admitted == nil {
		return pod
	}
	size, fits := fitsDefaultLimit(m, admitted)
	if fits {
		return pod
	}
	larger := pod.DeepCopy()
	fetch := &larger.Spec.InitContainers[i]
	fetch.Resources = WithScratch(fetch.Resources, size)
	if dryRun(larger) == nil {
		return pod
	}
	return larger
}

// fitsDefaultLimit returns the size of the snapshot of m, and whether the admitted Pod may store it. The quota of etcd stands in for an
// unknown size. The default of a LimitRange only gives way to a known size, because a ResourceQuota may be calculated from it.
func fitsDefaultLimit(m *v1alpha2.EtcdMember, admitted *corev1.Pod) (size int64, fits bool) {
	if artifact := m.Spec.Restore.Artifact; artifact != nil {
		size = artifact.SizeBytes
	}
	limits := podresource.PodLimits(admitted, podresource.PodResourcesOptions{})
	limit := limits.StorageEphemeral().Value()
	switch {
	case limit == 0:
		return size, true
	case strings.Contains(admitted.Annotations["kubernetes.io/limit-ranger"], string(corev1.ResourceEphemeralStorage)):
		return size, size < limit
	}
	size = cmp.Or(size, min(intent.Quota(m.Spec.Options, intent.UsableSize(m)), maxAutopilotData))
	return size, size+scratchReserveMiB<<20 <= limit
}
