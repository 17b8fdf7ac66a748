package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RemedyRecord is a remediation of slowness or of low free space, with its result.
type RemedyRecord struct {
	// Step is MoveLeader, MoveClients, Defragment, Compact or EndHashing.
	Step string `json:"step"`
	// Member is the name of the affected member, if any.
	// +optional
	Member string `json:"member,omitempty"`
	// Time of the last attempt.
	Time metav1.Time `json:"time"`
	// Attempts counts the attempts since the last outcome.
	Attempts int32 `json:"attempts"`
	// Figure names the metric that the step should lower: SlowLeaders, SlowMembersInService, DatabaseBytes, BytesInUse or HashingMembers.
	Figure string `json:"figure"`
	// Before is the value of that metric before the step.
	Before int64 `json:"before"`
	// After is the value when the outcome was determined.
	// +optional
	After *int64 `json:"after,omitempty"`
	// Outcome is Pending, Helped, NoEffect or OOMKilled. After NoEffect or OOMKilled, the step is not retried until the members,
	// their limits or the amount of data change.
	Outcome string `json:"outcome"`
	// LimitsHash covers the members with their CPU, memory, quota and volume size, at the time of the step.
	// Internal: the operator's record, not an API.
	LimitsHash string `json:"limitsHash"`
	// BytesInUse is how much data the database held then.
	// Internal: the operator's record, not an API.
	BytesInUse int64 `json:"bytesInUse"`
}
