package agent

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// A poll lists only the next segments of the followed timeline. A survey is a less frequent check of everything else: other timelines, the
// primary's spec, and snapshots after a gap.
//
//	State           Survey                                    Full listing
//	active          every minute                              once a day
//	stopped         every 10 s, since a promotion is likely   once a day
//	stale, blocked  after 10 s, backing off to 1 minute       after 10 s, backing off to 10 minutes
const (
	surveyInterval   = time.Minute
	retryInterval    = 10 * time.Second
	fullListInterval = 24 * time.Hour
	// missedHeartbeats is the time without a segment after which the archive is stale. An idle archiver stores one every 30 s.
	missedHeartbeats = 75 * time.Second
)

// followState is the state of the primary according to the last poll.
type followState int

const (
	stateActive  followState = iota
	stateStopped             // it has written an end record
	stateStale               // it has missed its heartbeats
	stateBlocked             // its segments do not continue the copy
)

func (f followState) isDegraded() bool { return f == stateStale || f == stateBlocked }

// surveys is what a standby remembers from one survey to the next.
type surveys struct {
	watch       archive.Watch
	spec        archive.RecordedSpec
	problem     error // the problem that the last survey found
	isPromoting bool  // this is the last catch-up before a promotion, which needs a full listing

	state                                followState
	since, lastAt, dormantAt, fullListAt time.Time
}

func (s *standby) stateAfter(obstacle error) followState {
	switch {
	case obstacle != nil, s.surveys.isPromoting:
		return stateBlocked
	case s.Now().Sub(s.local.Reached.Time) > missedHeartbeats:
		return stateStale
	case s.ended:
		return stateStopped
	}
	return stateActive
}

// isDue records the state, and reports whether it is time for a survey.
func (v *surveys) isDue(now time.Time, state followState) bool {
	if state != v.state {
		v.state = state
		v.since = now
		return true
	}
	interval := surveyInterval
	switch {
	case state.isDegraded():
		interval = min(v.backOff(now), surveyInterval)
	case state == stateStopped, v.problem != nil:
		interval = retryInterval
	}
	return now.Sub(v.lastAt) >= interval
}

func (v *surveys) backOff(now time.Time) time.Duration {
	return min(max(now.Sub(v.since)/10, retryInterval), archive.WatchInterval)
}

// list returns all timelines, and whether it did a full listing. Timelines that were idle for an hour are dormant, and refreshed less
// often.
func (v *surveys) list(ctx context.Context, from archive.Archive, now time.Time, own string) ([]archive.TimelineSummary, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	age := now.Sub(v.fullListAt)
	isRetryDue := v.state.isDegraded() && age >= v.backOff(now)
	isFullList := age >= fullListInterval || isRetryDue
	if isFullList {
		v.watch = archive.Watch{}
		v.fullListAt = now
	}
	wakesDormant := v.state != stateActive || now.Sub(v.dormantAt) >= archive.WatchInterval
	if wakesDormant {
		v.dormantAt = now
	}
	all, err := v.watch.Update(ctx, from, now, func(o archive.TimelineSummary) bool {
		return o.ID != own && (wakesDormant || now.Sub(o.End.Time) < time.Hour)
	})
	if i := slices.IndexFunc(all, func(o archive.TimelineSummary) bool { return o.ID == own }); i >= 0 {
		v.spec, err = from.NewestSpec(ctx, all[i], v.spec)
	}
	return all, isFullList, err
}

// survey loads data that polling cannot reach: in a new timeline, or after a gap. obstacle is the error of the last poll.
func (s *standby) survey(ctx context.Context, from archive.Archive, obstacle error) error {
	v, reached := &s.surveys, s.local.Reached
	v.lastAt = s.Now()
	v.watch.Note(reached, s.ended)
	all, isFullList, err := v.list(ctx, from, s.Now(), reached.Timeline)
	var latest archive.TimelineSummary
	v.problem = err
	if err == nil {
		latest, v.problem = s.timelineToFollow(all)
	}
	if latest.ID != "" && latest.ID != reached.Timeline {
		v.problem = s.loadEnd(ctx, from, latest.ID, 1)
		if v.problem == nil {
			v.lastAt = time.Time{} // survey again soon, to read the new timeline's spec
			return s.poll(ctx, from)
		}
	}
	if isFullList && v.state.isDegraded() { // even if the survey found a problem, so that a promotion gets the whole followed timeline
		obstacle = s.recoverFromGap(ctx, from, all, obstacle)
	}
	return cmp.Or(v.problem, obstacle)
}

// timelineToFollow returns the timeline to follow, or the zero value. The error describes a conflict, and may accompany a valid timeline.
func (s *standby) timelineToFollow(all []archive.TimelineSummary) (archive.TimelineSummary, error) {
	own := s.local.Reached.Timeline
	latest, found := latestContinuation(slices.Concat(s.local.Timelines, all), own)
	if len(all) == 0 || !found {
		return archive.TimelineSummary{}, fmt.Errorf("%s no longer has the timeline %s", s.bucket.URI(), own)
	}
	s.saveTimelines(all)
	switch otherWriter, isShared := archive.ConcurrentWriter(all, latest.ID, s.Now()); {
	case isShared && latest.DescendsFrom(otherWriter.ID):
		return archive.TimelineSummary{}, fmt.Errorf("split brain: timeline %s was restored from %s, and both accept writes; stop one cluster",
			latest.ID, otherWriter.ID)
	case latest.ID == own:
		return latest, checkReplacements(all, latest)
	case len(latest.Bases) == 0:
		return archive.TimelineSummary{}, fmt.Errorf("the primary has moved to timeline %s, which has no snapshot yet", latest.ID)
	}
	return latest, nil
}

// recoverFromGap recovers from a failed poll. It tries a newer snapshot first, because the copy may be weeks of segments behind.
func (s *standby) recoverFromGap(ctx context.Context, from archive.Archive, all []archive.TimelineSummary, obstacle error) error {
	own := archive.TimelineSummary{ID: s.local.Reached.Timeline}
	if i := slices.IndexFunc(all, func(o archive.TimelineSummary) bool { return o.ID == own.ID }); i >= 0 {
		own = all[i]
	}
	nearest, _ := newestNearby(obstacle, own.ID)
	isBehind := func() bool {
		reached := s.local.Reached.Revision
		return nearest.Revision > reached || slices.ContainsFunc(own.Bases, func(b archive.Base) bool { return b.Revision > reached })
	}
	var failure error
	if isBehind() {
		failure = s.loadEnd(ctx, from, own.ID, s.local.Reached.Revision+1)
	}
	err := s.extend(ctx, from, from.Continue)
	if isBehind() {
		s.surveys.problem = cmp.Or(s.surveys.problem, failure)
	}
	return err
}

// saveTimelines saves the timelines for a promotion without the bucket. The followed timeline stays even if it was pruned, because
// latestContinuation starts from it.
func (s *standby) saveTimelines(all []archive.TimelineSummary) {
	all = slices.Clone(all)
	isOwn := func(o archive.TimelineSummary) bool { return o.ID == s.local.Reached.Timeline }
	if i := slices.IndexFunc(s.local.Timelines, isOwn); i >= 0 && !slices.ContainsFunc(all, isOwn) {
		all = slices.Insert(all, 0, s.local.Timelines[i])
	}
	for i := range all {
		all[i].Bases = nil
	}
	s.local.Timelines = all
}

// latestContinuation returns the newest timeline that continues id: a later timeline of the same EtcdCluster, or of a cluster restored with
// all data after the primary stopped. A clone of a running primary does not qualify, nor does a cluster that started empty or from older
// data. If all lists a timeline twice, the later entry wins.
func latestContinuation(all []archive.TimelineSummary, id string) (latest archive.TimelineSummary, found bool) {
	for _, o := range all {
		isSameCluster := o.UID != "" && o.UID == latest.UID
		hasTakenOver := comesAfter(o, latest) && o.HasAllOf(latest)
		isUpdate := found && o.ID == latest.ID
		continues := found && o.Start.After(latest.Start) && (isSameCluster || hasTakenOver)
		if o.ID == id || isUpdate || continues {
			latest = o
			found = true
		}
	}
	return latest, found
}

// comesAfter reports whether a timeline descends from another one that had stopped by then.
func comesAfter(o, earlier archive.TimelineSummary) bool {
	return o.DescendsFrom(earlier.ID) && earlier.End.Time.Before(o.Start.Add(archive.MaxClockSkew)) && (earlier.Ended || outlives(o, earlier))
}

// outlives reports whether o kept writing long after the earlier timeline's last segment.
func outlives(o, earlier archive.TimelineSummary) bool {
	return o.End.Time.Sub(earlier.End.Time) > archive.SilenceLimit
}

// checkReplacements returns an error if another cluster has replaced an inactive primary, but lacks its newest data.
func checkReplacements(all []archive.TimelineSummary, own archive.TimelineSummary) error {
	for _, o := range all {
		if comesAfter(o, own) && outlives(o, own) {
			return fmt.Errorf("timeline %s was restored from older data than the standby has from timeline %s; to follow it anyway, "+
				"recreate the standby with it in until.timeline", o.ID, own.ID)
		}
	}
	return nil
}
