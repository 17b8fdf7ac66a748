package model

import "time"

// VolumeGrowth describes automatic volume expansion. All sizes are in bytes.
type VolumeGrowth struct {
	Limit   int64 // spec.storage.maxSize; 0 turns growth off
	Volumes []GrowingVolume

	OldClass    string // a member whose EtcdMember lacks the VolumeAttributesClass of the spec
	NotModified string // why a volume does not get its VolumeAttributesClass
}

// GrowingVolume is the bound volume of a member that stays.
type GrowingVolume struct {
	Member        string
	Usable        int64  // the size from which etcd's defaults, such as the quota, are derived
	Requested     int64  // more than Usable while the volume grows
	Capacity      int64  // may be more than was requested
	MaxWALSize    int64  // worst-case WAL size, with the largest allowed writes
	NotExpandable bool   // its StorageClass does not expand volumes
	Refusal       string // why the API server or the storage does not grant Requested
	NeedsRestart  bool   // the member must restart to use the added space
}

// Disk describes how the size of a member's volume compares with the desired size. The zero value means that it is large enough, or that
// the member has no volume.
type Disk struct {
	TooSmall         bool          // it is smaller than desired
	NotRequested     bool          // its EtcdMember does not ask for the desired size yet
	NotExpandable    bool          // it cannot be expanded: only a new member can have a larger one
	Obstacle         string        // why it can neither be expanded nor replaced, for messages; empty if it can
	Refused          bool          // the API server or the storage has refused the expansion
	ExpandsAtRestart bool          // it is expanded only when its Pod restarts
	RequestedFor     time.Duration // time since the expansion was requested
	Progress         string        // how far the expansion is, for messages
}

// Ownership is a volume whose owner reference does not match the retention policy.
type Ownership struct {
	Volume string
	Retain bool // it has to stay when the cluster is deleted
}

// NeedsExpansion reports whether the volume of m has to be expanded, and this was not requested yet.
func NeedsExpansion(m Member) bool {
	return m.Disk.NotRequested && m.Disk.Obstacle == "" && !m.Disk.NotExpandable && m.ReplacementChanges == "" && !m.Leaving()
}
