package resource

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// addressesVolume also carries the request for a restart: see memberpod/restart.go.
func addressesVolume() corev1.Volume {
	file := func(name, annotation string) corev1.DownwardAPIVolumeFile {
		field := &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.annotations['" + annotation + "']"}
		return corev1.DownwardAPIVolumeFile{Path: name, FieldRef: field}
	}
	return corev1.Volume{Name: memberpod.VolumeAddresses, DownwardAPI: &corev1.DownwardAPIVolumeSource{
		Items: []corev1.DownwardAPIVolumeFile{
			file(memberpod.AddressesFile, v1alpha2.AnnotationPeerAddresses), file(memberpod.RestartFile, v1alpha2.AnnotationRestartBefore),
		},
	}}
}

func addressesMounts() []corev1.VolumeMount {
	return []corev1.VolumeMount{
		{Name: memberpod.VolumeAddresses, MountPath: memberpod.AddressesDir, ReadOnly: true},
		{Name: memberpod.VolumeState, MountPath: "/etc/hosts", SubPath: memberpod.HostsFile},
	}
}

// ReadsPeerAddresses reports whether the launcher in a member's Pod reads the addresses of the other members.
func ReadsPeerAddresses(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == memberpod.VolumeAddresses })
}

// annotatePeers writes the addresses of the other members into the annotation, as lines of /etc/hosts. peers maps DNS names to IP
// addresses.
func annotatePeers(pod *corev1.Pod, peers map[string]string) {
	var lines []string
	for _, host := range slices.Sorted(maps.Keys(peers)) {
		lines = append(lines, fmt.Sprintf("%s %s", peers[host], host))
	}
	if len(lines) > 0 {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationPeerAddresses, strings.Join(lines, "\n"))
	}
}
