package resource

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// MemberIntent is what distinguishes an EtcdMember from the others. The rest comes from the EtcdCluster.
type MemberIntent struct {
	// Ordinal is the number of the member, starting at 1.
	Ordinal int64
	// InitialMember is true if the member bootstraps the cluster, together with the other initial members.
	InitialMember bool
	// InitialAuth turns authentication on in the initial data of an initial member.
	InitialAuth v1alpha2.RootLogin
	// InitialCluster is etcd's --initial-cluster. It is empty for a joining member that etcd does not list yet.
	InitialCluster string
	// Restore is the snapshot that the member starts from, nil if there is none.
	Restore *v1alpha2.MemberRestore
	// Volume is the existing PVC if a deleted EtcdMember is created again for it. It is nil for a new member.
	Volume *corev1.PersistentVolumeClaim
	// ReusableVolume is a previous member's PVC that the new member reuses, or nil.
	ReusableVolume *corev1.PersistentVolumeClaim
	// Avoid lists where the first Pod of the member should not run, nil if it may run anywhere.
	Avoid *v1alpha2.AvoidedPlaces
	// Spare is true if the member stays a learner until the cluster needs a voter.
	Spare bool
}

// Member returns the EtcdMember for a new member of c.
func Member(c *v1alpha2.EtcdCluster, in MemberIntent) *v1alpha2.EtcdMember {
	name, inherited := MemberName(c.Name, c.UID, in.Ordinal), map[string]string{}
	if in.Volume != nil && (IsInheritedPVC(in.Volume) || in.Volume.Annotations[v1alpha2.AnnotationSubdirectory] != "") {
		name = in.Volume.Labels[v1alpha2.LabelMember]
		inherited = in.Volume.Annotations
	}
	own := memberLabels(c.Name, c.UID, name, strconv.FormatInt(in.Ordinal, 10))

	m := &v1alpha2.EtcdMember{
		ObjectMeta: untrackedMeta(c.Namespace, name, own, c.Spec.AdditionalMetadata),
		Spec: v1alpha2.EtcdMemberSpec{
			ClusterName:     c.Name,
			Bootstrap:       in.InitialMember,
			InitialAuth:     in.InitialAuth,
			InitialCluster:  in.InitialCluster,
			ClusterToken:    clusterTokenOf(c),
			Replicas:        new(int32(1)),
			Restore:         in.Restore,
			Avoid:           in.Avoid,
			VolumeGrowth:    growthOfNewMember(c),
			Spare:           in.Spare,
			DataDirectory:   inherited[v1alpha2.AnnotationDataDirectory],
			Subdirectory:    inherited[v1alpha2.AnnotationSubdirectory],
			ClaimName:       inherited[v1alpha2.AnnotationClaimName],
			HeadlessService: cmp.Or(asLabel(inherited[v1alpha2.AnnotationHeadlessService]), c.Spec.HeadlessService),
		},
	}
	m.Spec.PeerURL = DesiredPeerURLOf(c, m)
	if in.Volume != nil {
		m.Spec.PeerURL = formerPeerURL(c, m, in.Volume)
	}
	m.Spec.SpreadWithNodeAffinity = c.Status.SpreadWithNodeAffinity
	m.OwnerReferences = clusterOwner(c)
	applyFields(c, m, allFields)
	if in.ReusableVolume != nil {
		m.Spec.ClaimName = in.ReusableVolume.Name
		m.Spec.Subdirectory = subdirectory(in.Ordinal)
		if m.Spec.Storage.StorageClassName != nil { // if the spec asks for another class, the member is replaced later
			m.Spec.Storage.StorageClassName = in.ReusableVolume.Spec.StorageClassName
		}
	}
	return m
}

// asLabel returns text if it is a valid DNS label, and otherwise an empty string. PVC metadata is untrusted, because users can edit it.
func asLabel(text string) string {
	if len(validation.IsDNS1123Label(text)) > 0 {
		return ""
	}
	return text
}

// IsRecreated reports whether m was recreated for an orphaned PVC, after its EtcdMember was deleted. Such a member has only
// itself in its initial cluster, while a joining member has at least one other.
func IsRecreated(m *v1alpha2.EtcdMember) bool {
	return !m.Spec.Bootstrap && m.Spec.InitialCluster != "" && !strings.Contains(m.Spec.InitialCluster, ",")
}

// memberOwner returns the owner reference that deletes an object together with its member.
func memberOwner(m *v1alpha2.EtcdMember) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(m, v1alpha2.GroupVersion.WithKind("EtcdMember"))}
}

// clusterOwner returns the owner reference that deletes an object together with its cluster.
func clusterOwner(c *v1alpha2.EtcdCluster) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(c, v1alpha2.GroupVersion.WithKind("EtcdCluster"))}
}

// NodeLossGracePeriod returns how long to wait for a node that can access a member's data, before the member counts as lost.
func NodeLossGracePeriod(c *v1alpha2.EtcdCluster) time.Duration {
	if g := c.Spec.MemberReplacement.NodeLossGracePeriodSeconds; g != nil {
		return time.Duration(*g) * time.Second
	}
	return 5 * time.Minute
}
