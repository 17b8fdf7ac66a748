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
	// unreachableTimeout is how long an archiver may give no answer before a second one starts.
	unreachableTimeout = 10 * time.Second
	// lagAllowance is the lag beyond the period that is no problem. It covers an election and the restart of a member.
	lagAllowance = 20 * time.Second
	// baseInterval is the least time between two snapshots for the archive, so that recurring gaps or failures do not load etcd.
	baseInterval = time.Minute
	// baseRepeat applies instead while a fitting snapshot exists, but the archiver does not find it.
	baseRepeat = 15 * time.Minute
	// maxArchivers limits the Pods that pile up if settings change often while the store is down.
	maxArchivers = 4
)

// Archive is the state of the continuous backup of a schedule in one reconcile. A timeline is the history of one cluster ID, and a base is
// a snapshot with which a restore from the archive can begin.
type Archive struct {
	Schedule
	Period  time.Duration
	Serves  bool     // the cluster has a quorum
	Stopped bool     // the cluster is paused, and no member runs
	Sync    string   // the occasion for which archivers have to store the present data, empty if there is none
	Access  Obstacle // why a new archiver could not connect to the members
	// Downgrading means that the members still run a newer minor than the spec asks for, so no new snapshot would be readable.
	Downgrading bool
	NoBucket    bool // the destination is none any more, so nothing can be pruned

	Archivers           []Archiver // the oldest first
	Volumes             []Volume   // of the members; set only while Stopped
	StaleInspectionPods []string   // Pods that read volumes for an earlier pause
	Pruner              *Pruner    // nil if there is none
	Recorded            ArchiveRecord
	// RefusedSteps are the steps that Kubernetes has rejected in this reconcile, with its words.
	RefusedSteps map[ArchiveStep]string
	// NamespaceTerminating means that no Pod can be created any more.
	NamespaceTerminating bool
}

// Archiver is a Pod that stores changes.
type Archiver struct {
	Name, Timeline string
	Key            string // the public key that it encrypts for
	Age            time.Duration
	Outdated       bool // a new Pod would have other settings
	Running        bool
	Failed         bool // the Pod has ended, for example by an eviction
	Deleting       bool
	Problem        string // why it does not run
	Orders         Orders
	StaleConfig    bool // it lacks the present members or the present key

	UnreachableFor     time.Duration // since its last answer, if a later question got none
	Reported           bool          // the following fields have its last answer
	ReportPredatesSeal bool          // it gave that answer before it could know of the last order for an end record
	ArchiverReport
}

// ArchiverReport is what an archiver reports about itself.
type ArchiverReport struct {
	Stored        int64
	Lag           time.Duration // at the answer, or as of now if the archiver is silent
	SafeUntil     time.Time     // the store has all writes that were acknowledged before
	CaughtUp      bool
	Spooling      bool // it holds changes that the store does not have yet
	NeedsSnapshot int64
	Gaps          []Gap
	Synced        string
	Ended         bool
	Obstacle      Obstacle

	// StoreListed means that Gaps and the following fields come from the store.
	StoreListed bool
	Since       time.Time
	Unlisted    string // the newest base, if the store does not list it
	Keys        []KeyUse
	OtherWriter string    // another cluster that writes to the prefix
	AheadUntil  time.Time // the time of the last segment, if that is in the future
}

// Orders are what the operator asks of an archiver, and what it notes on the Pod for the cluster's controller.
type Orders struct {
	Sync   string
	EndAt  int64  // the last revision of the paused cluster, once its volumes have proven it
	Synced string // the archiver has met this Sync
	Sealed bool   // the archive may have an end record
}

func (p Archiver) isUnreachable() bool { return p.UnreachableFor >= unreachableTimeout }
func (p Archiver) responds() bool      { return p.Reported && !p.isUnreachable() }
func (p Archiver) isSealed() bool      { return p.responds() && p.Ended && p.Obstacle.Reason == "" }

// isUnknown reports whether the first answer of a running archiver is still to come, as after a restart of the operator.
func (p Archiver) isUnknown() bool { return p.Running && !p.Reported && !p.isUnreachable() }

// mayHoldChanges reports whether changes could be lost with the Pod.
func (p Archiver) mayHoldChanges() bool { return p.isUnknown() || (p.responds() && p.Spooling) }

// follows reports whether an archiver keeps the archive up to date.
func (a Archive) follows(p Archiver) bool {
	return p.isSealed() || (p.responds() && p.CaughtUp && p.Lag <= a.Period+lagAllowance)
}

// isEnabled reports whether the schedule asks for an archiver.
func (a Archive) isEnabled() bool { return a.Continuous && a.mayWrite() && !a.Deleting }

// hasTimeline reports whether there is a cluster to archive.
func (a Archive) hasTimeline() bool { return !a.ClusterMissing && a.ClusterID != "" }

// activeArchivers returns the archivers of the present timeline that are not being deleted.
func (a Archive) activeArchivers() []Archiver {
	return slices.DeleteFunc(slices.Clone(a.Archivers), func(p Archiver) bool {
		return p.Deleting || p.Timeline != a.ClusterID || !a.hasTimeline() || !a.isEnabled()
	})
}

// best returns the archiver that says the most about the archive. Its name is empty if there is none.
func (a Archive) best() Archiver {
	all := a.activeArchivers()
	for _, is := range []func(Archiver) bool{
		func(p Archiver) bool { return a.follows(p) && !p.Outdated }, a.follows, Archiver.isUnknown,
		func(p Archiver) bool { return p.responds() && p.CaughtUp }, Archiver.responds, func(Archiver) bool { return true },
	} {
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
	// StartArchiver creates the Pod of an archiver.
	StartArchiver struct{ Orders Orders }
	// GiveOrders changes the orders of an archiver, and names the present members and key to it.
	GiveOrders struct {
		Pod    string
		Orders Orders
	}
	// DeletePod deletes a Pod of the archive.
	DeletePod struct{ Pod string }
	// TakeBase creates an EtcdSnapshot outside the times of the schedule.
	TakeBase struct{}
	// ReadVolume creates the Pod that finds the last revision on the volume of a paused member.
	ReadVolume struct{ Member string }
	// StartPruner creates the Pod that deletes the changes before a time. With Erase, it deletes all that no snapshot is left for.
	StartPruner struct {
		For       string
		KeepSince time.Time
		Erase     bool
	}
)

func (Nothing) archiveStep()       {}
func (StartArchiver) archiveStep() {}
func (GiveOrders) archiveStep()    {}
func (DeletePod) archiveStep()     {}
func (TakeBase) archiveStep()      {}
func (ReadVolume) archiveStep()    {}
func (StartPruner) archiveStep()   {}

// ArchiveDecision is the next step and the reason for it. Without a step, a rule has no decision.
type ArchiveDecision struct {
	Step         ArchiveStep
	Reason       string // of the Event, empty for none
	Message      string
	RequeueAfter time.Duration
}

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

// requeueDelay returns the time until the next reconcile. A changed answer of an archiver causes one too.
func (a Archive) requeueDelay() time.Duration {
	switch all, best := a.activeArchivers(), a.best(); {
	case slices.ContainsFunc(all, a.expectsReport):
		return progress.RetryDelay
	case a.isEnabled() && a.Serves && (len(a.Archivers) != 1 || !a.follows(best) || best.NeedsSnapshot != 0):
		return unreachableTimeout
	}
	return progress.IdleDelay
}

func (a Archive) expectsReport(p Archiver) bool {
	return (!p.isUnreachable() && p.UnreachableFor > 0) || (p.responds() && ((a.Serves && p.Orders.Synced != a.Sync) || (p.Orders.Sealed && !a.Stopped)))
}

func (a Archive) ordersFor(p Archiver) Orders {
	orders := Orders{Sync: a.Sync, EndAt: a.endRevision()}
	if p.Synced == a.Sync || p.Orders.Synced == a.Sync {
		orders.Synced = a.Sync
	}
	orders.Sealed = orders.EndAt != 0 || p.Orders.EndAt != 0 || p.Ended || (p.Orders.Sealed && (!p.responds() || p.ReportPredatesSeal))
	return orders
}

func giveOrders(a Archive) ArchiveDecision {
	for _, p := range a.activeArchivers() {
		if orders := a.ordersFor(p); !p.Failed && (orders != p.Orders || p.StaleConfig) {
			return ArchiveDecision{Step: GiveOrders{p.Name, orders}, Message: "giving new orders to " + p.Name}
		}
	}
	return ArchiveDecision{}
}

func startArchiver(a Archive) ArchiveDecision {
	if !a.isEnabled() || !a.hasTimeline() || a.Obstacle.Reason != "" || a.Access.Reason != "" {
		return ArchiveDecision{}
	}
	d := ArchiveDecision{Step: StartArchiver{a.ordersFor(Archiver{})}, Reason: reasons.ArchiverStarted}
	switch current := slices.DeleteFunc(a.activeArchivers(), func(p Archiver) bool { return p.Outdated }); {
	case len(a.activeArchivers()) == 0:
		d.Message = "starting an archiver for the timeline " + a.ClusterID
	case len(current) == 0:
		d.Message = "starting an archiver with new settings"
	case len(current) == 1 && current[0].isUnreachable():
		d.Message = fmt.Sprintf("starting a second archiver: %s has not answered for %s", current[0].Name, unreachableTimeout)
	default:
		return ArchiveDecision{}
	}
	return d
}

func stopArchiver(a Archive) ArchiveDecision {
	for _, p := range slices.Backward(a.Archivers) { // the oldest holds the most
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
		return "the schedule does not ask for continuous backup now"
	case p.Failed && p.Age >= unreachableTimeout: // a node may reject each new Pod at once
		return cmp.Or(p.Problem, "it has ended")
	case a.hasTimeline() && p.Timeline == a.ClusterID:
		return a.whyReplaced(p)
	case p.mayHoldChanges(): // it has the only copy
		return ""
	}
	return "its timeline has ended"
}

// mustRecordEnd reports whether the status has yet to record how far the archive reaches. Only an archiver knows that, and a recovery needs it.
func (a Archive) mustRecordEnd() bool {
	return !a.Deleting && a.Recorded.End.Revision == 0 && a.NextRecord().End.Revision != 0
}

// mayFillGap reports whether p holds changes that another archiver has missed.
func (p Archiver) mayFillGap(of Archiver) bool {
	return p.mayHoldChanges() && slices.ContainsFunc(of.Gaps, func(g Gap) bool { return g.ResumedAt > p.Stored })
}

func (a Archive) whyReplaced(p Archiver) string {
	best := a.best()
	isRelieved := best.Name != p.Name && !best.Outdated && a.follows(best) && !p.mayFillGap(best)
	switch {
	case isRelieved:
		return best.Name + " has caught up"
	case !p.Outdated:
		return ""
	case len(a.activeArchivers()) > maxArchivers:
		return "too many archivers have earlier settings"
	case a.follows(p), p.mayHoldChanges():
		return ""
	case p.isUnreachable() && !a.hasReplacement(): // perhaps only the operator cannot reach it
		return ""
	}
	return "it has earlier settings, and does not follow the cluster"
}

func (a Archive) hasReplacement() bool {
	return slices.ContainsFunc(a.activeArchivers(), func(p Archiver) bool { return !p.Outdated && p.Running })
}

// takeBase takes a snapshot when the newest changes have none to build on. One from before the archiver's start would not do.
func takeBase(a Archive) ArchiveDecision {
	needed := a.neededBase()
	canTake := a.Serves && !a.ClusterPaused && !a.Downgrading && a.Obstacle.Reason == ""
	if needed == 0 || !canTake || len(a.activeSnapshots()) > 0 {
		return ArchiveDecision{}
	}
	interval := baseInterval
	if _, exists := a.firstBase(needed); exists {
		interval = baseRepeat
	}
	if slices.ContainsFunc(a.Snapshots, func(o ScheduledSnapshot) bool {
		return o.Base && (o.Failed || o.ClusterID == a.ClusterID) && a.Now.Sub(o.EndedAt).Abs() < interval
	}) {
		return ArchiveDecision{}
	}
	return ArchiveDecision{Step: TakeBase{}, Reason: reasons.SnapshotCreated,
		Message: "taking a snapshot: the newest changes in the archive cannot be restored without one"}
}

// neededBase returns the least revision of a snapshot that the archive lacks, or 0.
func (a Archive) neededBase() int64 {
	best := a.best()
	if !best.responds() {
		return 0
	}
	if _, exists := a.firstBase(0); !exists && best.CaughtUp { // all were deleted, or have become unusable
		return max(best.NeedsSnapshot, 1)
	}
	return best.NeedsSnapshot
}

// firstBase returns the oldest good base of the present timeline that has at least this revision.
func (a Archive) firstBase(revision int64) (ScheduledSnapshot, bool) {
	for _, o := range a.Completed() {
		if o.isGoodBase() && o.ClusterID == a.ClusterID && o.Revision >= revision {
			return o, true
		}
	}
	return ScheduledSnapshot{}, false
}

func (s ScheduledSnapshot) isGoodBase() bool { return s.Base && s.isRestorable() }
