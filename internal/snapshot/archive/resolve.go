package archive

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// margin widens the time range of the first listing, to allow for slow snapshots and clock skew. If revisions are still missing, the
// whole timeline is listed.
const margin = time.Hour

// Plan lists the objects needed to restore a point.
type Plan struct {
	Point
	Base     Base
	Record   BaseRecord
	Segments []Segment
	// Ended means that the cluster has stopped at this point.
	Ended bool
	// SampledUntil, if set, excludes later samples of leases and users.
	SampledUntil time.Time
	// PassedOver are the ends of the restorable timelines outside this timeline's lineage. The restore ignores their data.
	PassedOver []Point
	// NewerSnapshot is the URI of a snapshot that was stored beside the archive after its end, as when archiving was turned off.
	NewerSnapshot string
}

// errNoWindow is replaced by an explanation before it leaves the package.
var errNoWindow = errors.New("no window has the target")

// Resolve turns a target into a plan. It reads at most a few segments, so only Check and Merge detect all damage.
func (a Archive) Resolve(ctx context.Context, t Target) (Plan, error) {
	stored, err := a.requireTimelines(ctx, t.Timeline)
	if err != nil {
		return Plan{}, err
	}
	all, err := filterByID(stored, t.Timeline)
	if err != nil {
		return Plan{}, err
	}
	matching := t.candidates(all)
	switch {
	case len(matching) > 1:
		return Plan{}, timelineChoiceError(ErrAmbiguous, matching)
	case len(matching) == 0:
		return Plan{}, a.explainUnrestorable(ctx, t, all)
	case len(matching[0].Bases) == 0:
		return Plan{}, a.explainNoBase(ctx, matching[0], all)
	}
	p, err := a.resolveIn(ctx, matching[0], t)
	if err != nil {
		return Plan{}, err
	}
	p.PassedOver = passedOver(stored, p.Timeline)
	if !t.IsEnd() {
		return p, nil
	}
	p.NewerSnapshot, err = a.snapshotAfter(ctx, p, stored)
	if isChosen := t.Timeline != "" || t.CurrentTimeline == p.Timeline; p.NewerSnapshot != "" && !isChosen {
		return Plan{}, targetErrorf(ErrOutdated, "start from the snapshot %s instead, or name the timeline %s to get %s",
			p.NewerSnapshot, p.Timeline, p.Point)
	}
	return p, err
}

// explainNoBase returns the error for a timeline without a snapshot. It suggests the ends of the other timelines.
func (a Archive) explainNoBase(ctx context.Context, wanted TimelineSummary, all []TimelineSummary) error {
	e := targetErrorf(ErrBeforeStart, "timeline %s has no snapshot", wanted.ID)
	for _, o := range all {
		h, err := a.historyWith(ctx, o.ID, o.Bases)
		if err != nil {
			return err
		}
		if len(h.Windows) > 0 {
			e.Nearest = append(e.Nearest, h.Windows[len(h.Windows)-1].To)
		}
	}
	return e
}

func (a Archive) resolveIn(ctx context.Context, o TimelineSummary, t Target) (Plan, error) {
	a.Progress = nil
	o.Bases = without(o.Bases, t.Avoid)
	wantsEnd := t.IsEnd()
	if wantsEnd {
		t.Revision = o.End.Revision
	}
	p, err := a.planReadable(ctx, &o, t)
	switch {
	case errors.Is(err, errNoWindow):
		return Plan{}, a.explainUnrestorable(ctx, t, []TimelineSummary{o})
	case err != nil:
		return Plan{}, err
	case wantsEnd:
		p.Time = o.End.Time
		p.Behind = o.End.Behind
	}
	p.Ended = o.Ended && p.Revision == o.End.Revision
	return p, cmp.Or(store.CheckWarm(ctx, a.Folder, p.Base.Snapshot), a.checkWarm(ctx, p.Segments))
}

// checkWarm tries only the first segment with a cold storage class, because lifecycle rules move all objects of an age.
func (a Archive) checkWarm(ctx context.Context, segments []Segment) error {
	if i := slices.IndexFunc(segments, func(s Segment) bool { return s.MayBeCold }); i >= 0 {
		return store.CheckWarm(ctx, a.Folder, segments[i].Object)
	}
	return nil
}

// planReadable falls back to an older base if the reader avoids the newest or cannot use it, for example after a downgrade. If there is no
// better one, it returns the plan with the newest base, whose download then reports any problem.
func (a Archive) planReadable(ctx context.Context, o *TimelineSummary, t Target) (Plan, error) {
	first, err := a.plan(ctx, o, t)
	if err != nil {
		return Plan{}, err
	}
	rest, p := *o, first
	for a.Reader.Obstacle(p.Record.Artifact) != "" || slices.Contains(a.Reader.Avoid, p.Base.Snapshot.Name) {
		rest.Bases = without(rest.Bases, []string{p.Base.Snapshot.Name})
		switch p, err = a.plan(ctx, &rest, t); {
		case errors.Is(err, errNoWindow), errors.As(err, new(*TargetError)), err == nil && p.Revision != first.Revision:
			return first, nil
		case err != nil:
			return Plan{}, err
		}
	}
	return p, nil
}

func (a Archive) plan(ctx context.Context, o *TimelineSummary, t Target) (Plan, error) {
	p := Plan{SampledUntil: t.Time}
	var err error
	if p.Base, p.Record, err = a.chooseBase(ctx, o, t); err != nil {
		return Plan{}, err
	}
	segments, err := a.segmentsFor(ctx, *o, p.Base, t)
	if err != nil {
		return Plan{}, err
	}
	if t.Revision == 0 {
		err = a.findRevision(ctx, &p, segments, t.Time)
	} else {
		err = a.findTime(ctx, &p, segments, t.Revision)
	}
	p.selectSegments(segments)
	return p, err
}

// chooseBase returns the newest base snapshot before a target. It removes those with a damaged record from o.Bases.
func (a Archive) chooseBase(ctx context.Context, o *TimelineSummary, t Target) (Base, BaseRecord, error) {
	for failure := errNoWindow; ; {
		// Several bases can have one revision, but different users.
		b, found := newestBase(o.Bases, func(b Base) bool { return t.distance(b.Point) >= 0 && !b.Time.After(t.Time) })
		if !found {
			b, found = newestBase(o.Bases, func(b Base) bool { return t.distance(b.Point) >= 0 })
		}
		if !found {
			return Base{}, BaseRecord{}, failure
		}
		record, err := a.ReadBase(ctx, b)
		if !errors.Is(err, ErrDamaged) {
			return b, record, err
		}
		failure = err
		o.Bases = without(o.Bases, []string{b.Snapshot.Name})
	}
}

// segmentsFor lists the segments needed to replay from a base to a target: first in the expected time range, then in the whole timeline.
func (a Archive) segmentsFor(ctx context.Context, o TimelineSummary, from Base, t Target) ([]Segment, error) {
	var until time.Time
	if t.Revision == 0 {
		until = t.Time.Add(margin)
	} else if next, found := baseFrom(o.Bases, t.Revision+1); found {
		until = next.Time.Add(margin)
	}
	for _, period := range [][2]time.Time{{from.Time.Add(-margin), until}, {}} {
		segments, err := a.segmentsBetween(ctx, o.ID, period[0], period[1])
		if err != nil {
			return nil, err
		}
		window := windowsOf(runsOf(segments), o.Bases[slices.Index(o.Bases, from):])[0]
		if t.isIn(window) {
			return segments, nil
		}
	}
	return nil, errNoWindow
}

func segmentsWith(all []Segment, revision int64) (found []Segment) {
	for _, s := range all {
		if s.has(revision) {
			found = append(found, s)
		}
	}
	return found
}

// findTime sets p.Point to revision, and looks up its time. If the segment cannot be decrypted, the segment's own time is used.
func (a Archive) findTime(ctx context.Context, p *Plan, segments []Segment, revision int64) error {
	p.Point = p.Base.Point
	if revision == p.Revision {
		return nil
	}
	var times []time.Time
	for l, err := range a.load(ctx, segmentsWith(segments, revision)) {
		if err != nil {
			return err
		}
		times = append(times, l.Time)
		if l.unusable == nil {
			times = append(times, l.changes[revision-l.After-1].Time)
		}
	}
	p.Revision = revision
	p.Time = slices.MinFunc(times, time.Time.Compare)
	return nil
}

// findRevision sets the point of a plan to the last revision that any archiver had seen at a time. It fails if a later
// revision may be from before that time.
func (a Archive) findRevision(ctx context.Context, p *Plan, segments []Segment, at time.Time) error {
	p.Point = p.Base.Point
	for _, s := range segments {
		if !s.Time.After(at) && comparePoints(s.Point(), p.Point) > 0 {
			p.Point = s.Point()
		}
	}
	next, err := a.advance(ctx, &p.Point, segments, at)
	isConfirmed := slices.ContainsFunc(segments, func(s Segment) bool { return s.Last == p.Revision && !s.Time.Before(at) })
	switch {
	case err != nil:
		return err
	case next.isAhead:
		return a.explainUncovered(ctx, p.Point, segments, "the archiver's clock was wrong after "+formatTime(p.Time))
	case isConfirmed || next.wasWatched: // the revision was certainly current at the target time
	case next.foundAt.IsZero() && next.unusable != nil:
		return a.addNearest(ctx, next.unusable, p.Point, next.unusableUntil)
	case !next.foundAt.IsZero():
		return a.explainUncovered(ctx, p.Point, segments, "the archiver was down or catching up at "+formatTime(at))
	}
	p.Time = at.UTC()
	p.Behind = 0
	return nil
}

// explainUncovered returns the error for a time whose revision is unknown. It suggests the last point before that time, and the end of
// the catch-up that followed.
func (a Archive) explainUncovered(ctx context.Context, before Point, segments []Segment, why string) error {
	after := before
	for l, err := range a.load(ctx, slices.DeleteFunc(slices.Clone(segments), func(s Segment) bool { return s.Last <= before.Revision })) {
		if err != nil {
			return err
		}
		for _, c := range l.changes {
			if c.Revision == after.Revision+1 && (c.Delayed || after == before) {
				after = Point{Timeline: before.Timeline, Revision: c.Revision, Time: c.Time}
			}
		}
		if after.Revision < l.Last {
			break
		}
	}
	e := targetErrorf(ErrUncovered, "%s, so name a revision from %d to %d instead", why, before.Revision, after.Revision)
	e.Nearest = []Point{before, after}
	return e
}

// nextChange describes the first change after the target time.
type nextChange struct {
	foundAt       time.Time
	wasWatched    bool // an archiver saw it when it happened
	isAhead       bool // it was uploaded long before its timestamp, so a clock was wrong
	unusable      *TargetError
	unusableUntil int64
}

// advance moves p forward over all changes with a timestamp up to at.
func (a Archive) advance(ctx context.Context, p *Point, segments []Segment, at time.Time) (next nextChange, err error) {
	from := p.Revision
	for l, err := range a.load(ctx, segmentsWith(segments, from+1)) {
		if err != nil {
			return next, err
		}
		if l.unusable != nil {
			next.unusable = l.unusable
			next.unusableUntil = l.Last
			continue
		}
		first := l.changes[from-l.After]
		next.foundAt = first.Time
		next.wasWatched = next.wasWatched || !first.Delayed
		next.isAhead = next.isAhead || l.isAhead()
		for _, c := range l.changes {
			if c.Revision > p.Revision && !c.Time.After(at) {
				p.Revision = c.Revision
				p.Time = c.Time
			}
		}
	}
	if p.Revision > from {
		return a.advance(ctx, p, segments, at)
	}
	return next, nil
}

// addNearest suggests alternatives in e: the last point before the unusable revisions, and the first base after them.
func (a Archive) addNearest(ctx context.Context, e *TargetError, good Point, lastUnusable int64) error {
	if errors.Is(e, encryption.ErrNoKey) || errors.Is(e, ErrNewerFormat) {
		return e // the points nearby have the same obstacle
	}
	e.Nearest = []Point{good}
	bases, _ := a.Bases(ctx, good.Timeline) // e matters more than a failure of this listing
	if b, found := baseFrom(bases, lastUnusable); found {
		e.Nearest = append(e.Nearest, b.WholeSecond())
	}
	return e
}

// selectSegments picks the segments from the base to the point. It adds each writer's next segment, which may hold leases of the last keys.
func (p *Plan) selectSegments(sorted []Segment) {
	wantsNext := map[string]bool{}
	for _, s := range sorted {
		addsNothing := s.Last == p.Base.Revision && !s.Time.After(p.Base.Time) && !s.HasAuth
		isInBase := s.Last < p.Base.Revision || addsNothing
		isNeeded := !isInBase && s.After <= p.Revision
		mightHaveLeases := !isInBase && wantsNext[s.Writer]
		if isNeeded || mightHaveLeases {
			p.Segments = append(p.Segments, s)
		}
		wantsNext[s.Writer] = isNeeded && s.has(p.Revision)
	}
}
