package archive

import (
	"cmp"
	"context"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

// Window is a period in which each revision can be restored.
type Window struct {
	From Point `json:"from"`
	To   Point `json:"to"`
}

// Gap is a range of revisions that no segment contains: from After, exclusive, to ResumedAt, inclusive.
type Gap struct {
	After     Point `json:"after"`
	ResumedAt int64 `json:"resumedAt"`
	// MissedByArchiver means that the archiver never got these revisions, and marked the gap. Otherwise their segments were lost later.
	MissedByArchiver bool `json:"recorded"`
	// ClosedBy is the first base snapshot after the gap, or nil.
	ClosedBy *Point `json:"closedBy,omitempty"`
}

// String returns the cause of the gap.
func (g Gap) String() string {
	if g.MissedByArchiver {
		return "the archiver has missed " + formatRevisions(g.After.Revision, g.ResumedAt)
	}
	return "no object has " + formatRevisions(g.After.Revision, g.ResumedAt)
}

// GapAfter returns the gap that has the revision after a point.
func GapAfter(gaps []Gap, p Point) (Gap, bool) {
	for _, g := range gaps {
		if g.After.Timeline == p.Timeline && g.After.Revision <= p.Revision && p.Revision < g.ResumedAt {
			return g, true
		}
	}
	return Gap{}, false
}

// History describes what is restorable from a timeline, based on the object names and the base records.
type History struct {
	Windows  []Window `json:"windows"`
	Gaps     []Gap    `json:"gaps,omitempty"`
	Segments int      `json:"segments"`
	// Hidden counts the segments that were deleted, but still have a version.
	Hidden int `json:"hiddenSegments,omitempty"`
	// Bytes and Keys are the size of the segments, and the keys that they are encrypted for.
	Bytes int64                `json:"segmentBytes"`
	Keys  []encryption.KeyName `json:"keys,omitempty"`
	// Obstacles say why the reader cannot use some objects. The windows leave those out.
	Obstacles []string `json:"obstacles,omitempty"`
}

// History lists a whole timeline.
func (a Archive) History(ctx context.Context, timeline string) (History, error) {
	s := Survey{Timeline: timeline}
	err := s.Update(ctx, a)
	return s.History(), err
}

func (a Archive) historyWith(ctx context.Context, timeline string, bases []Base) (History, error) {
	s := Survey{Timeline: timeline}
	err := s.updateWith(ctx, a, bases)
	return s.History(), err
}

func addKey(sorted []encryption.KeyName, key encryption.KeyName) []encryption.KeyName {
	if at, found := slices.BinarySearch(sorted, key); !found && key != "" {
		return slices.Insert(sorted, at, key)
	}
	return sorted
}

// run is a contiguous range of archived revisions, from after+1 to end.
type run struct {
	after    int64
	end      Point
	afterGap bool
}

func runsOf(segments []Segment) []run {
	all := make([]run, len(segments))
	for i, s := range segments {
		all[i] = run{s.After, s.Point(), s.AfterGap}
	}
	return joinRuns(all)
}

// joinRuns merges adjacent and overlapping runs: 1-5, 4-8 and 12-15 become 1-8 and 12-15.
func joinRuns(parts []run) (joined []run) {
	slices.SortFunc(parts, func(x, y run) int { return cmp.Compare(x.after, y.after) })
	for _, part := range parts {
		if len(joined) == 0 || part.after > joined[len(joined)-1].end.Revision {
			joined = append(joined, part)
		}
		last := &joined[len(joined)-1]
		if part.afterGap && part.after == last.after {
			last.afterGap = true
		}
		if comparePoints(part.end, last.end) > 0 {
			last.end = part.end
		}
	}
	return joined
}

// reach returns the last point that can be replayed from a point without a gap.
func reach(runs []run, from Point) Point {
	for _, r := range runs {
		if r.after <= from.Revision && comparePoints(r.end, from) > 0 {
			return r.end
		}
	}
	return from
}

func windowsOf(runs []run, bases []Base) (all []Window) {
	for _, b := range bases {
		if len(all) == 0 || b.Revision > all[len(all)-1].To.Revision {
			all = append(all, Window{From: b.Point})
		}
		all[len(all)-1].To = reach(runs, b.Point)
	}
	return all
}

// Gaps returns the gaps between segments, oldest first. One archiver can fill the gap of another.
func Gaps(segments []Segment, bases []Base) []Gap { return gapsOf(runsOf(segments), bases) }

func gapsOf(runs []run, bases []Base) (all []Gap) {
	for i := 1; i < len(runs); i++ {
		gap := Gap{After: runs[i-1].end, ResumedAt: runs[i].after, MissedByArchiver: runs[i].afterGap}
		if b, found := baseFrom(bases, gap.ResumedAt); found {
			gap.ClosedBy = &b.Point
		}
		all = append(all, gap)
	}
	return all
}

// baseFrom returns the oldest base at or after a revision.
func baseFrom(bases []Base, revision int64) (Base, bool) {
	if i := slices.IndexFunc(bases, func(b Base) bool { return b.Revision >= revision }); i >= 0 {
		return bases[i], true
	}
	return Base{}, false
}

// newestBase returns the newest base snapshot that matches.
func newestBase(bases []Base, matches func(Base) bool) (Base, bool) {
	for _, b := range slices.Backward(bases) {
		if matches(b) {
			return b, true
		}
	}
	return Base{}, false
}

func without(bases []Base, snapshots []string) []Base {
	return slices.DeleteFunc(slices.Clone(bases), func(b Base) bool { return slices.Contains(snapshots, b.Snapshot.Name) })
}
