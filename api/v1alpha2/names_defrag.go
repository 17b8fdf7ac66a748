package v1alpha2

// The label and the annotation that defragmentations use.
const (
	// LabelDefragPolicy is the name of the EtcdDefragPolicy that created an EtcdDefrag.
	LabelDefragPolicy = "etcd-operator.cozystack.io/defrag-policy"
	// AnnotationDefrag on an EtcdMember is the name and the UID of the EtcdDefrag that wants its database defragmented next,
	// as "name/uid".
	AnnotationDefrag = "etcd-operator.cozystack.io/defrag"
)

// Reasons of the conditions of EtcdDefrag, and of the outcomes for its members.
const (
	ReasonDefragmented   = "Defragmented"
	ReasonDefragmenting  = "Defragmenting"
	ReasonDefragFailed   = "DefragFailed"
	ReasonBelowThreshold = "BelowThreshold" // the rule does not select the member
	ReasonNotNamed       = "NotNamed"       // spec.members does not name the member
	ReasonMemberGone     = "MemberGone"     // the member left the cluster in the meantime
	ReasonInterrupted    = "Interrupted"    // the container of the member restarted
	ReasonRefusedByEtcd  = "RefusedByEtcd"
	ReasonAwaitingDefrag = "AwaitingDefrag" // an earlier EtcdDefrag of the same cluster is unfinished
	ReasonNoRoomForCopy  = "NoRoomForCopy"
	ReasonFaultyVersion  = "FaultyVersion" // the version of etcd could damage its data
)

// Reasons of the conditions of EtcdDefragPolicy.
const (
	ReasonNothingToReclaim = "NothingToReclaim" // the rule selects no member
	ReasonOutsideWindow    = "OutsideWindow"    // the next scheduled time has not come yet
	ReasonSuspended        = "Suspended"
	ReasonInvalidSchedule  = "InvalidSchedule"
)
