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
	// maxGaps is how many gaps the status lists.
	maxGaps = 10
	// keyDelay is how long an archiver may still use a key after it was given another one.
	keyDelay = 2 * time.Minute
)

// ArchiveRecord is what status remembers of an archive. Nothing in it changes while the archive follows the cluster.
type ArchiveRecord struct {
	Timeline  string
	Since     time.Time // the earliest time that can be restored
	Gaps      []Gap
	End       Point // set only while the archive does not follow the cluster
	Sealed    bool
	Keys      []KeyUse
	PrunedFor string
	Proof     Proof
}

// Point is a revision, and a time at which the cluster had it.
type Point struct {
	Revision int64
	At       time.Time
}

// Gap is a range of revisions that the archive lacks.
type Gap struct {
	After     Point
	ResumedAt int64
	ClosedAt  time.Time // zero until there is a base snapshot after the gap
}

// KeyUse says that changes of a timeline are encrypted for a key.
type KeyUse struct {
	Key, Timeline string
	Until         time.Time // zero while an archiver has the key
}

// Proof is the result of verifying the archive: replaying it must reproduce a later snapshot.
type Proof struct {
	Outcome VerificationOutcome
	At      time.Time
	Message string
}

// OpenGap returns the oldest gap that no snapshot has closed.
func (r ArchiveRecord) OpenGap() (Gap, bool) {
	if i := slices.IndexFunc(r.Gaps, func(g Gap) bool { return g.ClosedAt.IsZero() }); i >= 0 {
		return r.Gaps[i], true
	}
	return Gap{}, false
}

// NextRecord returns the record that follows from the previous one.
func (a Archive) NextRecord() ArchiveRecord {
	r := a.Recorded
	r.Keys = a.usedKeys()
	r.Proof = a.lastProof()
	r.PrunedFor = a.prunedFor()
	if !a.hasTimeline() {
		return r // a recovery may need the end of the previous timeline
	}
	if r.Timeline != a.ClusterID {
		r.Timeline = a.ClusterID
		r.Since = time.Time{}
		r.Gaps = nil
		r.End = Point{}
	}
	r.Since, r.Gaps = a.restorableRange(r)
	r.Sealed = a.isSealed() || (r.Sealed && a.Stopped && !a.bestArchiver().responds())
	r.End = a.restorableEnd(r)
	return r
}

// restorableRange returns the earliest restorable time of the timeline, and its gaps. The archiver reads both from the store. Without its
// report, the recorded values apply, corrected by the snapshots that still exist.
func (a Archive) restorableRange(last ArchiveRecord) (since time.Time, gaps []Gap) {
	best := a.bestArchiver()
	oldest, hasBase := a.firstBase(0)
	if a.isNewestBaseUnreadable() { // only a store listing shows whether segments connect an older base to the end
		oldest = ScheduledSnapshot{}
		hasBase = false
	}
	isOldArchiver := best.responds() && best.CaughtUp && !best.StoreListed
	hasExpired := !last.Since.IsZero() && last.Since.Before(oldest.Created)
	hasReturned := last.Since.IsZero() && !a.isEnabled() // for example, a key is back, but no archiver will list the store
	switch {
	case a.hasStoreListing():
		return best.Since, best.Gaps
	case best.isUnknown():
		return last.Since, last.Gaps
	case isOldArchiver, !hasBase, hasExpired, hasReturned:
		last.Since = oldest.EndedAt
	}
	return last.Since, a.mergeGaps(last.Gaps, oldest.Revision)
}

func (a Archive) isNewestBaseUnreadable() bool {
	for _, o := range slices.Backward(a.Completed()) {
		if o.Base && o.ClusterID == a.ClusterID {
			return o.Unreadable
		}
	}
	return false
}

// hasStoreListing reports whether an archiver has listed the current destination.
func (a Archive) hasStoreListing() bool {
	best := a.bestArchiver()
	return best.responds() && best.StoreListed && !best.Outdated
}

// endReporter returns the archiver that knows how far the timeline reaches. After archiving is turned off, it is an archiver that has not
// stopped yet.
func (a Archive) endReporter() Archiver {
	for _, p := range a.Archivers {
		if !a.isEnabled() && p.Timeline == a.ClusterID && p.responds() {
			return p
		}
	}
	return a.bestArchiver()
}

func (a Archive) prunedFor() string {
	done := a.Recorded.PrunedFor
	if a.Pruner != nil && a.Pruner.Done {
		done = a.Pruner.For
	}
	if done == erased && !a.isPhasingOut() {
		return ""
	}
	return done
}

// mergeGaps adds the gaps that the archiver reports to the recorded ones, and leaves out those before the revision of the oldest base.
func (a Archive) mergeGaps(recorded []Gap, oldest int64) (gaps []Gap) {
	best := a.bestArchiver()
	isGapless := a.isKeepingUp(best) && best.NeedsSnapshot == 0
	for _, g := range slices.Concat(recorded, best.Gaps) {
		if base, exists := a.firstBase(g.ResumedAt); exists && g.ClosedAt.IsZero() {
			g.ClosedAt = base.EndedAt
		}
		isSame := func(o Gap) bool { return o.ResumedAt == g.ResumedAt }
		isFilled := g.ClosedAt.IsZero() && isGapless && !slices.ContainsFunc(best.Gaps, isSame) // another archiver had these changes
		if g.ResumedAt > oldest && !isFilled && !slices.ContainsFunc(gaps, isSame) {
			gaps = append(gaps, g)
		}
	}
	slices.SortFunc(gaps, func(g, o Gap) int { return cmp.Compare(g.ResumedAt, o.ResumedAt) })
	return gaps[max(len(gaps)-maxGaps, 0):]
}

// restorableEnd returns the newest point that is known to be restorable, or nothing while that point moves with the cluster.
func (a Archive) restorableEnd(r ArchiveRecord) Point {
	best := a.endReporter()
	switch gap, isOpen := r.OpenGap(); {
	case r.Since.IsZero() && !a.isEnabled():
		return r.End // only an archiver could report it again
	case r.Since.IsZero():
		return Point{}
	case isOpen:
		return gap.After
	case best.NeedsSnapshot != 0:
		return r.End
	case a.isEnabled() && a.HasQuorum && a.isKeepingUp(best):
		return Point{}
	case best.Stored > r.End.Revision:
		return Point{best.Stored, best.SafeUntil}
	}
	return r.End
}

// usedKeys returns the encryption keys that the archive needs. A key is needed while an archiver uses it. After a rotation, it stays
// needed while a snapshot from before the rotation is kept, or while the store lists data that is encrypted with it.
func (a Archive) usedKeys() (keys []KeyUse) {
	for _, p := range a.Archivers {
		if use := (KeyUse{Key: p.Key, Timeline: p.Timeline}); p.Key != "" && !slices.Contains(keys, use) {
			keys = append(keys, use)
		}
	}
	for _, use := range slices.Concat(a.Recorded.Keys, a.bestArchiver().Keys) {
		if slices.ContainsFunc(keys, use.isSame) {
			continue
		}
		use.Until = cmp.Or(use.Until, a.Now)
		if a.needsKey(use) || a.storeNeeds(use) {
			keys = append(keys, use)
		}
	}
	slices.SortFunc(keys, func(k, o KeyUse) int { return cmp.Or(cmp.Compare(k.Timeline, o.Timeline), cmp.Compare(k.Key, o.Key)) })
	return keys
}

func (use KeyUse) isSame(other KeyUse) bool {
	return use.Key == other.Key && use.Timeline == other.Timeline
}

// storeNeeds reports whether data in the store needs a key. That includes snapshots of a deleted predecessor of the cluster. They have no
// EtcdSnapshots, so their keys are kept until a store listing shows that they are gone.
func (a Archive) storeNeeds(use KeyUse) bool {
	if a.hasStoreListing() {
		return slices.ContainsFunc(a.bestArchiver().Keys, use.isSame)
	}
	hasSnapshots := slices.ContainsFunc(a.Snapshots, func(o ScheduledSnapshot) bool { return o.ClusterID == use.Timeline })
	return use.Timeline != a.ClusterID && !hasSnapshots
}

func (a Archive) needsKey(use KeyUse) bool {
	until := use.Until.Add(keyDelay + a.Period)
	return a.Now.Before(until) || slices.ContainsFunc(a.Snapshots, func(o ScheduledSnapshot) bool {
		return (o.isActive() || o.ClusterID == use.Timeline) && o.Created.Before(until)
	})
}

// lastProof returns the newest conclusive result of an archive verification. The status keeps it even after the snapshot is deleted.
func (a Archive) lastProof() Proof {
	last := a.Recorded.Proof
	for _, o := range a.Completed() {
		isConclusive := o.Proof.Outcome == VerificationPassed || o.Proof.Outcome == VerificationFailed
		if isConclusive && !a.isFuture(o.Proof.At) && (o.Proof.At.After(last.At) || a.isFuture(last.At)) {
			last = o.Proof
			last.Message = o.Name + ": " + last.Message
		}
	}
	return last
}

// Lag returns the age of the oldest write that the store may lack, and false if no archiving is expected. failingSince is when the
// condition Archiving became False, or zero.
func (a Archive) Lag(failingSince time.Time) (time.Duration, bool) {
	if !a.isEnabled() || !a.hasTimeline() || a.isAtRest() {
		return 0, false
	}
	best := a.bestArchiver()
	if best.CaughtUp || failingSince.IsZero() {
		return best.Lag, true
	}
	return max(best.Lag, a.Now.Sub(failingSince)), true // a crash-looping archiver knows only its own age
}

// isAtRest reports whether the cluster is paused, and no changes wait for the store.
func (a Archive) isAtRest() bool { return a.Stopped && !a.bestArchiver().Spooling }

// Archiving returns whether the newest changes can be restored, and otherwise the most important problem. The reason is empty while that
// is unknown. Messages contain no ages or counters, which would rewrite the status in each reconcile.
func (a Archive) Archiving(r ArchiveRecord) progress.Condition {
	switch best := a.bestArchiver(); {
	case !a.isEnabled() || !a.hasTimeline():
		return a.disabledCondition()
	case best.isUnknown():
		return progress.Condition{}
	case !best.responds():
		return a.noArchiverCondition(best)
	case a.Stopped:
		return cmp.Or(a.unrestorableCondition(r), a.pausedCondition())
	case !a.isKeepingUp(best):
		return a.laggingCondition(best)
	}
	return cmp.Or(a.unrestorableCondition(r), a.followingCondition())
}

func (a Archive) disabledCondition() progress.Condition {
	switch why := a.pruneProblem(); {
	case why != "":
		return progress.Waiting.Because(reasons.PruningFailed, "old changes cannot be deleted: "+why)
	case a.Deleting:
		return progress.Progressing.Because(reasons.Deleting, "the schedule is being deleted")
	case !a.Continuous:
		return progress.Progressing.Because(reasons.TurnedOff, "spec.continuous is unset: the archive expires with its snapshots")
	case a.Suspended:
		return progress.Progressing.Because(reasons.Suspended, "no changes are archived: spec.suspend is true")
	case a.PrefixConflict != "":
		return progress.Stalled.Because(reasons.PrefixOfOriginal, a.PrefixConflict)
	case a.ClusterMissing:
		return progress.Progressing.Because(reasons.ClusterMissing, "the EtcdCluster does not exist or is being deleted")
	}
	return progress.Progressing.Because(reasons.ClusterNotReady, "archiving begins when the cluster has formed")
}

// startObstacle returns why no new archiver starts, or nothing.
func (a Archive) startObstacle() Obstacle {
	if why := a.RefusedSteps[StartArchiver{a.ordersFor(Archiver{})}]; why != "" {
		return Obstacle{Reason: reasons.ArchiverRefused, Message: "the archiver Pod cannot be created: " + why}
	}
	return cmp.Or(a.Obstacle, a.AccessObstacle)
}

func (a Archive) noArchiverCondition(p Archiver) progress.Condition {
	switch obstacle := a.startObstacle(); {
	case obstacle.isBlocking():
		return progress.Waiting.Because(obstacle.Reason, obstacle.Message)
	case p.isUnreachable():
		return progress.Waiting.Because(reasons.ArchiverSilent, p.Name+" is unreachable for the operator on port 8080")
	case p.Problem != "":
		return progress.Waiting.Because(reasons.ArchiverFailing, p.Name+" is not running: "+p.Problem)
	}
	return progress.Progressing.Because(reasons.ArchiverStarting, "the archiver is starting")
}

func (a Archive) laggingCondition(p Archiver) progress.Condition {
	switch limit := a.Period + lagAllowance; {
	case p.Obstacle.isBlocking():
		return progress.Waiting.Because(p.Obstacle.Reason, "changes are not archived: "+p.Obstacle.Message)
	case p.CaughtUp:
		return progress.Waiting.Because(reasons.ArchiveBehind, fmt.Sprintf("the archive is more than %s behind the cluster", limit))
	}
	return progress.Progressing.Because(reasons.ArchiverStarting, "the archiver is catching up")
}

// unrestorableCondition returns why stored changes cannot be restored, or nothing.
func (a Archive) unrestorableCondition(r ArchiveRecord) progress.Condition {
	until := "until a snapshot is complete"
	if why := a.RefusedSteps[TakeBase{}]; why != "" {
		until += ", but none can be created: " + why
	}
	if a.Downgrading {
		until += ", which is taken after the downgrade"
	}
	switch gap, isOpen := r.OpenGap(); {
	case a.LacksBase() && a.Obstacle.isBlocking():
		return progress.Waiting.Because(a.Obstacle.Reason, "changes are archived, but cannot be restored: "+a.Obstacle.Message)
	case a.LacksBase() && a.bestArchiver().UnlistedBase != "":
		return progress.Waiting.Because(reasons.SnapshotNotListed,
			fmt.Sprintf("the store does not list the complete snapshot %s, so changes cannot be "+
				"restored: check for a lifecycle rule that deletes objects, and for // or ./ in the destination's key", a.bestArchiver().UnlistedBase))
	case isOpen && !r.Since.IsZero():
		return progress.Waiting.Because(reasons.GapOpen,
			fmt.Sprintf("the archive lacks changes between the revisions %d and %d: later ones cannot be "+
				"restored %s", gap.After.Revision, gap.ResumedAt, until))
	case a.LacksBase():
		return progress.Progressing.Because(reasons.SnapshotNeeded, "changes are archived, but cannot be restored "+until)
	case r.Proof.Outcome == VerificationFailed:
		return progress.Waiting.Because(reasons.ProofFailed,
			"archive verification failed: replaying it does not reproduce snapshot "+r.Proof.Message)
	}
	return progress.Condition{}
}

// LacksBase reports whether the newest changes have no base snapshot, after a gap or in a new timeline.
func (a Archive) LacksBase() bool { return a.neededBase() != 0 }

// followingCondition describes a working archive, with any problem that does not affect restores yet.
func (a Archive) followingCondition() progress.Condition {
	const following = "every change is archived"
	if obstacle := a.startObstacle(); obstacle.isBlocking() {
		return progress.Ready.Because(obstacle.Reason, following+", but no new archiver could start: "+obstacle.Message)
	}
	for _, p := range a.activeArchivers() {
		if why := cmp.Or(p.Problem, p.Obstacle.Message); why != "" && !p.Outdated && a.bestArchiver().Outdated {
			return progress.Ready.Because(reasons.ArchiverFailing, following+" with the previous configuration, because "+p.Name+" fails: "+why)
		}
	}
	switch best, why := a.bestArchiver(), a.pruneProblem(); {
	case best.OtherWriter != "":
		return progress.Ready.Because(reasons.PrefixShared, following+", but another cluster writes to the same prefix: "+best.OtherWriter+
			"; give one of the schedules another prefix")
	case !best.AheadUntil.IsZero():
		return progress.Ready.Because(reasons.ClockAhead,
			following+", but a clock was wrong: restore by revision, because times are unreliable until "+
				best.AheadUntil.UTC().Format(time.RFC3339))
	case why != "":
		return progress.Ready.Because(reasons.PruningFailed, following+", but old ones cannot be deleted: "+why)
	}
	return progress.Ready.Because(reasons.Following, following)
}
