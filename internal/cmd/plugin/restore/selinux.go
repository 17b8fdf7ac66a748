package restore

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// This file warns before the operator mounts the volume of a member without an SELinux level. The warning goes to standard error, so
// that it appears with every output format.

const seLinuxPermissions = "optionally `list` on core `pods` and `get` on core `nodes`, to check SELinux levels"

// warnAboutSELinux warns before a recovery, or a restore in place.
func (r *recoverOptions) warnAboutSELinux(ctx context.Context, preview *recoveryPreview) error {
	c := preview.cluster
	if isInMemory(c) {
		return nil
	}
	pods, err := membersWithoutLevel(ctx, r.kube, c.Namespace, c.UID)
	warning := seLinuxWarning(pods, err)
	if warning == "" {
		return nil
	}
	if intent.HasDataSource(preview.request) && len(podsOnVolumes(pods, preview.request.Volumes)) == 0 && err == nil {
		warning += " The operator does that only if it gets no new volume."
	}
	if isAvailable(c) && !preview.alreadyRequested {
		warning += " To give them a level, first run: kubectl etcd restart " + c.Name
	}
	return r.Fprintf(r.ErrOut, "%s\n", warning)
}

// warnAboutSELinux warns before a new cluster reads the volumes of orphaned members.
func (r *restoreOptions) warnAboutSELinux(ctx context.Context) error {
	pods, err := membersWithoutLevel(ctx, r.kube, r.cluster.Namespace, types.UID(r.volumes[0].Labels[v1alpha2.LabelClusterUID]))
	if warning := seLinuxWarning(podsOnVolumes(pods, pvcNames(r.volumes)), err); warning != "" {
		return r.Fprintf(r.ErrOut, "%s\n", warning)
	}
	return nil
}

func seLinuxWarning(pods []*corev1.Pod, listError error) string {
	const effect = ". On a node with SELinux, such a member crashes when the operator mounts its volume, before the data is verified."
	if listError != nil {
		return "Warning: cannot check for members without an SELinux level: " + listError.Error() + effect
	}
	if len(pods) == 0 {
		return ""
	}
	var names []string
	for _, pod := range pods {
		names = append(names, pod.Name)
	}
	return "Warning: these members have no SELinux level: " + strings.Join(names, ", ") + effect
}

func membersWithoutLevel(ctx context.Context, kube client.Reader, namespace string, cluster types.UID) (found []*corev1.Pod, _ error) {
	var pods corev1.PodList
	if err := kube.List(ctx, &pods, client.InNamespace(namespace), client.MatchingLabels(identity.MemberPodLabels(cluster))); err != nil {
		return nil, err
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		if pod.Spec.NodeName == "" || !resource.LacksSELinuxLevel(pod, nil) {
			continue
		}
		node := &corev1.Node{}
		if kube.Get(ctx, client.ObjectKey{Name: pod.Spec.NodeName}, node) != nil || resource.LacksSELinuxLevel(pod, node) {
			found = append(found, pod)
		}
	}
	return found, nil
}

// podsOnVolumes returns the Pods that mount one of the volumes. Each is written as PVC or PVC/DIRECTORY.
func podsOnVolumes(pods []*corev1.Pod, volumes []string) []*corev1.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool {
		return !slices.ContainsFunc(volumes, func(volume string) bool {
			pvc, _, _ := strings.Cut(volume, "/")
			return slices.Contains(memberpod.PVCsOf(pod), pvc)
		})
	})
}
