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
	surveyInterval  = time.Minute
	troubleInterval = 10 * time.Second
	wholeInterval   = 24 * time.Hour
	// missedHeartbeats is the time without a segment after which the archive is stale. An idle archiver stores one every 30 s.
	missedHeartbeats = 75 * time.Second
)

// followState is the state of the primary according to the last poll.
type followState int

const (
	flowing followState = iota
	stopped             // it has written an end record
	silent              // it has missed its heartbeats
	blocked             // its segments do not continue the copy
)

func (f followState) isTroubled() bool { return f == silent || f == blocked }

// surveys is what a standby remembers from one survey to the next.
type surveys struct {
	watch   archive.Watch
	spec    archive.RecordedSpec
	finding error // the problem that the last survey found
	isFinal bool  // the standby is promoted

	state                             followState
	since, lastAt, dormantAt, wholeAt time.Time
}

func (s *standby) stateAfter(obstacle error) followState {
	switch {
	case obstacle != nil, s.surveys.isFinal:
		return blocked
	case s.Now().Sub(s.kept.Reached.Time) > missedHeartbeats:
		return silent
	case s.ended:
		return stopped
	}
	return flowing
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
	case state.isTroubled():
		interval = min(v.backOff(now), surveyInterval)
	case state == stopped, v.finding != nil:
		interval = troubleInterval
	}
	return now.Sub(v.lastAt) >= interval
}

func (v *surveys) backOff(now time.Time) time.Duration {
	return min(max(now.Sub(v.since)/10, troubleInterval), archive.WatchInterval)
}

// list returns all timelines, and whether it did a full listing. Timelines that were idle for an hour are dormant, and refreshed less
// often.
func (v *surveys) list(ctx context.Context, from archive.Archive, now time.Time, own string) ([]archive.Outline, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	age := now.Sub(v.wholeAt)
	isRetryDue := v.state.isTroubled() && age >= v.backOff(now)
	isWhole := age >= wholeInterval || isRetryDue
	if isWhole {
		v.watch = archive.Watch{}
		v.wholeAt = now
	}
	wakesDormant := v.state != flowing || now.Sub(v.dormantAt) >= archive.WatchInterval
	if wakesDormant {
		v.dormantAt = now
	}
	all, err := v.watch.Update(ctx, from, now, func(o archive.Outline) bool {
		return o.ID != own && (wakesDormant || now.Sub(o.End.Time) < time.Hour)
	})
	if i := slices.IndexFunc(all, func(o archive.Outline) bool { return o.ID == own }); i >= 0 {
		v.spec, err = from.NewestSpec(ctx, all[i], v.spec)
	}
	return all, isWhole, err
}

// survey loads data that polling cannot reach: in a new timeline, or after a gap. obstacle is the error of the last poll.
func (s *standby) survey(ctx context.Context, from archive.Archive, obstacle error) error {
	v, reached := &s.surveys, s.kept.Reached
	v.lastAt = s.Now()
	v.watch.Note(reached, s.ended)
	all, isWhole, err := v.list(ctx, from, s.Now(), reached.Timeline)
	var heir archive.Outline
	v.finding = err
	if err == nil {
		heir, v.finding = s.findHeir(all)
	}
	if heir.ID != "" && heir.ID != reached.Timeline {
		v.finding = s.loadEnd(ctx, from, heir.ID, 1)
		if v.finding == nil {
			v.lastAt = time.Time{} // survey again soon, to read the new timeline's spec
			return s.poll(ctx, from)
		}
	}
	if isWhole && v.state.isTroubled() { // even after a finding, so that a promotion gets the whole followed timeline
		obstacle = s.overcome(ctx, from, all, obstacle)
	}
	return cmp.Or(v.finding, obstacle)
}

// findHeir returns the timeline to follow, or the zero Outline. The error describes a conflict, and may accompany a valid timeline.
func (s *standby) findHeir(all []archive.Outline) (archive.Outline, error) {
	own := s.kept.Reached.Timeline
	heir, found := lastHeir(slices.Concat(s.kept.Timelines, all), own)
	if len(all) == 0 || !found {
		return archive.Outline{}, fmt.Errorf("%s no longer has the timeline %s", s.bucket.URI(), own)
	}
	s.remember(all)
	switch rival, isShared := archive.ConcurrentWriter(all, heir.ID, s.Now()); {
	case isShared && heir.DescendsFrom(rival.ID):
		return archive.Outline{}, fmt.Errorf("split brain: timeline %s was restored from %s, and both accept writes; stop one cluster",
			heir.ID, rival.ID)
	case heir.ID == own:
		return heir, checkSuccessors(all, heir)
	case len(heir.Bases) == 0:
		return archive.Outline{}, fmt.Errorf("the primary has moved to timeline %s, which has no snapshot yet", heir.ID)
	}
	return heir, nil
}

// overcome recovers from a failed poll. It tries a newer snapshot first, because the copy may be weeks of segments behind.
func (s *standby) overcome(ctx context.Context, from archive.Archive, all []archive.Outline, obstacle error) error {
	own := archive.Outline{Timeline: archive.Timeline{ID: s.kept.Reached.Timeline}}
	if i := slices.IndexFunc(all, func(o archive.Outline) bool { return o.ID == own.ID }); i >= 0 {
		own = all[i]
	}
	nearest, _ := newestNearby(obstacle, own.ID)
	isBehind := func() bool {
		reached := s.kept.Reached.Revision
		return nearest.Revision > reached || slices.ContainsFunc(own.Bases, func(b archive.Base) bool { return b.Revision > reached })
	}
	var failure error
	if isBehind() {
		failure = s.loadEnd(ctx, from, own.ID, s.kept.Reached.Revision+1)
	}
	err := s.extend(ctx, from, from.Continue)
	if isBehind() {
		s.surveys.finding = cmp.Or(s.surveys.finding, failure)
	}
	return err
}

// remember saves the timelines for a promotion without the bucket. The followed timeline stays even if it was pruned, because
// latestContinuation starts from it.
func (s *standby) remember(all []archive.Outline) {
	all = slices.Clone(all)
	isOwn := func(o archive.Outline) bool { return o.ID == s.kept.Reached.Timeline }
	if i := slices.IndexFunc(s.kept.Timelines, isOwn); i >= 0 && !slices.ContainsFunc(all, isOwn) {
		all = slices.Insert(all, 0, s.kept.Timelines[i])
	}
	for i := range all {
		all[i].Bases = nil
	}
	s.kept.Timelines = all
}

// lastHeir returns the newest timeline that continues id: a later timeline of the same EtcdCluster, or of a cluster restored with all
// data after the primary stopped. A clone of a running primary does not qualify, nor does a cluster that started empty or from older data.
// If all lists a timeline twice, the later entry wins.
func lastHeir(all []archive.Outline, id string) (heir archive.Outline, found bool) {
	for _, o := range all {
		isSameCluster := o.UID != "" && o.UID == heir.UID
		hasTakenOver := comesAfter(o, heir) && o.HasAllOf(heir)
		isUpdate := found && o.ID == heir.ID
		continues := found && o.Start.After(heir.Start) && (isSameCluster || hasTakenOver)
		if o.ID == id || isUpdate || continues {
			heir = o
			found = true
		}
	}
	return heir, found
}

// comesAfter reports whether a timeline descends from another one that had stopped by then.
func comesAfter(o, earlier archive.Outline) bool {
	return o.DescendsFrom(earlier.ID) && earlier.End.Time.Before(o.Start.Add(archive.MaxClockSkew)) && (earlier.Ended || outlives(o, earlier))
}

func outlives(o, earlier archive.Outline) bool {
	return o.End.Time.Sub(earlier.End.Time) > archive.SilenceLimit
}

// checkSuccessors returns an error if another cluster has replaced an inactive primary, but lacks its newest data.
func checkSuccessors(all []archive.Outline, own archive.Outline) error {
	for _, o := range all {
		if comesAfter(o, own) && outlives(o, own) {
			return fmt.Errorf("timeline %s was restored from older data than the standby has from timeline %s; to follow it anyway, "+
				"recreate the standby with it in until.timeline", o.ID, own.ID)
		}
	}
	return nil
}
