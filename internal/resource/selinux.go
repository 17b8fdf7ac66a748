package resource

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// With SELinux, a Pod without a level gets a random one. Each start of a container relabels its volumes with the Pod's level, also for a
// read-only mount. A Pod with another level then loses access to its files.

// setSELinuxLevel gives the level of its namespace to a Pod that mounts a PVC. A level for each cluster would not do: clusters share
// snapshot PVCs, and read the volumes of earlier clusters.
func setSELinuxLevel(pod *corev1.PodSpec, namespace string, platformUserIDs bool) {
	if platformUserIDs || !slices.ContainsFunc(pod.Volumes, isPVC) {
		return
	}
	pod.SecurityContext.SELinuxOptions = &corev1.SELinuxOptions{Level: seLinuxLevel(namespace)}
	// With "mount -o context", the Pod could not start while a Pod without a level has the volume.
	pod.SecurityContext.SELinuxChangePolicy = new(corev1.SELinuxChangePolicyRecursive)
}

func isPVC(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil }

// seLinuxLevel returns a level with three of the 1024 categories. Random levels have only two, so none of them gives access to its files.
func seLinuxLevel(namespace string) string {
	const third = 1024 / 3
	sum := sha256.Sum256([]byte(namespace))
	category := func(i int) int { return i*third + int(binary.BigEndian.Uint16(sum[2*i:]))%third }
	return fmt.Sprintf("s0:c%d,c%d,c%d", category(0), category(1), category(2))
}

// FollowSELinuxLevel gives a new Pod the SELinux settings of the first other Pod that uses its volume and has a level, whoever set that.
// It reports whether there is such a Pod.
func FollowSELinuxLevel(pod *corev1.Pod, others []*corev1.Pod) bool {
	for _, other := range others {
		options, _ := seLinuxOptionsOf(other)
		if options.Level != "" && !memberpod.HasEnded(other) && sharesPVC(pod, other) {
			pod.Spec.SecurityContext.SELinuxOptions = &options
			pod.Spec.SecurityContext.SELinuxChangePolicy = securityOf(other).DeepCopy().SELinuxChangePolicy
			return true
		}
	}
	return false
}

// LacksSELinuxLevel reports whether a Pod may lose access to its PVC when another Pod mounts it. Both arguments may be nil.
func LacksSELinuxLevel(pod *corev1.Pod, node *corev1.Node) bool {
	if pod == nil || memberpod.HasEnded(pod) {
		return false
	}
	options, mountsPVC := seLinuxOptionsOf(pod)
	return mountsPVC && options.Level == "" && mayHaveSELinux(node)
}

// appArmorSystems come with AppArmor instead of SELinux. A Node does not report which of the two it has.
var appArmorSystems = []string{"Ubuntu", "Debian", "Container-Optimized OS"}

func mayHaveSELinux(node *corev1.Node) bool {
	runs := func(system string) bool { return strings.HasPrefix(node.Status.NodeInfo.OSImage, system) }
	return node == nil || !slices.ContainsFunc(appArmorSystems, runs)
}

// seLinuxOptionsOf returns the options of the first container that mounts a PVC. Its own options replace the Pod's, even if they are empty.
func seLinuxOptionsOf(pod *corev1.Pod) (options corev1.SELinuxOptions, mountsPVC bool) {
	isOfPVC := func(mount corev1.VolumeMount) bool {
		return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name && isPVC(v) })
	}
	for _, c := range pod.Spec.Containers {
		if slices.ContainsFunc(c.VolumeMounts, isOfPVC) {
			own := cmp.Or(c.SecurityContext, &corev1.SecurityContext{})
			return *cmp.Or(own.SELinuxOptions, securityOf(pod).SELinuxOptions, &corev1.SELinuxOptions{}), true
		}
	}
	return options, false
}

func securityOf(pod *corev1.Pod) *corev1.PodSecurityContext {
	return cmp.Or(pod.Spec.SecurityContext, &corev1.PodSecurityContext{})
}
