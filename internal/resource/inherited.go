package resource

import (
	"encoding/json"
	"path"
	"path/filepath"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Members that version 0.5 of the operator created are called inherited. They keep their data directory and their DNS name
// (docs/design/volumes.md). The Pods that version 0.5 created keep running until the member has to restart for another reason.

// IsInheritedPod reports whether version 0.5 of the operator created a member's Pod. Such a Pod starts etcd without the
// launcher.
func IsInheritedPod(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && len(c.Command) > 0 && path.Base(c.Command[0]) == path.Base(etcdPath)
	})
}

// IsInheritedPVC reports whether a PVC has the data of an inherited member, and is no copy of such a PVC.
func IsInheritedPVC(pvc *corev1.PersistentVolumeClaim) bool {
	member := asLabel(pvc.Labels[v1alpha2.LabelMember])
	return pvc.Annotations[v1alpha2.AnnotationDataDirectory] != "" && pvc.Annotations[v1alpha2.AnnotationUID] == string(pvc.UID) &&
		member != "" && IsPVCOf(member, pvc)
}

// HidesFailures reports whether the Pod must be recreated to show why etcd exits, because an inherited Pod has no termination messages. It
// is false for an in-memory member, which would lose its data.
func HidesFailures(pod *corev1.Pod) bool { return IsInheritedPod(pod) && isOnVolume(pod) }

// DataDirectoryOf returns the data directory of a member whose EtcdMember does not name it, relative to the root of the volume. pod
// and pvc are nil if they do not exist.
//
// Members that this operator created may need it too: after a rollback, version 0.5 drops the fields that it does not know.
func DataDirectoryOf(pod *corev1.Pod, pvc *corev1.PersistentVolumeClaim) string {
	if pod != nil {
		if directory, err := filepath.Rel(DataRoot, flagOf(pod, dataDirFlag)); err == nil && filepath.IsLocal(directory) {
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
	return path.Base(DataDir)
}

// OptionsOf returns the options that members of c should have. An option that the spec does not set keeps the value that the inherited
// members ran with (status.takeOver.options).
func OptionsOf(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdOptions {
	inherited, set := c.Status.TakeOver, withLogLevel(&c.Spec)
	if inherited == nil || inherited.Options == nil {
		return set.DeepCopy()
	}
	options := inherited.Options.DeepCopy()
	text, err := json.Marshal(set)
	if err == nil && set != nil {
		err = json.Unmarshal(text, options) // overwrites only the fields that the spec sets
	}
	if err != nil {
		panic(err) // API types can always be encoded
	}
	return options
}

// inheritedTrust returns whether an inherited Pod uses TLS for clients or for peers, and the hash of the CA bundle that it trusts.
func inheritedTrust(pod *corev1.Pod, p Plane) (hash string, secured bool) {
	if flagOf(pod, certificateFlags[p]) == "" {
		return "", false
	}
	return pod.Annotations[trustAnnotations[p]], true
}

// certificateFlags are the flags of etcd that name its certificates.
var certificateFlags = map[Plane]string{ClientPlane: "--cert-file=", PeerPlane: "--peer-cert-file="}

// trustAnnotations are the annotations with the hashes of the CA bundles that an inherited Pod was started with.
var trustAnnotations = map[Plane]string{
	ClientPlane: v1alpha2.AnnotationClientTrust, PeerPlane: v1alpha2.AnnotationPeerTrust,
}

// RecordTrust annotates an inherited Pod with the hashes of the CA bundles that it was started with. It takes them from m, so it does
// nothing once a restart of m was requested: m may then name other bundles.
func RecordTrust(m *v1alpha2.EtcdMember, pod metav1.Object) {
	if m.Spec.Start > 0 {
		return
	}
	for plane, annotation := range trustAnnotations {
		if hash, _ := MemberTrust(m, plane); hash != "" {
			pod.SetAnnotations(mergeMaps(pod.GetAnnotations(), map[string]string{annotation: hash}))
		}
	}
}

// DataDirOfPod returns the data directory of etcd in a member's Pod.
func DataDirOfPod(pod *corev1.Pod) string { return flagOf(pod, dataDirFlag) }
