package task

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// Until configures a point-in-time restore from the archive at the task's Location. It is named after spec.bootstrap.restore.until.
type Until struct {
	Target v1alpha2.ArchiveTarget `json:"target"`
	// AtLeast is the revision that the user has confirmed. If the end of the archive cannot be restored, Fetch falls back to an earlier
	// point, but never below this revision.
	AtLeast int64 `json:"atLeast,omitempty"`
	// CurrentTimeline is the current timeline of a cluster that is restored in place.
	CurrentTimeline string `json:"own,omitempty"`
	// Avoid is that of Reader.
	Avoid []string `json:"avoid,omitempty"`
	// RevisionBump is added to the archive's highest revision to get the cluster's first revision. 0 keeps the revisions.
	RevisionBump int64 `json:"revisionBump,omitempty"`
	// MinRevisionFromClock also raises the first revision to a minimum derived from the time at which the download ends (revision.Floor). Two
	// restores of the same point then start at different revisions.
	MinRevisionFromClock bool `json:"clockFloor,omitempty"`
	// AllowEmptyArchive yields an empty database if the bucket prefix has no objects.
	AllowEmptyArchive bool `json:"orEmpty,omitempty"`
	// Standby follows the end of the archive until the file PromotedPath has content.
	Standby bool `json:"standby,omitempty"`
	// NoClientTLS means that the standby has no client TLS. The operator needs client TLS to authenticate to etcd, so the agent reports
	// AccessRefused if the primary has authentication enabled.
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
