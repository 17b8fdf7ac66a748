package task

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// Until makes a Fetch restore a point of the archive at its Location.
type Until struct {
	Target v1alpha2.ArchiveTarget `json:"target"`
	// AtLeast is the revision that a person has agreed to. If the end of the archive cannot be restored, a point from this one on will do.
	AtLeast int64 `json:"atLeast,omitempty"`
	// Own is the present timeline of a cluster that is restored in place.
	Own string `json:"own,omitempty"`
	// RevisionBump is how far above all revisions of the archive the cluster begins. 0 keeps the revisions.
	RevisionBump int64 `json:"revisionBump,omitempty"`
	// ClockFloor also applies the floor from the clock, at the time when the data is complete.
	ClockFloor bool `json:"clockFloor,omitempty"`
	// OrEmpty gives a database without keys if nothing lies under the prefix.
	OrEmpty bool `json:"orEmpty,omitempty"`
	// Standby follows the end of the archive until the file PromotedPath has content.
	Standby bool `json:"standby,omitempty"`
	// Plain means that the member of a standby has no TLS for clients, so the operator could not log in.
	Plain bool `json:"plain,omitempty"`
}

// FetchState is an agent's answer to GET /progress.
type FetchState struct {
	v1alpha2.SnapshotProgress
	Standby            *StandbyState            `json:"standby,omitempty"`
	SplitBrainDetector *SplitBrainDetectorState `json:"lookout,omitempty"`
}

const (
	// PointUnavailable: the archive cannot give the wanted point. The message names the nearest ones that it can give.
	PointUnavailable Reason = "PointUnavailable"
	// StepMerging is the step of a SnapshotProgress while Fetch applies the changes of an archive. Only the ratio of its numbers counts.
	StepMerging = "Merging"
)
