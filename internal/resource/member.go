package resource

import (
	"cmp"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/storage"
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
	// RefusesPlaintext is true if the member has to ignore acceptPlaintext for now, as the others do.
	RefusesPlaintext bool
}

// Member returns the EtcdMember for a new member of c.
func Member(c *v1alpha2.EtcdCluster, in MemberIntent) *v1alpha2.EtcdMember {
	name, inherited := identity.MemberName(c.Name, c.UID, in.Ordinal), map[string]string{}
	if in.Volume != nil && (storage.IsInheritedPVC(in.Volume) || in.Volume.Annotations[v1alpha2.AnnotationSubdirectory] != "") {
		name = in.Volume.Labels[v1alpha2.LabelMember]
		inherited = in.Volume.Annotations
	}
	own := identity.MemberLabels(c.Name, c.UID, name, strconv.FormatInt(in.Ordinal, 10))

	m := &v1alpha2.EtcdMember{
		ObjectMeta: identity.UntrackedMeta(c.Namespace, name, own, c.Spec.AdditionalMetadata),
		Spec: v1alpha2.EtcdMemberSpec{
			ClusterName:     c.Name,
			Bootstrap:       in.InitialMember,
			InitialAuth:     in.InitialAuth,
			InitialCluster:  in.InitialCluster,
			ClusterToken:    identity.ClusterTokenOf(c),
			Replicas:        new(int32(1)),
			Restore:         in.Restore,
			Avoid:           in.Avoid,
			VolumeGrowth:    intent.GrowthOfNewMember(c),
			Spare:           in.Spare,
			DataDirectory:   inherited[v1alpha2.AnnotationDataDirectory],
			Subdirectory:    inherited[v1alpha2.AnnotationSubdirectory],
			ClaimName:       inherited[v1alpha2.AnnotationClaimName],
			HeadlessService: cmp.Or(identity.AsLabel(inherited[v1alpha2.AnnotationHeadlessService]), c.Spec.HeadlessService),
		},
	}
	m.Spec.PeerURL = intent.DesiredPeerURLOf(c, m)
	if in.Volume != nil {
		m.Spec.PeerURL = storage.FormerPeerURL(c, m, in.Volume)
	}
	m.Spec.SpreadWithNodeAffinity = c.Status.SpreadWithNodeAffinity
	m.OwnerReferences = identity.ClusterOwner(c)
	intent.ApplyFields(c, m, intent.AllFields)
	if in.RefusesPlaintext {
		intent.RefusePlaintext(m)
	}
	if in.ReusableVolume != nil {
		m.Spec.ClaimName = in.ReusableVolume.Name
		m.Spec.Subdirectory = storage.Subdirectory(in.Ordinal)
		if m.Spec.Storage.StorageClassName != nil { // if the spec asks for another class, the member is replaced later
			m.Spec.Storage.StorageClassName = in.ReusableVolume.Spec.StorageClassName
		}
	}
	return m
}

// Convert gives m the fields and labels that this operator needs. They describe how m runs now, so that its next Pod differs from the
// current one only in its launcher. directory is where its data is, relative to the root of its volume. If somebody has deleted m, it
// leaves the cluster like any other member, as soon as the others can do without it.
func Convert(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, ordinal int64, directory string) {
	m.Spec.PeerURL = intent.PeerURLOf(m)
	m.Spec.DataDirectory = directory
	m.Spec.HeadlessService = m.Annotations[identity.InheritedServiceName]
	m.Spec.Customization = intent.WithoutRefused(m.Spec.Customization)
	running := c.DeepCopy()
	running.Spec.Options = m.Spec.Options
	intent.ApplyFields(running, m, func(f intent.MemberField) bool { return f.Name == "tls" || f.Name == "options" })
	m.Labels = identity.MergeMaps(m.Labels, identity.MemberLabels(c.Name, c.UID, m.Name, strconv.FormatInt(ordinal, 10)))
	if !m.DeletionTimestamp.IsZero() {
		m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: reasons.Deleted, KeepVolume: true}
	}
}
