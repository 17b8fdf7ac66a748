package task

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// Until makes a Fetch restore a point of the archive at its Location.
type Until struct {
	Target v1alpha2.ArchiveTarget `json:"target"`
	// AtLeast is the revision that the user has confirmed. If the end of the archive cannot be restored, Fetch falls back to an earlier
	// point, but never below this revision.
	AtLeast int64 `json:"atLeast,omitempty"`
	// CurrentTimeline is the current timeline of a cluster that is restored in place.
	CurrentTimeline string `json:"own,omitempty"`
	// RevisionBump is added to the archive's highest revision to get the cluster's first revision. 0 keeps the revisions.
	RevisionBump int64 `json:"revisionBump,omitempty"`
	// ClockFloor also raises the first revision to revision.Floor, evaluated when the download is complete.
	ClockFloor bool `json:"clockFloor,omitempty"`
	// OrEmpty yields an empty database if the prefix has no objects.
	OrEmpty bool `json:"orEmpty,omitempty"`
	// Standby follows the end of the archive until the file PromotedPath has content.
	Standby bool `json:"standby,omitempty"`
	// NoClientTLS means that the standby has no client TLS, without which the operator does not authenticate.
	NoClientTLS bool `json:"plain,omitempty"`
}

// FetchState is an agent's response to GET /progress.
type FetchState struct {
	v1alpha2.SnapshotProgress
	Standby            *StandbyState            `json:"standby,omitempty"`
	SplitBrainDetector *SplitBrainDetectorState `json:"lookout,omitempty"`
}

const (
	// PointUnavailable: the target is not restorable. The message names the nearest points that are.
	PointUnavailable Reason = "PointUnavailable"
	// StepMerging is the SnapshotProgress step while Fetch replays archived changes. Only the ratio of its byte counts is meaningful.
	StepMerging = "Merging"
)
