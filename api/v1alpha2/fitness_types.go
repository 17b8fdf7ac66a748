package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// NotServing describes a voter that runs, but fails the requests of its clients while a quorum serves without it.
type NotServing struct {
	// Since is when the operator found that. A restart of the member does not change it.
	Since metav1.Time `json:"since"`
	// Cause is NoLeader, Unheard, LogStands, LosesPackets or Hangs.
	Cause string `json:"cause"`
}

// MemberDelays are a member's averages of the last minutes, as far as they exceed what is recommended. A figure is updated only when it
// changes by half.
type MemberDelays struct {
	// LogMilliseconds is the time of a write to the log, from 10 on.
	// +optional
	LogMilliseconds int64 `json:"logMilliseconds,omitempty"`
	// DatabaseMilliseconds is the time of a write to the database, from 25 on.
	// +optional
	DatabaseMilliseconds int64 `json:"databaseMilliseconds,omitempty"`
	// NetworkMilliseconds is the time to the nearest voter and back, from half the heartbeat interval on.
	// +optional
	NetworkMilliseconds int64 `json:"networkMilliseconds,omitempty"`
	// Elections counts the changes of the leader in about a quarter of an hour, from 5 on.
	// +optional
	Elections int64 `json:"elections,omitempty"`
}

// Handover is an attempt to take the lead from a slow member.
type Handover struct {
	// From is the name of that member.
	From string `json:"from"`
	// Time of the attempt.
	Time metav1.Time `json:"time"`
}

// WithoutClients says why the client Service leaves out a voter.
type WithoutClients struct {
	// Reason is SlowDisk, SlowNetwork or Defragmentation.
	// +kubebuilder:validation:MinLength=1
	Reason string `json:"reason"`
	// Since is when the operator decided that.
	Since metav1.Time `json:"since"`
}

// ClientsFreed records the restarts that closed the connections of a member's clients.
type ClientsFreed struct {
	// Time of the last one.
	Time metav1.Time `json:"time"`
	// Times counts those that took a new Pod, and followed each other within an hour.
	Times int32 `json:"times"`
	// Start is the value of spec.start that asked for the last of these Pods.
	// +optional
	Start int64 `json:"start,omitempty"`
	// Withdrawn is true if the member served again before its Pod was replaced. That Pod stays.
	// +optional
	Withdrawn bool `json:"withdrawn,omitempty"`
}
