package v1alpha2

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// MemberRole is the role of a member in etcd's member list.
type MemberRole string

const (
	// MemberRoleVoter is a member that votes.
	MemberRoleVoter MemberRole = "voter"
	// MemberRoleLearner is a member that replicates the Raft log but does not vote.
	MemberRoleLearner MemberRole = "learner"
	// MemberRoleUnlisted is a member that is not in etcd's member list, or for which this is unknown.
	MemberRoleUnlisted MemberRole = "unlisted"
)

// MemberSummary describes one member.
type MemberSummary struct {
	// Name of the member.
	Name string `json:"name"`
	// MemberID is etcd's member ID in hexadecimal.
	// +optional
	MemberID string `json:"memberID,omitempty"`
	// Role is voter, learner or unlisted.
	// +optional
	Role MemberRole `json:"role,omitempty"`
	// Version of etcd that the member runs.
	// +optional
	Version string `json:"version,omitempty"`
	// Healthy is true if the member has just served a linearizable read (a learner: any read).
	Healthy bool `json:"healthy"`
	// UnhealthySince is when a voter stopped being healthy.
	// +optional
	UnhealthySince *metav1.Time `json:"unhealthySince,omitempty"`
	// CurrentAt is a time at which the member had every acknowledged write. For an unhealthy member, it is the last such time known.
	// Internal: the operator's record, not an API.
	// +optional
	CurrentAt *metav1.Time `json:"currentAt,omitempty"`
	// MissedSince is when both the operator and the leader lost contact with the member.
	// Internal: the operator's record, not an API.
	// +optional
	MissedSince *metav1.Time `json:"missedSince,omitempty"`
	// NotServing is set while a voter runs without serving.
	// +optional
	NotServing *NotServing `json:"notServing,omitempty"`
	// Slow is SlowDisk, SlowNetwork, CPULimit or Overloaded while a voter is slow.
	// +optional
	Slow string `json:"slow,omitempty"`
	// Delays are set while a voter's disk or network latency is higher than recommended.
	// +optional
	Delays *MemberDelays `json:"delays,omitempty"`
	// DBSize is the size of the member's database on disk.
	// +optional
	DBSize *resource.Quantity `json:"dbSize,omitempty"`
	// DBSizeInUse is the part of the database that holds data.
	// +optional
	DBSizeInUse *resource.Quantity `json:"dbSizeInUse,omitempty"`
	// VolumeSize is the capacity of the member's volume.
	// +optional
	VolumeSize *resource.Quantity `json:"volumeSize,omitempty"`
	// RaftIndexLag is how many Raft entries the member is behind the leader.
	// +optional
	RaftIndexLag *int64 `json:"raftIndexLag,omitempty"`
	// Alarms that the member has raised: NOSPACE or CORRUPT.
	// +optional
	Alarms []string `json:"alarms,omitempty"`
	// Reason is the member's problem in one word, if it is known.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message describes the problem of the member. It is empty if there is none.
	// +optional
	Message string `json:"message,omitempty"`
}
