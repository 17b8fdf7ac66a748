package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// JoinStage is a stage of a live migration from an external etcd cluster.
//
// +kubebuilder:validation:Enum=Learn;Vote;Own;Leave
type JoinStage string

const (
	// JoinLearn: one learner follows the cluster. The quorum is unchanged.
	JoinLearn JoinStage = "Learn"
	// JoinVote: all members vote alongside the external members, have the same data, and serve clients.
	JoinVote JoinStage = "Vote"
	// JoinOwn: the members take over leadership, and each external member is removed after it has stopped.
	JoinOwn JoinStage = "Own"
	// JoinLeave: the members transfer leadership back, and are removed.
	JoinLeave JoinStage = "Leave"
)

// JoinSpec names a running etcd cluster. The operator connects to it with the credentials of spec.tls and spec.auth.
//
// +kubebuilder:validation:XValidation:rule="self.clusterID == oldSelf.clusterID && self.endpoints == oldSelf.endpoints && self.?peerAutoTLS.orValue(false) == oldSelf.?peerAutoTLS.orValue(false)",message="only join.stage can be changed"
// +kubebuilder:validation:XValidation:rule="self.stage != 'Learn' || oldSelf.stage == 'Learn'",message="join.stage cannot return to Learn, because a voter cannot become a learner: use Leave"
type JoinSpec struct {
	// Endpoints are client URLs of the external members. With http://, root's password is sent unencrypted.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=9
	// +kubebuilder:validation:items:MaxLength=270
	// +kubebuilder:validation:items:XValidation:rule="self.matches('^https?://([-.A-Za-z0-9]+|[[][0-9A-Fa-f:.]+[]]):[0-9]{1,5}$')",message="an endpoint must be http://HOST:PORT or https://HOST:PORT"
	// +listType=atomic
	Endpoints []string `json:"endpoints"`

	// ClusterID is the ID of the external cluster, in hexadecimal.
	//
	// +kubebuilder:validation:MaxLength=16
	// +kubebuilder:validation:Pattern=`^0*[1-9a-f][0-9a-f]*$`
	ClusterID string `json:"clusterID"`

	// PeerAutoTLS says that the external members run with --peer-auto-tls.
	// +optional
	PeerAutoTLS bool `json:"peerAutoTLS,omitempty"`

	// Stage is Learn (one learner), Vote (all members vote), Own (external members are removed once they stop), or Leave.
	//
	// +kubebuilder:default=Learn
	// +optional
	Stage JoinStage `json:"stage,omitempty"`
}

// JoinStatus is the progress of spec.join.
type JoinStatus struct {
	// Reached equals spec.join.stage while that stage is complete. Own is final: no external member is left.
	// +optional
	Reached JoinStage `json:"reached,omitempty"`
	// Obstacle is the problem that you must fix before the join continues.
	// +optional
	Obstacle string `json:"obstacle,omitempty"`
	// ComparedAt is when the voters of both sides were found to have the same data.
	// +optional
	ComparedAt *metav1.Time `json:"comparedAt,omitempty"`
	// Revision is a revision that the cluster has reached. If members later report a lower one, they have restarted without their data.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// Members are the members that the cluster had before the join.
	//
	// +listType=atomic
	// +optional
	Members []OutsideMember `json:"members,omitempty"`
}

// OutsideMember is an external member: an etcd member that the operator does not manage.
type OutsideMember struct {
	// Name in etcd.
	Name string `json:"name"`
	// PeerURL identifies the member, even if it returns with another ID.
	PeerURL string `json:"peerURL"`
	// ClientURL is the URL at which the member last responded.
	// +optional
	ClientURL string `json:"clientURL,omitempty"`
	// Remote is true if its peer URL resolved to no Pod or Service in this namespace when it was first listed.
	// +optional
	Remote bool `json:"remote,omitempty"`
	// MemberID in hexadecimal.
	// +optional
	MemberID string `json:"memberID,omitempty"`
	// Role is voter, learner, or unlisted after its removal.
	Role MemberRole `json:"role"`
	// Healthy is true if it has just served a linearizable read.
	Healthy bool `json:"healthy"`
	// MayStop is true if the member can safely be stopped next. Stop one member, and wait until it is unlisted.
	// +optional
	MayStop bool `json:"mayStop,omitempty"`
}

// LabelJoinedInto marks the Services and the StatefulSet of an etcd that etcd-migrate joins or has joined. Its value is the UID of the
// EtcdCluster. The admission policy keeps Helm from reverting them, and the operator reports a Service that routes elsewhere.
const LabelJoinedInto = "etcd-operator.cozystack.io/joined-into"
