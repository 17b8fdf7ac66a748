package storage

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// Data outlives its EtcdCluster. PVCs and CAs that have to stay have no owner, so no finalizer has to hold the cluster.

// OutlivesCluster reports whether a PVC or a CA stays when its cluster is deleted.
func OutlivesCluster(o metav1.Object) bool {
	return metav1.GetControllerOf(o) == nil &&
		!slices.ContainsFunc(o.GetOwnerReferences(), func(o metav1.OwnerReference) bool { return o.Kind == "EtcdCluster" })
}

// RetainsData reports whether the data of c stays when c is deleted.
func RetainsData(c *v1alpha2.EtcdCluster) bool {
	policy := c.Spec.Storage.PersistentVolumeClaimRetentionPolicy
	return c.Spec.DeletionProtection || policy == nil || policy.WhenDeleted != v1alpha2.VolumeDelete
}

// GiveUpData changes a spec so that the data is deleted with the cluster.
func GiveUpData(spec *v1alpha2.EtcdClusterSpec) {
	spec.DeletionProtection = false
	spec.Storage.PersistentVolumeClaimRetentionPolicy = &v1alpha2.PersistentVolumeClaimRetentionPolicy{
		WhenDeleted: v1alpha2.VolumeDelete,
		WhenScaled:  v1alpha2.VolumeDelete, // the API's default: without it, a second call would differ from the stored spec
	}
}

// ShouldRetain reports whether the cluster wants a PVC to stay when the cluster is deleted. Of the PVCs that no member uses any more
// (set aside), only those from scaling down and from recoveries are worth keeping: the latter may have the only copy of the data.
func ShouldRetain(c *v1alpha2.EtcdCluster, pvc metav1.Object) bool {
	switch pvc.GetLabels()[v1alpha2.LabelSetAside] {
	case v1alpha2.SetAsideRestored: // it was the policy of the previous cluster that retained it
		return true
	case "", v1alpha2.SetAsideScaledDown, v1alpha2.SetAsideRecovered:
		return RetainsData(c)
	}
	return HasPreviousData(pvc) && RetainsData(c)
}

// ApplyRetention sets or removes the cluster as the owner of a PVC, as its retention policy says.
func ApplyRetention(c *v1alpha2.EtcdCluster, pvc metav1.Object) {
	SetRetained(c, pvc, ShouldRetain(c, pvc))
}

// SetRetained sets or removes the cluster as the owner of a PVC or a CA. A retained PVC does not belong to its EtcdMember either, which is
// deleted with the cluster. Other owners stay.
func SetRetained(c *v1alpha2.EtcdCluster, o metav1.Object, retain bool) {
	o.SetOwnerReferences(slices.DeleteFunc(slices.Clone(o.GetOwnerReferences()), func(owner metav1.OwnerReference) bool {
		return owner.UID == c.UID || (retain && owner.Kind == "EtcdMember")
	}))
	identity.PreventPruning(o)
	switch {
	case retain:
	case metav1.GetControllerOf(o) != nil: // Kubernetes accepts only one controller
		SharePVC(c, o)
	default:
		o.SetOwnerReferences(append(o.GetOwnerReferences(), identity.ClusterOwner(c)...))
	}
}

// IsRetainedVolume reports whether pvc is the original volume of a member or a successor, and outlives its cluster. A user's clone has
// another name.
func IsRetainedVolume(pvc *corev1.PersistentVolumeClaim) bool {
	hasCluster := pvc.Labels[v1alpha2.LabelClusterUID] != ""
	isPrepared := identity.IsSuccessor(pvc) && pvc.Annotations[v1alpha2.AnnotationUID] != ""
	return hasCluster && OutlivesCluster(pvc) && !identity.IsCopy(pvc) && (isPrepared || IsPVCOf(pvc.Labels[v1alpha2.LabelMember], pvc))
}

// ClusterNameOf returns the cluster of a member's or a successor's PVC. The latter has no label for it.
func ClusterNameOf(pvc *corev1.PersistentVolumeClaim) string {
	if identity.IsSuccessor(pvc) {
		return strings.TrimPrefix(pvc.Name[:max(0, strings.LastIndex(pvc.Name, "-"))], identity.PVCName(""))
	}
	return pvc.Labels[v1alpha2.LabelCluster]
}

// InheritRestored gives c a volume of the previous cluster that c was restored from. It is set aside, so it expires like any other.
func InheritRestored(c *v1alpha2.EtcdCluster, pvc *corev1.PersistentVolumeClaim, now time.Time) {
	previous := types.UID(pvc.Labels[v1alpha2.LabelClusterUID])
	SetAside(pvc, v1alpha2.SetAsideRestored, now)
	pvc.Labels[v1alpha2.LabelClusterUID] = string(c.UID)
	pvc.Annotations[v1alpha2.AnnotationClusterToken] = identity.ClusterToken(c.Namespace, c.Name, previous)
}

// HasReplacedData reports whether a PVC was set aside because a recovery or a restore has copied or replaced its data.
func HasReplacedData(pvc metav1.Object) bool {
	reason := pvc.GetLabels()[v1alpha2.LabelSetAside]
	return reason == v1alpha2.SetAsideRecovered || reason == v1alpha2.SetAsideRestored
}

// ClusterVolumes are the PVCs of one EtcdCluster, which may have been deleted.
type ClusterVolumes struct {
	Namespace, Cluster string
	UID                types.UID
	Created            time.Time // of the oldest PVC that it has not inherited
	All                []string
	Newest             []string // the PVCs to restore from
	OfLastMembers      bool     // Newest were in use until the end; otherwise those PVCs are gone
}

// GroupByCluster groups the PVCs of members by their EtcdCluster, the newest cluster first.
func GroupByCluster(pvcs []*corev1.PersistentVolumeClaim) (groups []ClusterVolumes) {
	byCluster := map[[2]string][]*corev1.PersistentVolumeClaim{}
	for _, pvc := range pvcs {
		key := [2]string{pvc.Namespace, pvc.Labels[v1alpha2.LabelClusterUID]} // a copy in another namespace has the same label
		byCluster[key] = append(byCluster[key], pvc)
	}
	for _, own := range byCluster {
		groups = append(groups, describeVolumes(own))
	}
	slices.SortFunc(groups, func(a, b ClusterVolumes) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(a.UID, b.UID)) })
	return groups
}

func describeVolumes(pvcs []*corev1.PersistentVolumeClaim) ClusterVolumes {
	best := slices.MinFunc(pvcs, func(a, b *corev1.PersistentVolumeClaim) int {
		return cmp.Or(cmp.Compare(staleness(a), staleness(b)), SetAsideAt(b).Compare(SetAsideAt(a)))
	})
	v := ClusterVolumes{
		Namespace: best.Namespace, Cluster: ClusterNameOf(best), UID: types.UID(best.Labels[v1alpha2.LabelClusterUID]),
		Created: firstCreation(pvcs), OfLastMembers: staleness(best) == 0,
	}
	for _, pvc := range pvcs {
		v.All = append(v.All, pvc.Name)
		// Each recovery changes the token, and the positions of different Raft logs cannot be compared.
		hasSameLog := pvc.Annotations[v1alpha2.AnnotationClusterToken] == best.Annotations[v1alpha2.AnnotationClusterToken]
		if staleness(pvc) == staleness(best) && hasSameLog {
			v.Newest = append(v.Newest, pvc.Name)
		}
	}
	slices.Sort(v.All)
	slices.Sort(v.Newest)
	return v
}

// firstCreation dates a cluster by its PVCs. A restored or reused one may be from its predecessor, which would then look newer.
func firstCreation(pvcs []*corev1.PersistentVolumeClaim) time.Time {
	own := slices.DeleteFunc(slices.Clone(pvcs), func(pvc *corev1.PersistentVolumeClaim) bool {
		return pvc.Labels[v1alpha2.LabelSetAside] == v1alpha2.SetAsideRestored || pvc.Annotations[v1alpha2.AnnotationSubdirectory] != ""
	})
	if len(own) == 0 {
		own = pvcs
	}
	return slices.MinFunc(own, func(a, b *corev1.PersistentVolumeClaim) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	}).CreationTimestamp.Time
}

// staleness ranks the PVCs of one cluster. Those with the lowest rank have its newest data.
func staleness(pvc *corev1.PersistentVolumeClaim) int {
	switch {
	case DataRecordOf(pvc).Restored.Opened:
		return 1
	case pvc.Annotations[v1alpha2.AnnotationMemberID] == "": // a spare's, or its member has never served
		return 3
	case !IsSetAside(pvc):
		return 0
	case HasReplacedData(pvc):
		return 1
	}
	return 2
}
