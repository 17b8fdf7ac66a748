package archive

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// This file finds the timeline that contains a restore target, and explains why a target cannot be restored. One prefix can hold several
// timelines, because every restore starts a new one. If timeline A ran until 10:00 and B was restored from it at 10:05, the target 09:30
// selects A, and a target without a time selects B. If the choice is ambiguous, the user has to name the timeline.

// Target is the point that a user wants to restore. Without Time and Revision, it is the end of the archive.
type Target struct {
	// Time selects the last revision that an archiver had seen by then. If Revision is set too, Revision selects the keys, and Time
	// only excludes later changes of leases and users.
	Time     time.Time
	Revision int64
	// Timeline is required if several timelines match.
	Timeline string
	// CurrentTimeline is the current timeline of the EtcdCluster that the user named, or empty. That cluster's timelines are preferred to
	// those of other clusters in the prefix.
	CurrentTimeline string
	// Avoid names damaged snapshots. The restore replays from an older snapshot instead.
	Avoid []string
}

// TargetOf converts the target in a spec.
func TargetOf(until v1alpha2.ArchiveTarget) Target {
	t := Target{Revision: until.Revision, Timeline: until.Timeline}
	if until.Time != nil {
		t.Time = until.Time.Time
	}
	return t
}

// String returns the target for messages.
func (t Target) String() string {
	switch {
	case t.IsEnd():
		return "the end"
	case t.Revision != 0:
		return fmt.Sprintf("revision %d", t.Revision)
	}
	return formatTime(t.Time)
}

// IsEnd reports whether the target names neither a time nor a revision.
func (t Target) IsEnd() bool { return t.Revision == 0 && t.Time.IsZero() }

// distance is positive if the target comes after p, and negative if it comes before. The unit is revisions if Revision is set, and
// nanoseconds otherwise.
func (t Target) distance(p Point) int64 {
	if t.Revision != 0 {
		return t.Revision - p.Revision
	}
	return int64(t.Time.Sub(p.Time))
}

func (t Target) isIn(w Window) bool { return t.distance(w.From) >= 0 && t.distance(w.To) <= 0 }

// Select returns the timeline with this ID, or all timelines for "". Unlike Timelines, it returns an error if there is none.
func (a Archive) Select(ctx context.Context, timeline string) ([]TimelineSummary, error) {
	all, err := a.requireTimelines(ctx, timeline)
	if err != nil {
		return nil, err
	}
	return filterByID(all, timeline)
}

func (a Archive) requireTimelines(ctx context.Context, named string) ([]TimelineSummary, error) {
	all, err := a.TimelinesFor(ctx, named)
	if err == nil && len(all) == 0 {
		return nil, a.explainEmpty(ctx)
	}
	return all, err
}

func isSameID(a, b string) bool { return strings.TrimLeft(a, "0") == strings.TrimLeft(b, "0") }

// filterByID returns only the timeline with this ID, or all timelines for "".
func filterByID(all []TimelineSummary, timeline string) ([]TimelineSummary, error) {
	if timeline == "" {
		return all, nil
	}
	for _, o := range all {
		if isSameID(o.ID, timeline) {
			return []TimelineSummary{o}, nil
		}
	}
	return nil, timelineChoiceError(ErrNoTimeline, all)
}

// overlapTolerance is how long consecutive timelines may appear to overlap because of clock skew.
const overlapTolerance = time.Minute

// candidates returns the timelines that may contain the target. all must be sorted oldest first, and not be empty.
//
// Several results mean that the target is ambiguous. Even a single match is ambiguous if the prefix has unrelated data that the user
// may have meant. Those timelines are then returned too, unless the match belongs to the cluster that the user named.
func (t Target) candidates(all []TimelineSummary) []TimelineSummary {
	newest := all[len(all)-1]
	if own := t.namedClusterCandidates(all); len(own) == 1 {
		return own
	}
	matching := slices.DeleteFunc(slices.Clone(all), func(o TimelineSummary) bool { return !t.mightBeIn(o, newest) })
	if len(matching) != 1 || len(matching[0].Bases) == 0 {
		return matching
	}
	chosen := matching[0]
	lineage := lineageOf(all, chosen.ID)
	for _, o := range all {
		// After a disaster, a GitOps tool may recreate the cluster empty, or from an old snapshot. Its timeline must not hide the earlier data.
		hasUnrelatedData := len(o.Bases) > 0 && !o.Start.After(chosen.Start) && !o.isAmong(lineage)
		if hasUnrelatedData || o.ranConcurrentlyWith(chosen) {
			matching = append(matching, o)
		}
	}
	return matching
}

// namedClusterCandidates returns the timelines that may contain the target, among those of the EtcdCluster that the user named.
func (t Target) namedClusterCandidates(all []TimelineSummary) []TimelineSummary {
	i := slices.IndexFunc(all, func(o TimelineSummary) bool { return o.ID == t.CurrentTimeline })
	if i < 0 {
		return nil
	}
	own := all[i]
	if t.mightBeIn(own, own) {
		return []TimelineSummary{own}
	}
	return slices.DeleteFunc(slices.Clone(all), func(o TimelineSummary) bool { return !o.isSameCluster(own.Timeline) || !t.mightBeIn(o, own) })
}

// mightBeIn reports whether the target lies in the range of timeline o, ignoring gaps. The end of the archive is in the newest timeline,
// or in any timeline that was still written after the newest one began.
func (t Target) mightBeIn(o, newest TimelineSummary) bool {
	switch {
	case t.IsEnd():
		return o.ID == newest.ID || o.End.Time.After(newest.Start.Add(overlapTolerance))
	case t.Revision != 0:
		return len(o.Bases) > 0 && t.isIn(Window{o.Bases[0].Point, o.End})
	}
	return t.isIn(Window{Point{Time: o.Start}, o.End})
}

// timelineChoiceError returns an error that lists the timelines for the user to choose from.
func timelineChoiceError(cause error, timelines []TimelineSummary) error {
	var texts []string
	for _, o := range timelines {
		origin := "not restored from another"
		if isTimelineID(o.Parent) {
			origin = "restored from " + o.Parent
		}
		if o.Name != "" {
			origin = fmt.Sprintf("of %q, %s", o.Namespace+"/"+o.Name, origin)
		}
		texts = append(texts, fmt.Sprintf("%s (%s, from %s to revision %d at %s)", o.ID, origin, formatTime(o.Start), o.End.Revision,
			formatTime(later(o.End.Time, o.Start))))
	}
	return targetErrorf(cause, "name the timeline %s", strings.Join(texts, " or "))
}

// explainUnrestorable returns the error for a target outside all restorable windows of these timelines. It suggests the nearest restorable
// points.
func (a Archive) explainUnrestorable(ctx context.Context, t Target, timelines []TimelineSummary) error {
	var before, after []Point
	var gaps []Gap
	for _, o := range timelines {
		h, err := a.historyWith(ctx, o.ID, o.Bases)
		if err != nil {
			return err
		}
		gaps = append(gaps, h.Gaps...)
		for _, w := range h.Windows {
			if t.distance(w.From) >= 0 {
				before = append(before, w.To)
			} else {
				after = append(after, w.From)
			}
		}
	}
	byDistance := func(x, y Point) int { return cmp.Compare(t.distance(x), t.distance(y)) }
	e := targetErrorf(ErrBeforeStart, "%s cannot be restored", t)
	if len(before) > 0 {
		last := slices.MinFunc(before, byDistance)
		e = t.errorAfter(last, gaps)
		e.Nearest = []Point{last}
		if !slices.ContainsFunc(timelines, func(o TimelineSummary) bool { return t.distance(o.End) <= 0 }) {
			e.Cause = ErrAfterEnd
		}
	}
	if len(after) > 0 {
		e.Nearest = append(e.Nearest, slices.MaxFunc(after, byDistance).WholeSecond())
	}
	return e
}

// errorAfter returns the error for a target beyond last, which is the end of a restorable window.
func (t Target) errorAfter(last Point, gaps []Gap) *TargetError {
	switch gap, found := GapAfter(gaps, last); {
	case !found:
		return targetErrorf(ErrGap, "%s cannot be restored", t)
	case gap.MissedByArchiver:
		return targetErrorf(ErrGap, "%s cannot be restored, because %s", t, gap)
	default:
		return targetErrorf(ErrMissing, "%s cannot be restored, because %s", t, gap)
	}
}

// formatRevisions formats the range from after+1 to last for a message.
func formatRevisions(after, last int64) string {
	if last == after+1 {
		return fmt.Sprintf("revision %d", last)
	}
	return fmt.Sprintf("revisions %d to %d", after+1, last)
}

// WholeSecond rounds the time up to a full second. Use it to print the start of a restorable window: a time that is rounded down
// would lie before the window.
func (p Point) WholeSecond() Point {
	p.Time = roundUp(p.Time, time.Second)
	return p
}
