package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdMember is one member of an etcd cluster.
//
// The operator creates, changes and deletes EtcdMembers. It records each change of a member here before it makes the
// change. Do not edit them; to replace a member, annotate its EtcdMember with etcd-operator.cozystack.io/replace.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=etcdm,categories={etcd-operator}
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.selector
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterName`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.spec.version`
// +kubebuilder:printcolumn:name="Running",type=string,JSONPath=`.status.version`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Member ID",type=string,priority=1,JSONPath=`.status.memberID`
// +kubebuilder:printcolumn:name="Voter",type=boolean,priority=1,JSONPath=`.status.isVoter`
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.spec.initialCluster) || oldSelf.spec.initialCluster.size() == 0 || has(self.spec.initialCluster) && (self.spec.initialCluster == oldSelf.spec.initialCluster || self.spec.initialCluster.size() > 0 && (!(has(self.spec.bootstrap) && self.spec.bootstrap) || self.spec.?restore.?standby.orValue(false)) && !(has(oldSelf.status) && has(oldSelf.status.incarnation)))",message="initialCluster is immutable once it is set (for a member that joins: once it has started)"
type EtcdMember struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state of the member.
	Spec EtcdMemberSpec `json:"spec"`
	// Status is the state of the member as the operator last saw it.
	// +kubebuilder:default={observedGeneration:-1}
	Status EtcdMemberStatus `json:"status,omitzero"`
}

// EtcdMemberList is a list of EtcdMembers.
//
// +kubebuilder:object:root=true
type EtcdMemberList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdMember `json:"items"`
}

// EtcdMemberSpec is the desired state of a member.
//
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.removal) || has(self.removal)",message="removal cannot be undone: etcd may have removed the member already"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.dataDirectory) || has(self.dataDirectory) && self.dataDirectory == oldSelf.dataDirectory",message="dataDirectory is immutable: the data stays where it is"
// +kubebuilder:validation:XValidation:rule="has(self.claimName) == has(oldSelf.claimName) && (!has(self.claimName) || self.claimName == oldSelf.claimName)",message="claimName is immutable: the data stays where it is"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.headlessService) || has(self.headlessService) && self.headlessService == oldSelf.headlessService",message="headlessService is immutable: other members know the member by its DNS name"
// +kubebuilder:validation:XValidation:rule="has(self.restore) == has(oldSelf.restore) && (!has(self.restore) || self.restore == oldSelf.restore || self.restore.?standby.orValue(false) && oldSelf.restore.?standby.orValue(false))",message="restore is immutable: a member is restored only once"
// +kubebuilder:validation:XValidation:rule="!has(self.initialAuth) || !has(oldSelf.initialAuth) || self.initialAuth == oldSelf.initialAuth || self.?restore.?standby.orValue(false)",message="initialAuth is immutable: all initial members start with the same data"
type EtcdMemberSpec struct {
	// ClusterName is the name of the EtcdCluster, in the same namespace.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterName is immutable"
	ClusterName string `json:"clusterName"`

	// Version of etcd.
	Version string `json:"version"`

	// Storage of the member.
	// +optional
	Storage StorageSpec `json:"storage,omitzero"`

	// VolumeGrowth is set if the volume grows beyond storage.size, as storage.maxSize of the cluster allows.
	// +optional
	VolumeGrowth *VolumeGrowth `json:"volumeGrowth,omitempty"`
	// Resources of the etcd container.
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// AdditionalMetadata is added to the objects of the member.
	// +optional
	AdditionalMetadata *AdditionalMetadata `json:"additionalMetadata,omitempty"`
	// Affinity of the member's Pod.
	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`
	// SpreadWithNodeAffinity is true if a node affinity alone does not disable the default spreading. It comes from the cluster's status.
	// +optional
	SpreadWithNodeAffinity bool `json:"spreadWithNodeAffinity,omitempty"`
	// TopologySpreadConstraints of the member's Pod.
	// +optional
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`
	// Tolerations of the member's Pod.
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// PriorityClassName of the member's Pod.
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// ServiceAccountName of the member's Pod.
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// NodeSelector of the member's Pod.
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// SchedulerName of the member's Pod.
	// +optional
	SchedulerName string `json:"schedulerName,omitempty"`
	// Options are settings of etcd itself.
	// +optional
	Options *EtcdOptions `json:"options,omitempty"`
	// ImagePullSecrets of the member's Pod.
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`

	Customization `json:",inline"`

	// RestartedAt is the last requested restart that the member got: the value of the annotation
	// kubectl.kubernetes.io/restartedAt on the EtcdCluster.
	// +optional
	RestartedAt string `json:"restartedAt,omitempty"`

	// UpdateStrategy defines whether the operator replaces an outdated Pod, or (with OnDelete) waits until a user
	// deletes it.
	// +optional
	UpdateStrategy *UpdateStrategy `json:"updateStrategy,omitempty"`

	// Bootstrap is true for an initial member, which bootstraps the cluster, and false for a member that joins later.
	// +optional
	Bootstrap bool `json:"bootstrap,omitempty"`

	// InitialAuth enables authentication in the data of an initial member before etcd accepts clients. The value says how root
	// authenticates. All initial members of a cluster have the same value.
	//
	// +optional
	InitialAuth RootLogin `json:"initialAuth,omitempty"`

	// InitialCluster is etcd's --initial-cluster. For a joining member it is empty until the member is in etcd's member
	// list: its Pod waits for that.
	// +optional
	InitialCluster string `json:"initialCluster,omitempty"`

	// ClusterToken is etcd's --initial-cluster-token. It is also part of the marker, a file on the volume that names its owner.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterToken is immutable"
	ClusterToken string `json:"clusterToken"`

	// PeerURL is the address at which the other members reach this one. It is never given to another member. Its scheme
	// changes when TLS between members is turned on or off.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.replace('https://', 'http://') == oldSelf.replace('https://', 'http://')",message="only the scheme of peerURL can be changed"
	PeerURL string `json:"peerURL"`

	// Replicas is always 1. The scale subresource needs it.
	//
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self == 1",message="a member cannot be scaled: change replicas of its EtcdCluster"
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// DataDirectory is the directory with etcd's data, relative to the root of the volume. If unset, it is "data". Members
	// that version 0.5 of the operator created keep their data where it is, for example in ".".
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^(\.|[A-Za-z0-9_][A-Za-z0-9._-]*)$`
	// +optional
	DataDirectory string `json:"dataDirectory,omitempty"`

	// Subdirectory holds all files of this member, if a recovery reused the volume of an earlier member.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^member-[0-9]+$`
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="subdirectory is immutable: the data stays where it is"
	// +optional
	Subdirectory string `json:"subdirectory,omitempty"`

	// ClaimName is the name of the member's PersistentVolumeClaim. If unset, it is data-<member>. Members that came from
	// another operator keep their volumes, whose names differ.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ClaimName string `json:"claimName,omitempty"`

	// HeadlessService is the Service in the member's DNS name. If unset, it has the name of the cluster.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[-a-z0-9]*$')",message="headlessService must be the name of a Service"
	// +optional
	HeadlessService string `json:"headlessService,omitempty"`

	// Start counts how often the member got settings that need a new Pod. A Pod with a lower number is outdated, and is
	// replaced.
	//
	// +kubebuilder:validation:XValidation:rule="self >= oldSelf",message="start can only increase"
	// +optional
	Start int64 `json:"start,omitempty"`

	// Dormant pauses the member: its Pod is stopped, its volume and identity stay.
	// +optional
	Dormant bool `json:"dormant,omitempty"`

	// WithoutClients takes the member out of the client Service. It keeps its vote.
	// +optional
	WithoutClients *WithoutClients `json:"withoutClients,omitempty"`
	// ClientsFreed records when the operator restarted the member to make its clients connect to other members.
	// +optional
	ClientsFreed *ClientsFreed `json:"clientsFreed,omitempty"`

	// Removal is set when the member has to leave the cluster permanently.
	// +optional
	Removal *MemberRemoval `json:"removal,omitempty"`

	// TLS defines which certificates and trusted CAs the member mounts.
	// +optional
	TLS *EtcdMemberTLS `json:"tls,omitempty"`
	// SignedTokens is set if the member issues JWTs.
	// +optional
	SignedTokens *MemberSignedTokens `json:"signedTokens,omitempty"`

	// Restore is the snapshot that the member's initial data is restored from.
	// +optional
	Restore *MemberRestore `json:"restore,omitempty"`

	// Avoid lists where the first Pod of a new member should not run, because enough other members are there. Later Pods
	// follow the volume.
	// +optional
	Avoid *AvoidedPlaces `json:"avoid,omitempty"`
	// Spare keeps the member a learner, until the cluster needs a voter.
	// +optional
	Spare bool `json:"spare,omitempty"`
}

// AvoidedPlaces are nodes and zones that have enough members.
type AvoidedPlaces struct {
	// Nodes by name. With strict, an empty list means each node that has a member.
	// +optional
	Nodes []string `json:"nodes,omitempty"`
	// Zones as in the node label topology.kubernetes.io/zone.
	// +optional
	Zones []string `json:"zones,omitempty"`
	// Strict means that the Pod never runs on these nodes or in these zones, and waits instead. Otherwise it runs there if no
	// other node has capacity.
	// +optional
	Strict bool `json:"strict,omitempty"`
	// CrowdedZones are used only if no other zone has capacity. Strict does not exclude them.
	// +optional
	CrowdedZones []string `json:"crowdedZones,omitempty"`
}

// MemberRemoval records the decision to remove a member.
//
// +kubebuilder:validation:XValidation:rule="!(has(oldSelf.confirmed) && oldSelf.confirmed) || (has(self.confirmed) && self.confirmed)",message="removal.confirmed cannot be undone: the member's volume may be deleted already"
type MemberRemoval struct {
	// Reason for the removal, in one word.
	Reason string `json:"reason"`
	// KeepVolume sets the member's volume aside, with the label etcd-operator.cozystack.io/set-aside, instead of deleting
	// it.
	// +optional
	KeepVolume bool `json:"keepVolume,omitempty"`
	// Confirmed is true once the member is no longer in etcd's member list. Only then are its Pod and its volume deleted.
	// +optional
	Confirmed bool `json:"confirmed,omitempty"`
}

// EtcdMemberTLS defines which certificates and trusted CAs a member mounts. New certificates apply while etcd runs;
// other trusted CAs need a restart.
type EtcdMemberTLS struct {
	// ClientServerSecretRef names the Secret with the server certificate for clients. Unset means that clients connect
	// without TLS.
	// +optional
	ClientServerSecretRef *corev1.LocalObjectReference `json:"clientServerSecretRef,omitempty"`
	// ClientTrustRef names the ConfigMap with the trusted CAs of clients. It is never changed: a different set of CAs gets
	// a new ConfigMap.
	// +optional
	ClientTrustRef *corev1.LocalObjectReference `json:"clientTrustRef,omitempty"`
	// ClientMTLS is true if clients need a certificate.
	// +optional
	ClientMTLS bool `json:"clientMTLS,omitempty"`
	// ClientPlaintext also lets clients connect without TLS.
	// +optional
	ClientPlaintext bool `json:"clientPlaintext,omitempty"`
	// PeerSecretRef names the Secret with the certificate for other members. Unset means that the member uses no TLS with
	// other members. The scheme of peerURL defines whether the member accepts connections with this certificate.
	// +optional
	PeerSecretRef *corev1.LocalObjectReference `json:"peerSecretRef,omitempty"`
	// PeerTrustRef names the ConfigMap with the trusted CAs of other members. It is never changed: a different set of CAs
	// gets a new ConfigMap.
	// +optional
	PeerTrustRef *corev1.LocalObjectReference `json:"peerTrustRef,omitempty"`
	// PeerAutoTLS lets etcd create the certificate for other members by itself. It does not prove the identity of the
	// member. It is set only if the cluster was inherited that way from operator 0.5 or through etcd-migrate, and only until spec.tls.peer is
	// set.
	// +optional
	PeerAutoTLS bool `json:"peerAutoTLS,omitempty"`
}
