package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Retention says which complete snapshots are kept. A snapshot is kept if at least one of the rules keeps it.
type Retention struct {
	KeepLast int           // 0 means no such rule
	KeepFor  time.Duration // 0 means no such rule
}

const (
	// keptFailures is how many failed snapshots are kept, so that users can read why they failed.
	keptFailures = 3
	// deletionTimeout is how long a deletion may take before it is reported, and before runs and verifications continue without it.
	deletionTimeout = 5 * time.Minute
	// verificationRetry is the time before an inconclusive verification is repeated.
	verificationRetry = 10 * time.Minute
)

// deleteExpiredSnapshot deletes the oldest failed snapshot beyond keptFailures, or else the oldest complete one that no rule keeps. Each
// store gets one deletion of a complete snapshot at a time, so that a store that refuses deletions gets requests for one object and not
// for all. Nothing waits for the deletion of a failed snapshot, which may not have stored anything.
func deleteExpiredSnapshot(s Schedule) (ScheduleDecision, bool) {
	if s.Disabled || s.PrefixConflict != "" {
		return ScheduleDecision{}, false
	}
	if old, found := s.oldestFailure(); found {
		return deleteWithData(old, fmt.Sprintf("it failed, and only the last %d failures are kept", keptFailures)), true
	}
	busy := map[string]bool{}
	for _, o := range s.Snapshots {
		busy[o.Store] = busy[o.Store] || (o.isDeleting() && o.DeletesData && o.Complete)
	}
	for _, old := range s.Expired() {
		if !busy[old.Store] {
			return deleteWithData(old, "it has expired, because "+s.Retention.String()), true
		}
	}
	return ScheduleDecision{}, false
}

// String describes the rules with the names of the spec's fields.
func (r Retention) String() string {
	var rules []string
	if r.KeepLast > 0 {
		rules = append(rules, fmt.Sprintf("keepLast %d", r.KeepLast))
	}
	if r.KeepFor > 0 {
		rules = append(rules, "keepFor "+r.KeepFor.String())
	}
	return "retention is " + strings.Join(rules, ", ")
}

const (
	gib = 1 << 30
	// minExpected is the size that a new database is expected to reach, in bytes.
	minExpected = 128 << 20
)

// PVCSize returns two sizes in bytes for the PVC that has stored bytes of snapshots, and gets those of a database of the given size.
// minimum holds the next snapshot beside those that retention keeps, and beside the stored ones. target is about twice that, in whole GiB.
// The controller creates a new PVC with the target size, and enlarges an existing PVC to it once that PVC is below the minimum.
func (s Schedule) PVCSize(database, stored int64) (target, minimum int64) {
	young := int64(0)
	if s.Retention.KeepFor > 0 && s.Next != nil {
		for due := s.Next(s.Now); !due.IsZero() && due.Sub(s.Now) <= s.Retention.KeepFor && young < progress.MaxCountedRuns; due = s.Next(due) {
			young++
		}
	}
	kept := max(young, int64(s.Retention.KeepLast)) // young snapshots count for keepLast too
	if kept == 0 {
		kept = DefaultKeepLast
	}
	kept += s.countFormerClusters() // retention always keeps one snapshot of each former cluster
	used := stored + database
	wanted := 2 * max(max(database, minExpected)*(kept+1), used)
	withReserve := used + used/4 // the file system needs space too, and an expansion takes time
	return max(gib, (wanted+gib-1)/gib*gib), max(database*(kept+1), withReserve)
}

// Expired returns the complete snapshots that no rule keeps, the oldest first.
func (s Schedule) Expired() (expired []ScheduledSnapshot) {
	if s.Retention == (Retention{}) {
		return nil
	}
	s.Snapshots = s.withoutLoneFirsts()
	complete := s.Completed()
	always := alwaysKept(complete)
	kept := 0
	always[newestRestorable(complete)] = true
	always[s.windowBase(complete, ScheduledSnapshot.isGoodBase)] = true
	always[s.windowBase(complete, ScheduledSnapshot.isIntactBase)] = true // its key may be missing only for a moment
	for _, name := range s.keptIfPresent(complete) {
		always[name] = true
	}
	surplus := surplusBases(complete)
	unsound := map[copies.Mark]int{}
	for _, snapshot := range slices.Backward(complete) {
		if !snapshot.Mark.IsSound() { // keepLast applies to each group of a dispute separately
			unsound[snapshot.Mark]++
			surplus[snapshot.Name] = unsound[snapshot.Mark] > s.Retention.KeepLast
		}
		switch {
		case always[snapshot.Name], kept < s.Retention.KeepLast && !surplus[snapshot.Name], s.isWithinKeepFor(snapshot):
			if snapshot.countsForKeepLast() {
				kept++
			}
		case !snapshot.UsedByRestore && !snapshot.Verification.Pending:
			expired = append(expired, snapshot)
		}
	}
	slices.Reverse(expired)
	return expired
}

// countsForKeepLast excludes unrestorable snapshots and unscheduled ones. Each restore causes an unscheduled one. If those
// counted, a user who tries several restore points could push the snapshot that they need out of retention.
// A cold snapshot counts, or none would ever expire in a bucket that moves them before keepLast is reached.
func (s ScheduledSnapshot) countsForKeepLast() bool {
	return s.ignoring(reasons.SnapshotCold).isRestorable() && !s.Unscheduled
}

func (s ScheduledSnapshot) isRestorable() bool {
	return s.isIntact() && !s.Unreadable && s.isAvailable()
}

func (s ScheduledSnapshot) isIntact() bool {
	return s.Finding != VerificationFailed && s.Mark.IsSound() && !s.isMissing()
}
func (s ScheduledSnapshot) isIntactBase() bool { return s.Base && s.isIntact() }

// surplusBases returns the unscheduled base snapshots that keepLast does not keep, because recurring gaps can cause one each minute.
// Each timeline keeps its first snapshot, and its newest maxGaps unscheduled ones.
func surplusBases(complete []ScheduledSnapshot) map[string]bool {
	surplus := map[string]bool{}
	extras := map[string]int{} // by cluster ID
	for i, snapshot := range slices.Backward(complete) {
		isFirst := i == 0 || complete[i-1].ClusterID != snapshot.ClusterID
		if snapshot.Unscheduled && snapshot.isRestorable() && !isFirst {
			extras[snapshot.ClusterID]++
			surplus[snapshot.Name] = extras[snapshot.ClusterID] > maxGaps
		}
	}
	return surplus
}

func newestRestorable(complete []ScheduledSnapshot) string {
	for _, snapshot := range slices.Backward(complete) {
		if snapshot.isRestorable() {
			return snapshot.Name
		}
	}
	return ""
}

// windowBase returns the name of the newest matching base snapshot that is older than keepFor. Restores to the start of that window need
// it.
func (s Schedule) windowBase(complete []ScheduledSnapshot, matches func(ScheduledSnapshot) bool) string {
	for _, snapshot := range slices.Backward(complete) {
		if s.Continuous && s.Retention.KeepFor > 0 && matches(snapshot) && !s.isWithinKeepFor(snapshot) {
			return snapshot.Name
		}
	}
	return ""
}

// alwaysKept returns the names of snapshots that are kept regardless of the rules: the newest one, the newest verified one, and for each
// cluster ID the newest one whose verification has not failed. The last kind protects users who delete a cluster by accident, create it
// again empty, perhaps more than once, and notice the loss late.
func alwaysKept(complete []ScheduledSnapshot) map[string]bool {
	always := map[string]bool{}
	intact := map[string]bool{} // by cluster ID
	verified := false
	for _, snapshot := range slices.Backward(complete) {
		isIntact := snapshot.isIntact()
		passed := isIntact && snapshot.Finding == VerificationPassed
		isNewest := len(always) == 0
		isNewestIntact := isIntact && !intact[snapshot.ClusterID]
		isNewestVerified := passed && !verified
		always[snapshot.Name] = isNewest || isNewestIntact || isNewestVerified
		intact[snapshot.ClusterID] = intact[snapshot.ClusterID] || isIntact
		verified = verified || passed
	}
	return always
}

// countFormerClusters counts the cluster IDs among the complete snapshots, except the latest ID.
func (s Schedule) countFormerClusters() int64 {
	clusters := map[string]bool{}
	for _, snapshot := range s.Completed() {
		clusters[snapshot.ClusterID] = true
	}
	return int64(max(len(clusters)-1, 0))
}

// isWithinKeepFor reports whether keepFor keeps a snapshot. A clock may be ahead, so a snapshot expires only if it is too old by two
// clocks: the operator's and the API server's. The creation time of the newest snapshot stands in for the API server's clock. A suspended
// schedule creates no newer snapshots, so there the operator's clock decides alone.
func (s Schedule) isWithinKeepFor(snapshot ScheduledSnapshot) bool {
	if s.Retention.KeepFor == 0 {
		return false
	}
	if s.Now.Sub(snapshot.EndedAt) < s.Retention.KeepFor {
		return true
	}
	if s.Suspended {
		return false
	}
	var last time.Time
	for _, other := range s.Snapshots {
		if other.Created.After(last) && (other.Mark.IsSound() || !snapshot.Mark.IsSound()) {
			last = other.Created
		}
	}
	return last.Sub(snapshot.Created) < s.Retention.KeepFor
}

// Completed returns the complete snapshots that are not being deleted, the oldest first. Snapshots of one cluster are in the
// order of etcd's revision, which is independent of clocks and names. Equal revisions, and different clusters, are in the order
// of the recorded times. The snapshots of the current cluster come last, whatever their times are.
func (s Schedule) Completed() (complete []ScheduledSnapshot) {
	ended := map[string]time.Time{} // by cluster ID, when its last snapshot was complete
	for _, snapshot := range s.Snapshots {
		if !snapshot.Complete || snapshot.isDeleting() {
			continue
		}
		complete = append(complete, snapshot)
		if last := ended[snapshot.ClusterID]; snapshot.EndedAt.After(last) {
			ended[snapshot.ClusterID] = snapshot.EndedAt
		}
	}
	present := func(o ScheduledSnapshot) int {
		if s.ClusterID != "" && o.ClusterID == s.ClusterID {
			return 1
		}
		return 0
	}
	slices.SortFunc(complete, func(a, b ScheduledSnapshot) int {
		if a.ClusterID != b.ClusterID {
			return cmp.Or(present(a)-present(b), ended[a.ClusterID].Compare(ended[b.ClusterID]), cmp.Compare(a.ClusterID, b.ClusterID))
		}
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), a.EndedAt.Compare(b.EndedAt), a.Created.Compare(b.Created),
			cmp.Compare(a.Name, b.Name))
	})
	return complete
}

// oldestFailure returns the oldest failed snapshot if there are more than keptFailures.
func (s Schedule) oldestFailure() (ScheduledSnapshot, bool) {
	var failed []ScheduledSnapshot
	for _, snapshot := range s.Snapshots {
		if snapshot.Failed && !snapshot.isDeleting() {
			failed = append(failed, snapshot)
		}
	}
	if len(failed) <= keptFailures {
		return ScheduledSnapshot{}, false
	}
	return slices.MinFunc(failed, func(a, b ScheduledSnapshot) int {
		return cmp.Or(a.Created.Compare(b.Created), a.EndedAt.Compare(b.EndedAt), cmp.Compare(a.Name, b.Name))
	}), true
}

// verifyNewest requests the verification of the newest snapshot if the last verification was long enough ago.
func verifyNewest(s Schedule) (ScheduleDecision, bool) {
	at := s.nextVerification()
	if at.IsZero() || at.After(s.Now) {
		return ScheduleDecision{}, false
	}
	complete := s.Completed()
	newest := complete[len(complete)-1]
	if newest.Finding == VerificationPassed && len(s.activeSnapshots()) > 0 {
		return ScheduleDecision{}, false // this one is verified, and a newer one is in progress
	}
	return ScheduleDecision{Step: RequestVerification{newest.Name}, Reason: reasons.DrillRequested,
		Message: fmt.Sprintf("requesting the verification of %s: verify.period is %s", newest.Name, s.VerificationPeriod)}, true
}

// verifyInNewStore verifies the snapshots that are older than their PVC, one at a time. The PVC may be empty, or be bound to the old
// volume again. Snapshots that fail no longer count for retention.
func verifyInNewStore(s Schedule) (ScheduleDecision, bool) {
	isPending := func(o ScheduledSnapshot) bool { return o.Verification.Pending }
	if s.Obstacle.isBlocking() || s.StoreCreated.IsZero() || slices.ContainsFunc(s.Snapshots, isPending) {
		return ScheduleDecision{}, false
	}
	for _, o := range slices.Backward(s.Completed()) {
		isOlder := o.EndedAt.Before(s.StoreCreated) && o.Created.Before(s.StoreCreated)
		if o.InStore && isOlder && o.Verification.StartedAt.Before(s.StoreCreated) && !s.isFuture(s.StoreCreated) {
			return ScheduleDecision{Step: RequestVerification{o.Name}, Reason: reasons.DrillRequested,
				Message: "requesting the verification of " + o.Name + ": its PersistentVolumeClaim was recreated"}, true
		}
	}
	return ScheduleDecision{}, false
}

// nextVerification returns when the next verification is due. It returns zero if none is: there is no snapshot to verify, or a
// verification is in progress.
func (s Schedule) nextVerification() time.Time {
	if s.VerificationPeriod == 0 || s.Deleting || len(s.Completed()) == 0 {
		return time.Time{}
	}
	var last Verification
	var isCold bool
	for _, snapshot := range s.Snapshots {
		if snapshot.isDeleting() {
			continue
		}
		if snapshot.Verification.Pending {
			return time.Time{}
		}
		if at := snapshot.Verification.StartedAt; at.After(last.StartedAt) && !s.isFuture(at) {
			last = snapshot.Verification
			isCold = snapshot.Unavailable.Reason == reasons.SnapshotCold
		}
	}
	switch {
	case last.Outcome == "":
		return s.Now
	case last.Outcome == VerificationInconclusive && !isCold:
		return last.StartedAt.Add(min(s.VerificationPeriod, verificationRetry))
	default:
		return last.StartedAt.Add(s.VerificationPeriod)
	}
}
