package memberpod

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// Members that version 0.5 of the operator created are called inherited. They keep their data directory and their DNS name
// (docs/design/volumes.md). The Pods that version 0.5 created keep running until the member has to restart for another reason.

// IsInheritedPod reports whether version 0.5 of the operator created a member's Pod. Such a Pod starts etcd without the
// launcher.
func IsInheritedPod(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && len(c.Command) > 0 && path.Base(c.Command[0]) == path.Base(EtcdPath)
	})
}

// HidesFailures reports whether the Pod must be recreated to show why etcd exits, because an inherited Pod has no termination messages. It
// is false for an in-memory member, which would lose its data.
func HidesFailures(pod *corev1.Pod) bool { return IsInheritedPod(pod) && isOnVolume(pod) }

// DataDirOnVolume returns the data directory of a member whose EtcdMember does not name it, relative to the root of the volume. pod
// and pvc are nil if they do not exist.
//
// Members that this operator created may need it too: after a rollback, version 0.5 drops the fields that it does not know.
func DataDirOnVolume(pod *corev1.Pod, pvc *corev1.PersistentVolumeClaim) string {
	if pod != nil {
		if directory, err := filepath.Rel(storage.DataRoot, flagOf(pod, DataDirFlag)); err == nil && filepath.IsLocal(directory) {
			return directory
		}
	}
	if pvc == nil {
		return "."
	}
	if recorded := pvc.Annotations[v1alpha2.AnnotationDataDirectory]; recorded != "" {
		return recorded
	}
	if owner := metav1.GetControllerOf(pvc); owner != nil && owner.Kind == "EtcdMember" { // version 0.5 created the PVC
		return "."
	}
	return path.Base(storage.DataDir)
}

// InheritedDirectory returns where the inherited member m keeps its data, relative to the root of its volume. pod and pvc are nil if they
// do not exist.
func InheritedDirectory(m *v1alpha2.EtcdMember, pod *corev1.Pod, pvc *corev1.PersistentVolumeClaim) string {
	return cmp.Or(strings.Trim(m.Annotations[identity.InheritedDataDirectory], "/"), DataDirOnVolume(pod, pvc))
}

// RunsCustomization reports whether a Pod of version 0.5 has the custom image and flags of m. Users may be able to write an
// EtcdMember, so that alone proves nothing.
func RunsCustomization(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	if pod == nil || !IsInheritedPod(pod) || len(m.Spec.Env) > 0 {
		return false
	}
	for name, value := range m.Spec.ExtraArgs {
		if !slices.Contains(etcdCommand(pod), "--"+name+"="+value) {
			return false
		}
	}
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		tagged, _, _ := strings.Cut(c.Image, "@")
		repository, hasTag := strings.CutSuffix(tagged, ":v"+m.Spec.Version+m.Spec.ImageTagSuffix)
		return c.Name == EtcdContainer && hasTag && (m.Spec.ImageRepository == "" || m.Spec.ImageRepository == repository)
	})
}
