package backup

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Snapshot is the output of "snapshot list" and "snapshot describe" for one snapshot.
type Snapshot struct {
	metav1.TypeMeta `json:",inline"`
	Name            string `json:"name"`
	Namespace       string `json:"namespace"`
	Cluster         string `json:"cluster"`
	// Schedule that created the snapshot, and the time when it was due. Empty if the snapshot was created by hand.
	Schedule string       `json:"schedule,omitempty"`
	DueAt    *metav1.Time `json:"dueAt,omitempty"`
	// Phase is Pending, Started, Complete, Failed or Deleting. It is Missing, Cold or Denied if the store does not give the data back.
	Phase string `json:"phase"`
	// Reason and Message come from the condition Ready.
	Reason    string       `json:"reason,omitempty"`
	Message   string       `json:"message,omitempty"`
	CreatedAt metav1.Time  `json:"createdAt"`
	EndedAt   *metav1.Time `json:"endedAt,omitempty"`
	Attempts  int32        `json:"attempts,omitempty"`
	// LastProblem is why an earlier attempt of an unfinished snapshot failed.
	LastProblem string                     `json:"lastProblem,omitempty"`
	Progress    *v1alpha2.SnapshotProgress `json:"progress,omitempty"`
	// URI is where the snapshot is stored, or will be.
	URI      string                     `json:"uri"`
	Endpoint string                     `json:"endpoint,omitempty"`
	Artifact *v1alpha2.SnapshotArtifact `json:"artifact,omitempty"`
	// Doubt says why the data may be wrong. The operator never chooses such a snapshot.
	Doubt string `json:"doubt,omitempty"`
	// Verified is the result of verifications: True, False or Unknown. It is empty if there was none.
	Verified string `json:"verified,omitempty"`
	// Verification is the last verification. VerificationPending is true if one is requested or running, and VerificationActivity is its
	// current activity.
	Verification         *v1alpha2.SnapshotVerification `json:"verification,omitempty"`
	VerificationPending  bool                           `json:"drillPending,omitempty"`
	VerificationActivity string                         `json:"drilling,omitempty"`
	DeletionPolicy       string                         `json:"deletionPolicy"`
}

// SnapshotList is the output of "snapshot list".
type SnapshotList struct {
	metav1.TypeMeta `json:",inline"`
	Items           []Snapshot `json:"items"`
	Schedules       []Schedule `json:"schedules"`
}

// Schedule is the output of "snapshot list" for one schedule.
type Schedule struct {
	Name                string       `json:"name"`
	Namespace           string       `json:"namespace"`
	Cluster             string       `json:"cluster"`
	Schedule            string       `json:"schedule"`
	TimeZone            string       `json:"timeZone,omitempty"`
	Suspended           bool         `json:"suspended,omitempty"`
	NextAt              *metav1.Time `json:"nextAt,omitempty"`
	LastSuccessAt       *metav1.Time `json:"lastSuccessAt,omitempty"`
	LastVerifiedAt      *metav1.Time `json:"lastVerifiedAt,omitempty"`
	ConsecutiveFailures int32        `json:"consecutiveFailures,omitempty"`
	Keeps               string       `json:"keeps"`
	Archive             *Archive     `json:"archive,omitempty"`
	Ready               bool         `json:"ready"`
	Reason              string       `json:"reason,omitempty"`
	Message             string       `json:"message,omitempty"`
}

var unavailablePhases = map[string]string{
	reasons.SnapshotMissing: "Missing", reasons.SnapshotCold: "Cold", reasons.StoreAccessDenied: "Denied",
}

// SnapshotOf describes an EtcdSnapshot.
func SnapshotOf(s *v1alpha2.EtcdSnapshot) Snapshot {
	out := Snapshot{
		APIVersion: cli.Schema, Kind: "Snapshot",
		Name: s.Name, Namespace: s.Namespace, Cluster: s.Spec.ClusterRef.Name, Schedule: s.Labels[v1alpha2.LabelSchedule],
		Phase:     cmp.Or(string(s.Status.Phase), string(v1alpha2.SnapshotPending)),
		CreatedAt: s.CreationTimestamp, EndedAt: s.Status.CompletedAt, Attempts: s.Status.Attempts,
		URI: task.URI(task.LocationOf(s)), Artifact: s.Status.Artifact, Verification: s.Status.Verification,
		DeletionPolicy: string(cmp.Or(s.Spec.DeletionPolicy, v1alpha2.SnapshotRetain)),
	}
	if due, err := time.Parse(time.RFC3339, s.Annotations[v1alpha2.AnnotationScheduledAt]); err == nil {
		out.DueAt = new(metav1.NewTime(due))
	}
	out.Endpoint = task.EndpointOf(s.Spec.Destination)
	if out.Artifact != nil && out.Artifact.URI != "" {
		out.URI = out.Artifact.URI
	}
	if out.Phase == string(v1alpha2.SnapshotStarted) {
		out.Progress = s.Status.Progress
	}
	if s.Status.LastProblem != nil && out.Phase == string(v1alpha2.SnapshotStarted) {
		out.LastProblem = s.Status.LastProblem.Message
	}
	if !s.DeletionTimestamp.IsZero() {
		out.Phase = "Deleting"
	}
	ready := conditionOf(s, v1alpha2.ConditionReady)
	out.Reason = ready.Reason
	out.Message = ready.Message
	if c := inventory.Unavailable(s); c.Reason != "" && s.DeletionTimestamp.IsZero() {
		out.Phase = unavailablePhases[c.Reason]
		out.Reason = c.Reason
		out.Message = c.Message
	}
	out.Doubt = inventory.RecordedMark(s).Explain()
	out.Verified = string(conditionOf(s, v1alpha2.ConditionVerified).Status)
	out.VerificationActivity = conditionOf(s, v1alpha2.ConditionDrilling).Message
	request := s.Annotations[v1alpha2.AnnotationVerify]
	out.VerificationPending = request != "" && (s.Status.Verification == nil || s.Status.Verification.Request != request ||
		s.Status.Verification.Outcome == "")
	return out
}

// conditionOf returns a condition, or an empty one if it does not exist.
func conditionOf(s *v1alpha2.EtcdSnapshot, kind string) metav1.Condition {
	if c := meta.FindStatusCondition(s.Status.Conditions, kind); c != nil {
		return *c
	}
	return metav1.Condition{}
}

func scheduleOf(s *v1alpha2.EtcdSnapshotSchedule) Schedule {
	out := Schedule{
		Name: s.Name, Namespace: s.Namespace, Cluster: s.Spec.ClusterRef.Name, Schedule: s.Spec.Schedule, TimeZone: s.Spec.TimeZone,
		Suspended: s.Spec.Suspend, NextAt: s.Status.NextScheduleTime, LastSuccessAt: s.Status.LastSuccessfulTime,
		LastVerifiedAt: s.Status.LastVerifiedTime, ConsecutiveFailures: s.Status.ConsecutiveFailures, Keeps: retentionText(s),
		Archive: ArchiveOf(s),
	}
	if ready := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
		out.Ready = ready.Status == metav1.ConditionTrue
		out.Reason = ready.Reason
		out.Message = ready.Message
	}
	return out
}

// sortSnapshots sorts snapshots by namespace and cluster. Within a cluster, the newest comes first.
func sortSnapshots(all []Snapshot) {
	slices.SortFunc(all, func(a, b Snapshot) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Cluster, b.Cluster), b.CreatedAt.Compare(a.CreatedAt.Time),
			cmp.Compare(b.Name, a.Name))
	})
}
