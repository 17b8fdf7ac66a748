package archive

import (
	"context"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// This file serves standbys and split-brain detectors, which poll for months. The polling cost must not grow with the archive.

// Poll returns the plan from an already restored point to the end of its timeline. The plan has no segments if nothing is new. At a gap,
// Poll returns both the plan up to the gap and an error.
//
// It usually takes one short listing. So it misses deleted segments, and a timeline that has ended over an hour ago; Continue finds those.
func (a Archive) Poll(ctx context.Context, from Point, now time.Time) (Plan, error) {
	oldest := now.Add(-time.Hour)
	p, err := continueWith(from, []time.Duration{0, overlapTolerance}, func(since time.Time) ([]Segment, error) {
		if since.After(now) { // from.Time was set by a clock that ran ahead; the next archiver may use earlier timestamps
			since = now.Add(-overlapTolerance)
		}
		return a.recentSegments(ctx, from.Timeline, later(since, oldest), later(from.Time, now))
	})
	if from.Time.Before(oldest) && len(p.Segments) > 0 { // the hours in between have no revision, but may have users and leases
		return a.Continue(ctx, from)
	}
	return p, err
}

// Continue is like Poll, but lists all hours since the point, with the versions of deleted objects.
func (a Archive) Continue(ctx context.Context, from Point) (Plan, error) {
	return continueWith(from, []time.Duration{overlapTolerance, margin}, func(since time.Time) ([]Segment, error) {
		return a.Segments(ctx, from.Timeline, since)
	})
}

// continueWith retries with a longer look-back while revisions are missing. A lagging archiver may have stored them under an earlier time.
func continueWith(from Point, overlaps []time.Duration, list func(since time.Time) ([]Segment, error)) (p Plan, gap error) {
	for _, overlap := range overlaps {
		segments, err := list(from.Time.Add(-overlap))
		if err != nil {
			return Plan{}, err
		}
		p, gap = planAfter(from, segments)
		if gap == nil {
			break
		}
	}
	return p, gap
}

func planAfter(from Point, segments []Segment) (Plan, error) {
	runs := joinRuns(append(runsOf(segments), run{after: from.Revision, end: from}))
	p := Plan{Point: reach(runs, from), Base: Base{Point: from}}
	for _, s := range segments {
		p.Ended = s.End && s.Last == p.Revision
		if comparePoints(s.Point(), from) > 0 && s.Last <= p.Revision {
			p.Segments = append(p.Segments, s)
		}
	}
	if end := runs[len(runs)-1].end; end.Revision > p.Revision {
		gap := Target{Revision: end.Revision}.errorAfter(p.Point, gapsOf(runs, nil))
		gap.Nearest = []Point{p.Point}
		return p, gap
	}
	return p, nil
}

// recentSegments lists the hours between two times. It asks for each hour by name, because some stores ignore Listing.After.
func (a Archive) recentSegments(ctx context.Context, timeline string, since, until time.Time) (all []Segment, err error) {
	last := later(since, until).Add(MaxClockSkew)
	for hour := since.Truncate(time.Hour); !hour.After(last); hour = hour.Add(time.Hour) {
		l := store.Listing{Prefix: hourFolder(timeline, hour), After: timePrefix(timeline, since)}
		found, err := listVisible(ctx, a.Folder, l, ParseSegment)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	slices.SortStableFunc(all, compareSegments)
	return all, nil
}

// WatchInterval is the longest allowed time between two refreshes of a timeline. After a longer pause, a Watch may miss the timeline's last
// segments.
const WatchInterval = 10 * time.Minute

// Watch caches the timeline summaries of an archive, and updates them incrementally. The zero value does a full listing at the next Update.
type Watch struct {
	ids []string
	all []TimelineSummary
}

// Update returns all timelines, oldest first. After the first call, it only checks for new timelines, and for new segments of those that
// needsRefresh selects. Bases are only reloaded for a timeline that has none.
func (w *Watch) Update(ctx context.Context, a Archive, now time.Time, needsRefresh func(TimelineSummary) bool) ([]TimelineSummary, error) {
	ids, err := listVisible(ctx, a.Folder, store.Listing{Prefix: rootFolder, Shallow: true}, parseTimelineID)
	slices.Sort(ids)
	switch {
	case err != nil:
	case len(w.all) == 0 || !slices.Equal(ids, w.ids):
		w.all, err = a.Timelines(ctx)
	default:
		err = w.refresh(ctx, a, now, needsRefresh)
	}
	if err != nil {
		*w = Watch{}
		return nil, err
	}
	w.ids = ids
	return slices.Clone(w.all), nil
}

func (w *Watch) refresh(ctx context.Context, a Archive, now time.Time, needsRefresh func(TimelineSummary) bool) error {
	for i := range w.all {
		o := &w.all[i]
		if !needsRefresh(*o) {
			continue
		}
		segments, err := a.recentSegments(ctx, o.ID, later(o.End.Time, now.Add(-2*WatchInterval)), now)
		if err == nil && len(segments) > 0 {
			last := segments[len(segments)-1]
			w.Note(last.Point(), last.End)
			if len(o.Bases) == 0 {
				o.Bases, err = a.Bases(ctx, o.ID)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Note records a point that the caller has already read, which saves a listing.
func (w *Watch) Note(p Point, hasEnded bool) {
	for i := range w.all {
		if o := &w.all[i]; o.ID == p.Timeline && p.Revision >= o.End.Revision {
			o.include(p)
			o.Ended = hasEnded
			o.capEndAtRestore(w.all[i+1:])
		}
	}
}
