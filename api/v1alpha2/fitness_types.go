package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// NotServing describes a voter that runs, but fails the requests of its clients while a quorum serves without it.
type NotServing struct {
	// Since is when the operator detected the failure. A restart of the member does not change it.
	Since metav1.Time `json:"since"`
	// Cause is NoLeader, Unheard (the leader does not hear it), LogStands (its Raft log is not advancing), LosesPackets or Hangs.
	Cause string `json:"cause"`
}

// MemberDelays are a member's mean latencies over the last minutes. A value is set only while it is higher than recommended, and
// is updated only when it changes by half.
type MemberDelays struct {
	// LogMilliseconds is the WAL fsync latency, if 10 or more.
	// +optional
	LogMilliseconds int64 `json:"logMilliseconds,omitempty"`
	// DatabaseMilliseconds is the backend commit latency, if 25 or more.
	// +optional
	DatabaseMilliseconds int64 `json:"databaseMilliseconds,omitempty"`
	// NetworkMilliseconds is the round-trip time to the nearest voter, if half the heartbeat interval or more.
	// +optional
	NetworkMilliseconds int64 `json:"networkMilliseconds,omitempty"`
	// Elections is the number of leader changes in about 15 minutes, if 5 or more. Each restart of another voter subtracts one.
	// +optional
	Elections int64 `json:"elections,omitempty"`
}

// Handover is an attempt to transfer leadership away from a slow member.
type Handover struct {
	// From is the name of that member.
	From string `json:"from"`
	// Time of the attempt.
	Time metav1.Time `json:"time"`
}

// WithoutClients says why a voter is excluded from the client Service.
type WithoutClients struct {
	// Reason is SlowDisk, SlowNetwork or Defragmentation.
	// +kubebuilder:validation:MinLength=1
	Reason string `json:"reason"`
	// Since is when the operator excluded the voter.
	Since metav1.Time `json:"since"`
}

// ClientsFreed records the restarts that closed the connections of a member's clients.
type ClientsFreed struct {
	// Time of the last restart.
	Time metav1.Time `json:"time"`
	// Times counts the restarts that needed a new Pod, each within an hour of the previous one.
	Times int32 `json:"times"`
	// Start is the value of spec.start that requested the last of these Pods.
	// +optional
	Start int64 `json:"start,omitempty"`
	// Withdrawn is true if the restart was canceled, because the member served again before its Pod was replaced. That Pod stays.
	// +optional
	Withdrawn bool `json:"withdrawn,omitempty"`
}
