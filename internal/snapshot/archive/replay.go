package archive

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
)

// reverseReplay reads the segments of a plan from newest to oldest, and emits each revision once. Overlapping segments must agree: given
// 5-9 and 3-7, it emits 9 to 5, compares the second copies of 7 to 5, then emits 4 and 3.
//
// After a fault it stops emitting, but scans on for older faults, so that the point suggested in its error is really restorable.
type reverseReplay struct {
	base     Point
	target   int64
	onChange func(Change) error
	onSample func(sample)

	next     int64        // the next revision to emit
	emitted  []Change     // emitted changes that a remaining segment may repeat, newest first
	unusable []loaded     // no fault yet, because another archiver may have stored the same revisions
	fault    *TargetError // the oldest so far
	good     Point        // the last point before it
	lastBad  int64
}

func newestFirst(segments []Segment) []Segment {
	return slices.SortedStableFunc(slices.Values(segments), func(x, y Segment) int { return compareSegments(y, x) })
}

func (r *reverseReplay) run(ctx context.Context, a Archive, segments []Segment) error {
	r.next = r.target
	for l, err := range a.load(ctx, newestFirst(segments)) {
		switch {
		case err != nil:
			return err
		case l.unusable != nil:
			r.addUnusable(l)
		default:
			if err := r.take(l); err != nil {
				return err
			}
		}
	}
	r.skipTo(r.base.Revision)
	if r.fault == nil {
		return nil
	}
	if r.good.Revision <= r.base.Revision {
		r.good = r.base.WholeSecond()
	}
	return a.addNearest(ctx, r.fault, r.good, r.lastBad)
}

func (r *reverseReplay) addUnusable(l loaded) {
	r.unusable = append(r.unusable, l)
	// Without this segment, a removed user could come back.
	if l.HasAuth && l.After < r.target && comparePoints(l.Point(), r.base) > 0 {
		r.fail(l.unusable, l.After, l.Last+1)
	}
}

func (r *reverseReplay) fail(fault *TargetError, good, lastBad int64) {
	if r.fault == nil || good < r.good.Revision {
		r.fault = fault
		r.good = Point{Timeline: r.base.Timeline, Revision: good}
	}
	r.lastBad = max(r.lastBad, lastBad)
}

// skipTo moves down to revision. Skipping any revision is a fault, because no remaining segment contains it.
func (r *reverseReplay) skipTo(revision int64) {
	if revision >= r.next {
		return
	}
	fault, lastBad := targetErrorf(ErrMissing, "no object has %s", formatRevisions(revision, r.next)), r.next
	for _, l := range r.unusable {
		if l.After < r.next && l.Last > revision {
			fault = l.unusable
			lastBad = max(lastBad, l.Last)
		}
	}
	r.fail(fault, revision, lastBad)
	r.next = revision
}

func (r *reverseReplay) take(l loaded) error {
	r.skipTo(max(l.Last, r.base.Revision))
	r.emitted = slices.DeleteFunc(r.emitted, func(c Change) bool { return c.Revision > l.Last })
	for _, c := range slices.Backward(l.changes) {
		if c.Revision <= r.base.Revision || c.Revision > r.target {
			continue
		}
		if c.Revision == r.good.Revision {
			r.good.Time = c.Time
		}
		if err := r.takeChange(c, l.Name); err != nil {
			return err
		}
	}
	for _, s := range slices.Backward(l.samples) {
		r.onSample(s)
	}
	return nil
}

func (r *reverseReplay) takeChange(c Change, segment string) error {
	if c.Revision > r.next {
		if first := r.emitted[r.emitted[0].Revision-c.Revision]; !c.hasRowsOf(first) {
			r.fail(targetErrorf(ErrDiverged, "revision %d in %s differs from its other copy, so the members disagree", c.Revision, segment),
				c.Revision-1, c.Revision)
		}
		return nil
	}
	r.next--
	r.emitted = append(r.emitted, c)
	if r.fault != nil {
		return nil //nolint:nilerr // r.fault keeps it
	}
	return r.onChange(c)
}

// Check reads all segments of a plan, and returns the error that Merge would find in them.
func (a Archive) Check(ctx context.Context, p Plan) error {
	r := reverseReplay{base: p.Base.Point, target: p.Revision, onChange: func(Change) error { return nil }, onSample: func(sample) {}}
	return r.run(ctx, a, p.Segments)
}

// Changes yields each change in the segments once, newest first. After a TargetError, the caller may continue with the next segment.
func (a Archive) Changes(ctx context.Context, segments []Segment) iter.Seq2[Change, error] {
	segments = slices.DeleteFunc(newestFirst(segments), func(s Segment) bool { return s.After == s.Last })
	return func(yield func(Change, error) bool) {
		oldest := int64(math.MaxInt64)
		for l, err := range a.load(ctx, segments) {
			if l.unusable != nil {
				err = cmp.Or[error](err, l.unusable)
			}
			if err != nil && !yield(Change{}, err) {
				return
			}
			for _, c := range slices.Backward(l.changes) {
				if c.Revision < oldest && !yield(c, nil) {
					return
				}
				oldest = min(oldest, c.Revision)
			}
		}
	}
}
