package backup

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Overlap says what happens if a run is due while the snapshot of an earlier run is still in progress.
type Overlap string

// Values of Overlap, named as in the API.
const (
	OverlapForbid  Overlap = "Forbid"
	OverlapAllow   Overlap = "Allow"
	OverlapReplace Overlap = "Replace"
)

// Schedule is the state of an EtcdSnapshotSchedule in one reconcile. A run is a time at which a snapshot is due.
type Schedule struct {
	Now          time.Time
	Created      time.Time
	LastRecorded time.Time // the last run on record, zero if there is none
	// Next returns the first run after a time, or zero if there is none. It is nil if the spec is invalid; then Problem says why.
	Next    func(after time.Time) time.Time
	Problem string

	Suspended      bool
	Deadline       time.Duration // how late a snapshot may begin; 0 means no limit
	Overlap        Overlap
	ClusterMissing bool // the cluster does not exist or is being deleted
	ClusterPaused  bool // the cluster is paused
	ClusterStandby bool // the cluster only follows an archive
	ClusterHasData bool // the cluster has a quorum, and has had a key
	Disabled       bool // an annotation stops the operator for the cluster: backups continue, but none expires
	ClusterID      string
	Obstacle       Obstacle // something that the user has to provide before a snapshot can be stored
	// PrefixConflict is a message if the schedule is a copy that still has its original's prefix. Nothing is written or deleted there.
	PrefixConflict string
	// LacksPVC means that the operator has to provide a PersistentVolumeClaim for the snapshots, and it does not exist yet.
	LacksPVC bool
	// StoreCreated is when the PVC for the snapshots was created, by the clock of the API server. It is zero for a bucket.
	StoreCreated  time.Time
	CreateRefusal string // why Kubernetes rejected a new EtcdSnapshot in this reconcile
	// ChangeRefusal is why Kubernetes rejected a change of the schedule or of a snapshot, or a deletion, in this reconcile.
	ChangeRefusal string

	SnapshotTimeout    time.Duration // time that a snapshot may take
	Retention          Retention
	VerificationPeriod time.Duration // time between verifications; 0 means none
	Snapshots          []ScheduledSnapshot

	InBucket   bool // the destination is an object store
	Continuous bool // the spec enables continuous backup
	HasArchive bool // the status describes an archive

	Deleting     bool // the schedule is being deleted
	HasFinalizer bool // the deletion of the schedule waits for its snapshots
	Cascades     bool // deleting the schedule deletes its snapshots and their data
}

// ScheduledSnapshot is an EtcdSnapshot of a schedule.
type ScheduledSnapshot struct {
	Name     string
	Due      time.Time // the run that it was created for
	Created  time.Time // by the clock of the API server; all other times are by the operator's
	Complete bool
	Failed   bool
	Message  string // message of its condition Ready
	EndedAt  time.Time
	// ClusterID and Revision describe the stored data. They order snapshots independently of clocks.
	ClusterID   string
	Revision    int64
	Mark        copies.Mark // a snapshot that is not sound is no base, and makes no other one expire
	Store       string      // the destination with its credentials: if one store refuses a deletion, another may not
	InStore     bool        // it is stored at the current destination
	Base        bool        // it is a base snapshot of the archive at the current destination
	Copied      bool        // a backup tool has created it again, so Created says nothing about its age
	Unscheduled bool        // it was taken for no run: the archive lacked a base snapshot, or it is First
	First       bool        // it was taken because the schedule had no snapshot of the cluster's data
	OfCluster   bool        // it has data of the current cluster, and not of a predecessor with the same name
	// DefaultRetention means that it was taken while DefaultKeepLast applied.
	DefaultRetention bool
	// Unreadable means that a restore cannot use it now: the cluster's etcd is older, or the schedule's Secret lacks its key.
	Unreadable bool
	LostKey    string // its public key, if its own encryption Secret lacks the private key
	OldAccess  bool   // it is at the current destination, but names earlier credentials or settings
	Proof      Proof  // the result for the archive in its last verification

	Unavailable Unavailable

	DeletesData   bool      // deleting it also deletes its data
	DeletingSince time.Time // since when it is being deleted, zero if it is not
	UsedByRestore bool      // a cluster is being restored from it
	Verification  Verification
	// Finding is what verifications have shown so far: VerificationPassed, VerificationFailed, or nothing. An inconclusive one does
	// not change it.
	Finding VerificationOutcome
}

// Verification is the last attempt to restore a snapshot into a temporary member.
type Verification struct {
	Pending   bool // one is requested or running
	StartedAt time.Time
	Outcome   VerificationOutcome // empty if there was none
	Message   string
}

// VerificationOutcome is the result of a verification.
type VerificationOutcome string

// Outcomes, named as in the API.
const (
	VerificationPassed       VerificationOutcome = reasons.Verified
	VerificationFailed       VerificationOutcome = reasons.Failed
	VerificationInconclusive VerificationOutcome = reasons.Inconclusive
)

func (s ScheduledSnapshot) isDeleting() bool { return !s.DeletingSince.IsZero() }
func (s ScheduledSnapshot) isActive() bool   { return !s.Complete && !s.Failed }

// isDeletionOverdue reports whether the deletion of a snapshot takes too long: its data cannot be deleted, or its node does not
// respond.
func (s Schedule) isDeletionOverdue(o ScheduledSnapshot) bool {
	return o.isDeleting() && s.Now.Sub(o.DeletingSince) >= deletionTimeout
}

// ScheduleStep is one write for a schedule. Steps are comparable.
//
//sumtype:decl
type ScheduleStep interface{ scheduleStep() }

type (
	// ProvidePVC creates the PVC for the snapshots.
	ProvidePVC struct{}
	// TakeSnapshot creates the EtcdSnapshot of a run.
	TakeSnapshot struct{ Due time.Time }
	// TakeFirstSnapshot creates an EtcdSnapshot without waiting for a run.
	TakeFirstSnapshot struct{}
	// SkipRun records that no snapshot is taken for this run and those before it.
	SkipRun struct{ Due time.Time }
	// ResetRuns makes the schedule continue from the current time, after the clock was set back.
	ResetRuns struct{}
	// MarkForDeletion makes the later deletion of an EtcdSnapshot delete its data too.
	MarkForDeletion struct{ Snapshot string }
	// DeleteSnapshot deletes an EtcdSnapshot.
	DeleteSnapshot struct{ Snapshot string }
	// RequestVerification requests the verification of a snapshot.
	RequestVerification struct{ Snapshot string }
	// UpdateAccess copies the schedule's current store credentials and settings to an EtcdSnapshot.
	UpdateAccess struct{ Snapshot string }
	// AddFinalizer makes the deletion of the schedule wait for its snapshots.
	AddFinalizer struct{}
	// RemoveFinalizer lets Kubernetes delete the schedule.
	RemoveFinalizer struct{}
)

func (Nothing) scheduleStep()             {}
func (ProvidePVC) scheduleStep()          {}
func (TakeSnapshot) scheduleStep()        {}
func (TakeFirstSnapshot) scheduleStep()   {}
func (SkipRun) scheduleStep()             {}
func (ResetRuns) scheduleStep()           {}
func (MarkForDeletion) scheduleStep()     {}
func (DeleteSnapshot) scheduleStep()      {}
func (RequestVerification) scheduleStep() {}
func (UpdateAccess) scheduleStep()        {}
func (AddFinalizer) scheduleStep()        {}
func (RemoveFinalizer) scheduleStep()     {}

// ScheduleDecision is the next step and the reason for it.
type ScheduleDecision struct {
	Step         ScheduleStep
	Rule         string
	Reason       string // of the Event
	Message      string
	Missed       int64 // runs that this step skips
	RequeueAfter time.Duration
}

const (
	// scheduleRequeue is the longest time between two reconciles: the clock can be set in between.
	scheduleRequeue = time.Minute
)

// NextSchedule returns the step of the first rule that has one. A run that is due comes before verification and retention, because it is
// already late.
func NextSchedule(s Schedule) ScheduleDecision {
	rules := []struct {
		name   string
		decide func(Schedule) (ScheduleDecision, bool)
	}{
		{"delete-snapshots", deleteScheduleSnapshots}, {"finalizer", syncScheduleFinalizer}, {"claim", ensurePVC}, {"run", runSchedule},
		{"first", takeFirstSnapshot}, {"new-store", verifyInNewStore}, {"verify", verifyNewest}, {"retention", deleteExpiredSnapshot},
		{"access", updateAccess}, {"missing", forgetMissingSnapshot}, {"idle", verifyIdleBucket},
	}
	for _, rule := range rules {
		if d, decided := rule.decide(s); decided {
			d.Rule = rule.name
			return d
		}
	}
	return ScheduleDecision{Step: Nothing{}, Rule: "steady", RequeueAfter: s.requeueAfter()}
}

// deleteScheduleSnapshots deletes the snapshots of a schedule that is being deleted, with their data, if deletionPolicy is
// Delete.
func deleteScheduleSnapshots(s Schedule) (ScheduleDecision, bool) {
	if !s.Deleting {
		return ScheduleDecision{}, false
	}
	rest := ScheduleDecision{Step: Nothing{}, RequeueAfter: scheduleRequeue}
	if !s.HasFinalizer {
		return rest, true
	}
	if s.Cascades {
		for _, snapshot := range s.Snapshots {
			if !snapshot.isDeleting() && !snapshot.UsedByRestore { // one that is being deleted already may keep its data, if the user decided so
				return deleteWithData(snapshot, "the EtcdSnapshotSchedule is being deleted, and its deletionPolicy is Delete"), true
			}
		}
		if len(s.Snapshots) > 0 || s.HasArchive {
			return rest, true
		}
	}
	return ScheduleDecision{Step: RemoveFinalizer{}, Message: "no snapshots are left to delete"}, true
}

// deleteWithData returns the next of two steps that delete a snapshot with its data: MarkForDeletion, and then DeleteSnapshot.
func deleteWithData(snapshot ScheduledSnapshot, why string) ScheduleDecision {
	if !snapshot.DeletesData {
		return ScheduleDecision{Step: MarkForDeletion{snapshot.Name}, Message: fmt.Sprintf("%s is about to be deleted: %s", snapshot.Name, why)}
	}
	return ScheduleDecision{Step: DeleteSnapshot{snapshot.Name}, Reason: reasons.SnapshotDeleted,
		Message: fmt.Sprintf("deleting %s and its data: %s", snapshot.Name, why)}
}

func syncScheduleFinalizer(s Schedule) (ScheduleDecision, bool) {
	switch {
	case s.Cascades && !s.HasFinalizer:
		return ScheduleDecision{Step: AddFinalizer{}, Message: "adding the finalizer, because deletionPolicy is Delete"}, true
	case !s.Cascades && s.HasFinalizer:
		return ScheduleDecision{Step: RemoveFinalizer{}, Message: "removing the finalizer, because deletionPolicy is Retain"}, true
	}
	return ScheduleDecision{}, false
}

// ensurePVC creates the PersistentVolumeClaim as soon as the cluster exists, so that manual snapshots can use it before the first run.
func ensurePVC(s Schedule) (ScheduleDecision, bool) {
	if !s.LacksPVC || s.ClusterMissing || s.Suspended || s.CreateRefusal != "" {
		return ScheduleDecision{}, false
	}
	return ScheduleDecision{Step: ProvidePVC{}, Reason: reasons.ClaimCreated,
		Message: "creating a PersistentVolumeClaim for the snapshots"}, true
}

// updateAccess copies the schedule's current credentials to its older snapshots. Otherwise, once the old Secrets are deleted, those
// snapshots could be neither restored nor deleted.
func updateAccess(s Schedule) (ScheduleDecision, bool) {
	for _, o := range s.Snapshots {
		if o.OldAccess && !s.Obstacle.isBlocking() {
			return ScheduleDecision{Step: UpdateAccess{o.Name}, Message: "updating the store credentials and settings of " + o.Name}, true
		}
	}
	return ScheduleDecision{}, false
}

// runSchedule takes a snapshot for the latest run that is due, and skips the runs before it.
func runSchedule(s Schedule) (ScheduleDecision, bool) {
	if !s.takesRuns() || s.CreateRefusal != "" {
		return ScheduleDecision{}, false
	}
	from, known := s.runsSince()
	if !known {
		return ScheduleDecision{Step: ResetRuns{}, Reason: reasons.ClockSetBack,
			Message: "the creation time of the schedule is in the future, so the clock was set back: scheduling snapshots from now on"}, true
	}
	due, missed, found := progress.LastRun(s.Next, from, s.Now)
	if !found {
		return ScheduleDecision{}, false
	}
	if why := s.runObstacle(due); why != "" {
		message := fmt.Sprintf("the snapshot that was due at %s is skipped: %s", due.Format(time.RFC3339), why)
		return ScheduleDecision{Step: SkipRun{due}, Reason: reasons.RunLeftOut, Message: withMissed(message, missed), Missed: missed + 1}, true
	}
	if s.Overlap == OverlapReplace {
		for _, a := range s.activeSnapshots() {
			if !a.isDeleting() {
				return deleteWithData(a, fmt.Sprintf("it is not complete (%s), the next run is due, and concurrencyPolicy is Replace", a.Message)), true
			}
		}
	}
	return ScheduleDecision{Step: TakeSnapshot{due}, Reason: reasons.SnapshotCreated, Missed: missed,
		Message: withMissed("taking the snapshot that is due at "+due.Format(time.RFC3339), missed)}, true
}

func (s Schedule) takesRuns() bool { return s.Next != nil && s.mayWrite() && !s.ClusterStandby }

func (s Schedule) mayWrite() bool { return !s.Suspended && s.PrefixConflict == "" }

// runObstacle returns why no snapshot is taken for a run, empty if one is.
func (s Schedule) runObstacle(due time.Time) string {
	late := s.Now.Sub(due).Truncate(time.Second)
	active := s.activeInStore()
	switch {
	case s.Deadline > 0 && late > s.Deadline:
		return fmt.Sprintf("it is %s late, more than startingDeadlineSeconds (%d)", late, int64(s.Deadline.Seconds()))
	case s.ClusterMissing:
		return "the EtcdCluster does not exist or is being deleted"
	case s.ClusterPaused:
		return "the EtcdCluster is paused"
	case len(active) > 0 && s.Overlap == OverlapForbid:
		return active[0].Name + " is not complete, and concurrencyPolicy is Forbid"
	}
	return ""
}

func withMissed(message string, missed int64) string {
	switch {
	case missed == 0:
		return message
	case missed >= progress.MaxCountedRuns:
		return fmt.Sprintf("%s; more than %d earlier runs were missed", message, progress.MaxCountedRuns)
	}
	return fmt.Sprintf("%s; earlier runs that were missed: %d", message, missed)
}

// runsSince returns the time after which runs are due: the last run, or the creation of the schedule if that is later. It returns false if
// there was no run and the creation time is in the future, because the clock was set back.
func (s Schedule) runsSince() (from time.Time, known bool) {
	from = s.LastRun()
	switch {
	case from.IsZero():
		return s.Created, !s.isFuture(s.Created)
	case s.Created.After(from) && !s.Created.After(s.Now):
		return s.Created, true
	}
	return from, true
}

// LastRun returns the last run on record, zero if there is none.
func (s Schedule) LastRun() (last time.Time) {
	if !s.isFuture(s.LastRecorded) {
		last = s.LastRecorded
	}
	for _, snapshot := range s.Snapshots {
		if snapshot.Due.After(last) && !s.isFuture(snapshot.Due) {
			last = snapshot.Due
		}
	}
	return last
}

// isFuture reports whether t was recorded by a clock that has been set back since. Small differences are normal corrections of a
// clock.
func (s Schedule) isFuture(t time.Time) bool { return t.After(s.Now.Add(progress.ClockSkew)) }

// activeSnapshots returns the snapshots that are in progress, except those whose deletion is overdue.
func (s Schedule) activeSnapshots() (active []ScheduledSnapshot) {
	for _, snapshot := range s.Snapshots {
		if snapshot.isActive() && !s.isDeletionOverdue(snapshot) {
			active = append(active, snapshot)
		}
	}
	return active
}

// activeInStore returns the active snapshots at the current destination. Only they hold up a new one: after a mistyped bucket is
// corrected, its snapshot still retries until its deadline.
func (s Schedule) activeInStore() []ScheduledSnapshot {
	return slices.DeleteFunc(s.activeSnapshots(), func(o ScheduledSnapshot) bool { return !o.InStore })
}

// NextRun returns when the next snapshot is due, zero if none is.
func (s Schedule) NextRun() time.Time {
	if !s.takesRuns() || s.Deleting {
		return time.Time{}
	}
	next := s.Next(s.Now)
	if next.IsZero() {
		return next
	}
	return next.UTC()
}

// requeueAfter returns the time until the next run or verification, or scheduleRequeue if that is shorter.
func (s Schedule) requeueAfter() time.Duration {
	left := scheduleRequeue
	for _, at := range []time.Time{s.NextRun(), s.nextVerification()} {
		if at.After(s.Now) {
			left = min(left, at.Sub(s.Now))
		}
	}
	return max(left, progress.CacheDelay)
}
