package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RemedyRecord is a step that the operator has taken against slowness or a lack of space, with its result.
type RemedyRecord struct {
	// Step is MoveLeader, MoveClients, Defragment, Compact or EndHashing.
	Step string `json:"step"`
	// Member is the name of the member that it concerned, if any.
	// +optional
	Member string `json:"member,omitempty"`
	// Time of the last attempt.
	Time metav1.Time `json:"time"`
	// Attempts counts those since the last outcome.
	Attempts int32 `json:"attempts"`
	// Figure names what the step should lower: SlowLeaders, SlowMembersInService, DatabaseBytes, BytesInUse or HashingMembers.
	Figure string `json:"figure"`
	// Before is that figure before the step.
	Before int64 `json:"before"`
	// After is that figure at the outcome.
	// +optional
	After *int64 `json:"after,omitempty"`
	// Outcome is Pending, Helped, NoEffect or OOMKilled. After the last two, the step waits until limitsHash or bytesInUse have changed.
	Outcome string `json:"outcome"`
	// LimitsHash covers the members with their CPU, memory, quota and volume size, at the time of the step.
	LimitsHash string `json:"limitsHash"`
	// BytesInUse is how much data the database held then.
	BytesInUse int64 `json:"bytesInUse"`
}
