package backup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// unreachableTimeout is how long an archiver may be unreachable before a second one starts.
	unreachableTimeout = 10 * time.Second
	// lagAllowance is the lag beyond the period that is tolerated. It covers an election and a member restart.
	lagAllowance = 20 * time.Second
	// baseInterval is the minimum time between two base snapshots, so that recurring gaps or failures do not load etcd.
	baseInterval = time.Minute
	// baseRepeat replaces baseInterval while a suitable snapshot exists, but the archiver does not find it.
	baseRepeat = 15 * time.Minute
	// maxArchivers limits the Pods that pile up if settings change often while the store is down.
	maxArchivers = 4
)

// Archive is the state of the continuous backup of a schedule in one reconcile. A timeline is the history of one cluster ID, and a base is
// a snapshot on which a restore replays the archived changes.
type Archive struct {
	Schedule
	Period         time.Duration // between two uploads of an archiver
	HasQuorum      bool          // the cluster has a quorum
	Stopped        bool          // the cluster is paused, and no member runs
	Sync           string        // identifies a request to flush all changes to the store; empty if there is none
	AccessObstacle Obstacle      // why a new archiver could not connect to the members
	// Downgrading means that the members still run a newer minor than the spec asks for, so no new snapshot would be readable.
	Downgrading bool
	InDispute   bool // no member has sound data for a base snapshot
	NoBucket    bool // the destination is no longer a bucket, so nothing can be pruned

	Archivers           []Archiver    // the oldest first
	Volumes             []Volume      // of the members; set only while Stopped
	StaleInspectionPods []string      // inspection Pods left from an earlier pause
	StuckInspectionPods []string      // inspection Pods that are stuck terminating, as on a dead node
	Pruner              *Pruner       // nil if there is none
	Recorded            ArchiveRecord // from the schedule's status
	// RefusedSteps are the steps that Kubernetes has rejected in this reconcile, with its error messages.
	RefusedSteps map[ArchiveStep]string
	// NamespaceTerminating means that no Pod can be created any more.
	NamespaceTerminating bool
}

// Archiver is a Pod that watches etcd, and uploads the changes.
type Archiver struct {
	Name, Timeline string
	Key            string // the public key that it encrypts for
	Age            time.Duration
	Outdated       bool // a new Pod would have other settings
	Running        bool
	Failed         bool // the Pod has terminated, for example by an eviction
	Deleting       bool
	Problem        string // why it does not run
	Orders         Orders
	StaleConfig    bool // it lacks the current member list or encryption key

	UnreachableFor       time.Duration // since its last report, if a later query failed
	Reported             bool          // ArchiverReport is set
	ReportPredatesUnseal bool          // the report may be from before EndAt was cleared, so Ended may be stale
	ArchiverReport
}

// ArchiverReport is what an archiver reports about itself.
type ArchiverReport struct {
	Stored        int64         // the last revision in the store
	Lag           time.Duration // at the time of the report, or as of now if the archiver is unreachable
	SafeUntil     time.Time     // the store has all writes that were acknowledged before this time
	CaughtUp      bool
	Spooling      bool  // it holds changes that the store does not have yet
	NeedsSnapshot int64 // the minimum revision of a missing base snapshot; 0 if none is missing
	Gaps          []Gap
	Synced        string // the last Orders.Sync that it has completed
	Ended         bool   // it has written the end record of a paused cluster; see archive_end.go
	Obstacle      Obstacle

	// StoreListed means that Gaps and the following fields come from the store.
	StoreListed  bool
	Since        time.Time // the earliest restorable time
	UnlistedBase string    // the newest base snapshot, if the store does not list it
	Keys         []KeyUse
	OtherWriter  string    // another cluster that writes to the prefix
	AheadUntil   time.Time // the time of the last segment, if that is in the future
}

// Orders are the operator's instructions to an archiver (Sync, EndAt), and its notes on the Pod for the cluster controller.
type Orders struct {
	Sync   string // a new value requests the immediate upload of all changes
	EndAt  int64  // the last revision of the paused cluster, once its volumes have proven it
	Synced string // the archiver has completed this Sync
	Sealed bool   // the archive may have an end record
}

func (p Archiver) isUnreachable() bool { return p.UnreachableFor >= unreachableTimeout }
func (p Archiver) responds() bool      { return p.Reported && !p.isUnreachable() }
func (p Archiver) isSealed() bool      { return p.responds() && p.Ended && !p.Obstacle.isBlocking() }

// isUnknown reports whether a running archiver has not reported yet, as after a restart of the operator.
func (p Archiver) isUnknown() bool { return p.Running && !p.Reported && !p.isUnreachable() }

// mightHoldChanges reports whether changes could be lost with the Pod.
func (p Archiver) mightHoldChanges() bool { return p.isUnknown() || (p.responds() && p.Spooling) }

// isKeepingUp reports whether an archiver keeps the archive up to date.
func (a Archive) isKeepingUp(p Archiver) bool {
	return p.isSealed() || (p.responds() && p.CaughtUp && p.Lag <= a.Period+lagAllowance)
}

// isEnabled reports whether the schedule needs an archiver.
func (a Archive) isEnabled() bool { return a.Continuous && a.mayWrite() && !a.Deleting }

// hasTimeline reports whether there is a cluster to archive.
func (a Archive) hasTimeline() bool { return !a.ClusterMissing && a.ClusterID != "" }

// activeArchivers returns the archivers of the current timeline that are not being deleted.
func (a Archive) activeArchivers() []Archiver {
	return slices.DeleteFunc(slices.Clone(a.Archivers), func(p Archiver) bool {
		return p.Deleting || p.Timeline != a.ClusterID || !a.hasTimeline() || !a.isEnabled()
	})
}

// bestArchiver returns the active archiver whose report is the most reliable. Its name is empty if there is none.
func (a Archive) bestArchiver() Archiver {
	all := a.activeArchivers()
	preferences := []func(Archiver) bool{
		func(p Archiver) bool { return a.isKeepingUp(p) && !p.Outdated },
		a.isKeepingUp,
		Archiver.isUnknown,
		func(p Archiver) bool { return p.responds() && p.CaughtUp },
		Archiver.responds,
		func(Archiver) bool { return true },
	}
	for _, is := range preferences {
		if i := slices.IndexFunc(all, is); i >= 0 {
			return all[i]
		}
	}
	return Archiver{}
}

// ArchiveStep is one write for an archive. Steps are comparable.
//
//sumtype:decl
type ArchiveStep interface{ archiveStep() }

type (
	// StartArchiver creates an archiver Pod.
	StartArchiver struct{ Orders Orders }
	// GiveOrders updates an archiver's orders, member list and encryption key.
	GiveOrders struct {
		Pod    string
		Orders Orders
	}
	// DeletePod deletes an archiver, pruner or inspection Pod.
	DeletePod struct{ Pod string }
	// ForceDeletePod deletes a Pod without waiting for its node. That releases its name and its volume, but the Pod may still run.
	ForceDeletePod struct{ Pod string }
	// TakeBase creates an unscheduled EtcdSnapshot as a base snapshot.
	TakeBase struct{}
	// ReadVolume creates the inspection Pod that finds the last revision on the volume of a paused member.
	ReadVolume struct{ Member string }
	// StartPruner creates the Pod that deletes the changes before KeepSince. With Erase, it deletes all changes that have no base snapshot.
	StartPruner struct {
		For       string // identifies this pruning, so that it runs only once
		KeepSince time.Time
		Erase     bool
	}
)

func (Nothing) archiveStep()        {}
func (StartArchiver) archiveStep()  {}
func (GiveOrders) archiveStep()     {}
func (DeletePod) archiveStep()      {}
func (ForceDeletePod) archiveStep() {}
func (TakeBase) archiveStep()       {}
func (ReadVolume) archiveStep()     {}
func (StartPruner) archiveStep()    {}

// ArchiveDecision is the next step and the reason for it. Without a step, a rule has no decision.
type ArchiveDecision struct {
	Step         ArchiveStep
	Reason       string // of the Event, empty for none
	Message      string
	RequeueAfter time.Duration
}

// IsStep reports whether d changes something.
func (d ArchiveDecision) IsStep() bool { return d.Step != ArchiveStep(Nothing{}) }

// NextArchive returns the first step that Kubernetes has not refused. Steps that the cluster may be waiting for come first.
func NextArchive(a Archive) ArchiveDecision {
	for _, rule := range []func(Archive) ArchiveDecision{
		giveOrders, deleteInspectionPods, startArchiver, stopArchiver, takeBase, inspectVolumes, pruneArchive,
	} {
		if d := rule(a); d.Step != nil && a.RefusedSteps[d.Step] == "" {
			return d
		}
	}
	return ArchiveDecision{Step: Nothing{}, RequeueAfter: a.requeueDelay()}
}

// requeueDelay returns the time until the next reconcile. A changed archiver report triggers one too.
func (a Archive) requeueDelay() time.Duration {
	switch all, best := a.activeArchivers(), a.bestArchiver(); {
	case slices.ContainsFunc(all, a.expectsReport):
		return progress.RetryDelay
	case a.isEnabled() && a.HasQuorum && (len(a.Archivers) != 1 || !a.isKeepingUp(best) || best.NeedsSnapshot != 0):
		return unreachableTimeout
	}
	return progress.IdleDelay
}

// expectsReport reports whether a decision waits for the next report of p.
func (a Archive) expectsReport(p Archiver) bool {
	missedQuery := !p.isUnreachable() && p.UnreachableFor > 0
	isFlushing := a.HasQuorum && p.Orders.Synced != a.Sync
	isUnsealing := p.Orders.Sealed && !a.Stopped
	return missedQuery || (p.responds() && (isFlushing || isUnsealing))
}

func (a Archive) ordersFor(p Archiver) Orders {
	orders := Orders{Sync: a.Sync, EndAt: a.endRevision()}
	if p.Synced == a.Sync || p.Orders.Synced == a.Sync {
		orders.Synced = a.Sync
	}
	mightStillBeSealed := p.Orders.Sealed && (!p.responds() || p.ReportPredatesUnseal)
	orders.Sealed = orders.EndAt != 0 || p.Orders.EndAt != 0 || p.Ended || mightStillBeSealed
	return orders
}

func giveOrders(a Archive) ArchiveDecision {
	for _, p := range a.activeArchivers() {
		if orders := a.ordersFor(p); !p.Failed && (orders != p.Orders || p.StaleConfig) {
			return ArchiveDecision{Step: GiveOrders{p.Name, orders}, Message: "updating the configuration of " + p.Name}
		}
	}
	return ArchiveDecision{}
}

func startArchiver(a Archive) ArchiveDecision {
	if !a.isEnabled() || !a.hasTimeline() || a.Obstacle.isBlocking() || a.AccessObstacle.isBlocking() {
		return ArchiveDecision{}
	}
	d := ArchiveDecision{Step: StartArchiver{a.ordersFor(Archiver{})}, Reason: reasons.ArchiverStarted}
	switch current := slices.DeleteFunc(a.activeArchivers(), func(p Archiver) bool { return p.Outdated }); {
	case len(a.activeArchivers()) == 0:
		d.Message = "starting an archiver for the timeline " + a.ClusterID
	case len(current) == 0:
		d.Message = "starting an archiver with new settings"
	case len(current) == 1 && current[0].isUnreachable():
		d.Message = fmt.Sprintf("starting a second archiver: %s has been unreachable for %s", current[0].Name, unreachableTimeout)
	default:
		return ArchiveDecision{}
	}
	return d
}

func stopArchiver(a Archive) ArchiveDecision {
	for _, p := range slices.Backward(a.Archivers) { // newest first: the oldest has buffered the most changes
		if why := a.whyStop(p); why != "" && !p.Deleting {
			return ArchiveDecision{Step: DeletePod{p.Name}, Reason: reasons.ArchiverStopped, Message: fmt.Sprintf("stopping %s: %s", p.Name, why)}
		}
	}
	return ArchiveDecision{}
}

// whyStop returns why an archiver is not needed, or an empty string.
func (a Archive) whyStop(p Archiver) string {
	switch {
	case !a.isEnabled() && a.mustRecordEnd():
		return ""
	case !a.isEnabled():
		return "continuous backup is off or suspended"
	case p.Failed && p.Age >= unreachableTimeout: // a node may reject each new Pod at once
		return cmp.Or(p.Problem, "the Pod has terminated")
	case a.hasTimeline() && p.Timeline == a.ClusterID:
		return a.whyReplaced(p)
	case p.mightHoldChanges(): // it has the only copy
		return ""
	}
	return "its timeline has ended"
}

// mustRecordEnd reports whether the status has yet to record how far the archive reaches. Only an archiver knows that, and a recovery needs
// it.
func (a Archive) mustRecordEnd() bool {
	return !a.Deleting && a.Recorded.End.Revision == 0 && a.NextRecord().End.Revision != 0
}

// mightFillGap reports whether p holds changes that another archiver has missed.
func (p Archiver) mightFillGap(of Archiver) bool {
	return p.mightHoldChanges() && slices.ContainsFunc(of.Gaps, func(g Gap) bool { return g.ResumedAt > p.Stored })
}

func (a Archive) whyReplaced(p Archiver) string {
	best := a.bestArchiver()
	isSuperseded := best.Name != p.Name && !best.Outdated && a.isKeepingUp(best) && !p.mightFillGap(best)
	switch {
	case isSuperseded:
		return best.Name + " has caught up"
	case !p.Outdated:
		return ""
	case len(a.activeArchivers()) > maxArchivers:
		return "too many archivers have an outdated configuration"
	case a.isKeepingUp(p), p.mightHoldChanges():
		return ""
	case p.isUnreachable() && !a.hasReplacement(): // perhaps only the operator cannot reach it
		return ""
	}
	return "its configuration is outdated, and it is not keeping up with the cluster"
}

func (a Archive) hasReplacement() bool {
	return slices.ContainsFunc(a.activeArchivers(), func(p Archiver) bool { return !p.Outdated && p.Running })
}

// takeBase takes a snapshot when the newest changes have no base snapshot to be replayed on. A snapshot from before the archiver's start
// does not help, because the changes between that snapshot and the start are not archived.
func takeBase(a Archive) ArchiveDecision {
	needed := a.neededBase()
	canTake := a.HasQuorum && !a.ClusterPaused && !a.Downgrading && !a.InDispute && !a.Obstacle.isBlocking()
	if needed == 0 || !canTake || len(a.activeInStore()) > 0 {
		return ArchiveDecision{}
	}
	interval := baseInterval
	if _, exists := a.firstBase(needed); exists {
		interval = baseRepeat
	}
	isRecentBase := func(o ScheduledSnapshot) bool {
		return o.Base && (o.Failed || o.ClusterID == a.ClusterID) && a.Now.Sub(o.EndedAt).Abs() < interval
	}
	if slices.ContainsFunc(a.Snapshots, isRecentBase) {
		return ArchiveDecision{}
	}
	return ArchiveDecision{Step: TakeBase{}, Reason: reasons.SnapshotCreated,
		Message: "taking a snapshot: the newest changes in the archive cannot be restored without one"}
}

// neededBase returns the minimum revision of the base snapshot that the archive lacks, or 0.
func (a Archive) neededBase() int64 {
	best := a.bestArchiver()
	if !best.responds() {
		return 0
	}
	if _, exists := a.firstBase(0); !exists && best.CaughtUp { // all were deleted, or have become unusable
		return max(best.NeedsSnapshot, 1)
	}
	for _, o := range slices.Backward(a.Completed()) {
		if o.isGoodBase() {
			break
		}
		if o.Base && o.ClusterID == a.ClusterID && !o.Mark.IsSound() { // a restore of the latest point would begin with it
			return max(best.NeedsSnapshot, o.Revision)
		}
	}
	return best.NeedsSnapshot
}

// firstBase returns the oldest restorable base snapshot of the current timeline that has at least this revision.
func (a Archive) firstBase(revision int64) (ScheduledSnapshot, bool) {
	for _, o := range a.Completed() {
		if o.isGoodBase() && o.ClusterID == a.ClusterID && o.Revision >= revision {
			return o, true
		}
	}
	return ScheduledSnapshot{}, false
}

func (s ScheduledSnapshot) isGoodBase() bool { return s.Base && s.isRestorable() }
