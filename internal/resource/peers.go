package resource

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Each member has the addresses of the others in its /etc/hosts, because DNS may not resolve the name of a new Pod yet. The operator
// writes the addresses into an annotation of the Pod, and the kubelet copies it to addressesFile. The launcher, which starts etcd,
// copies that file to hostsFile, which is mounted as /etc/hosts.
const (
	hostsFile       = "hosts"
	hostsPath       = stateDir + "/" + hostsFile
	volumeAddresses = "peer-addresses"
	addressesDir    = "/run/peer-addresses"
	addressesFile   = "hosts"
)

// addressesVolume also carries the request for a restart: see restart.go.
func addressesVolume() corev1.Volume {
	file := func(name, annotation string) corev1.DownwardAPIVolumeFile {
		field := &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.annotations['" + annotation + "']"}
		return corev1.DownwardAPIVolumeFile{Path: name, FieldRef: field}
	}
	return corev1.Volume{Name: volumeAddresses, DownwardAPI: &corev1.DownwardAPIVolumeSource{
		Items: []corev1.DownwardAPIVolumeFile{
			file(addressesFile, v1alpha2.AnnotationPeerAddresses), file(restartFile, v1alpha2.AnnotationRestartBefore),
		},
	}}
}

func addressesMounts() []corev1.VolumeMount {
	return []corev1.VolumeMount{
		{Name: volumeAddresses, MountPath: addressesDir, ReadOnly: true}, {Name: volumeState, MountPath: "/etc/hosts", SubPath: hostsFile},
	}
}

// ReadsPeerAddresses reports whether the launcher in a member's Pod reads the addresses of the other members.
func ReadsPeerAddresses(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == volumeAddresses })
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
