package archive

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// Listings are held in memory, so their size is limited.
const (
	maxTimelines     = 10_000
	maxFolderObjects = 1_000_000  // of one folder: a base for each minute of almost two years
	maxSegments      = 10_000_000 // of one request: more than seven months at the default period
)

// list returns the objects that parse accepts. It includes deleted objects that still have a version, so that an archive under Object
// Lock survives a malicious deletion.
func list[T any](ctx context.Context, in store.Folder, l store.Listing, parse func(store.Object) (T, bool)) ([]T, error) {
	l.Hidden = true
	return listVisible(ctx, in, l, parse)
}

// listVisible is like list, but much cheaper in a bucket with many versions.
func listVisible[T any](ctx context.Context, in store.Folder, l store.Listing, parse func(store.Object) (T, bool)) (all []T, err error) {
	for o, err := range in.List(ctx, l) {
		if err != nil {
			return nil, err
		}
		if item, valid := parse(o); valid {
			all = append(all, item)
		}
		if len(all) > maxFolderObjects {
			return nil, targetErrorf(ErrOverLimit, "%s/%s has more than %d objects", in.URI(), l.Prefix, maxFolderObjects)
		}
	}
	return all, nil
}

// inParallel calls request for each item, and returns the results in their order.
func inParallel[T, R any](ctx context.Context, items []T, request func(context.Context, T) (R, error)) ([]R, error) {
	results := make([]R, len(items))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelRequests)
	for i, item := range items {
		group.Go(func() (err error) {
			if err = ctx.Err(); err == nil {
				results[i], err = request(ctx, item)
			}
			return err
		})
	}
	return results, group.Wait()
}

func (a Archive) timelineIDs(ctx context.Context) ([]string, error) {
	ids, err := list(ctx, a.Folder, store.Listing{Prefix: rootFolder, Shallow: true}, parseTimelineID)
	if len(ids) > maxTimelines {
		return nil, targetErrorf(ErrOverLimit, "%s has more than %d timelines", a.Folder.URI(), maxTimelines)
	}
	return ids, err
}

func parseTimelineID(o store.Object) (string, bool) {
	id := path.Base(o.Name)
	return id, strings.HasSuffix(o.Name, "/") && isTimelineID(id)
}

// hours returns the hours for which a timeline has a folder, oldest first.
func (a Archive) hours(ctx context.Context, timeline string) ([]time.Time, error) {
	return a.listHours(ctx, store.Listing{Prefix: logFolder(timeline), Shallow: true, Hidden: true})
}

// currentHours leaves out the hours that have only deleted segments.
func (a Archive) currentHours(ctx context.Context, timeline string) ([]time.Time, error) {
	return a.listHours(ctx, store.Listing{Prefix: logFolder(timeline), Shallow: true})
}

func (a Archive) listHours(ctx context.Context, l store.Listing) ([]time.Time, error) {
	all, err := listVisible(ctx, a.Folder, l, func(o store.Object) (time.Time, bool) {
		hour, err := time.Parse(hourLayout, path.Base(o.Name))
		return hour, err == nil
	})
	slices.SortFunc(all, time.Time.Compare)
	return all, err
}

// Segments returns the segments of a timeline from a time on, in the order of their last revisions.
func (a Archive) Segments(ctx context.Context, timeline string, since time.Time) ([]Segment, error) {
	return a.segmentsBetween(ctx, timeline, since, time.Time{})
}

// segmentsBetween stops after the hour of until, unless that is zero.
func (a Archive) segmentsBetween(ctx context.Context, timeline string, since, until time.Time) ([]Segment, error) {
	hours, err := a.hours(ctx, timeline)
	if err != nil {
		return nil, err
	}
	hours = slices.DeleteFunc(hours, func(hour time.Time) bool {
		isTooLate := !until.IsZero() && hour.After(until)
		return hour.Before(since.Truncate(time.Hour)) || isTooLate
	})
	var count atomic.Int64
	byHour, err := inParallel(ctx, hours, func(ctx context.Context, hour time.Time) ([]Segment, error) {
		l := store.Listing{Prefix: hourFolder(timeline, hour)}
		if since.After(hour) {
			l.After = timePrefix(timeline, since)
		}
		found, err := list(ctx, a.Folder, l, ParseSegment)
		if count.Add(int64(len(found))) > maxSegments {
			return nil, targetErrorf(ErrOverLimit, "timeline %s has more than %d segments in the requested period", timeline, maxSegments)
		}
		return found, err
	})
	if err != nil {
		return nil, err
	}
	all := slices.DeleteFunc(slices.Concat(byHour...), func(s Segment) bool { return s.Time.Before(since) })
	slices.SortStableFunc(all, compareSegments)
	return all, nil
}

// LastSegment returns the newest segment of a timeline. It lists the last non-empty hour, and also the hour before, because the last hour
// may only have segments of a lagging archiver. It stops there, because some stores keep listing thousands of emptied hour folders.
func (a Archive) LastSegment(ctx context.Context, timeline string) (s Segment, found bool, err error) {
	hours, err := a.hours(ctx, timeline)
	if err != nil {
		return Segment{}, false, err
	}
	for i, listed := len(hours)-1, 0; i >= 0 && listed < 2; i-- {
		segments, err := list(ctx, a.Folder, store.Listing{Prefix: hourFolder(timeline, hours[i])}, ParseSegment)
		if err != nil {
			return Segment{}, false, err
		}
		if len(segments) > 0 {
			s = slices.MaxFunc(append(segments, s), compareSegments)
			found = true
		}
		if found {
			listed++
		}
	}
	return s, found, nil
}

// Bases returns the base snapshots of a timeline that still exist, oldest first.
func (a Archive) Bases(ctx context.Context, timeline string) ([]Base, error) {
	_, existing, err := a.listBases(ctx, timeline)
	return existing, err
}

func (a Archive) listBases(ctx context.Context, timeline string) (recorded, existing []Base, err error) {
	// List the records first. A record is written after its snapshot, so a missing snapshot then means deleted, not still uploading.
	recorded, err = list(ctx, a.Folder, store.Listing{Prefix: baseFolder(timeline)}, parseBase)
	if err != nil || len(recorded) == 0 {
		return nil, nil, err
	}
	slices.SortFunc(recorded, func(x, y Base) int { return comparePoints(x.Point, y.Point) })
	snapshots, err := a.snapshotsOf(ctx, recorded)
	if err != nil {
		return nil, nil, err
	}
	for _, b := range slices.Backward(recorded) {
		if snapshot, exists := snapshots[b.Snapshot.Name]; exists {
			existing = append(existing, Base{b.Point, snapshot})
			delete(snapshots, snapshot.Name) // an older record of this name describes a snapshot that was replaced
		}
	}
	slices.Reverse(existing)
	return recorded, existing, nil
}

// snapshotsOf returns the existing snapshots of some bases, by name. The prefix may have any number of other objects.
func (a Archive) snapshotsOf(ctx context.Context, bases []Base) (map[string]store.Object, error) {
	isWanted, snapshots := map[string]bool{}, map[string]store.Object{}
	for _, b := range bases {
		isWanted[b.Snapshot.Name] = true
	}
	for o, err := range a.Folder.List(ctx, store.Listing{Shallow: true, Hidden: true}) {
		if err != nil {
			return nil, err
		}
		if isWanted[o.Name] {
			snapshots[o.Name] = o
		}
	}
	return snapshots, nil
}

// TimelineSummary has the start, the end and the base snapshots of a timeline. Unlike a History, it takes only a few requests to read.
type TimelineSummary struct {
	Timeline
	Bases []Base
	// End is the last recorded point. A gap may keep it from being restored.
	End Point
	// Ended means that the cluster has stopped at End.
	Ended bool
}

// Timelines returns all timelines, oldest first.
func (a Archive) Timelines(ctx context.Context) ([]TimelineSummary, error) {
	return a.TimelinesFor(ctx, "")
}

// TimelinesFor is like Timelines. If named is a timeline ID, an unreadable JSON record of any other timeline is not an error.
func (a Archive) TimelinesFor(ctx context.Context, named string) ([]TimelineSummary, error) {
	ids, err := a.timelineIDs(ctx)
	if err != nil {
		return nil, err
	}
	all, err := inParallel(ctx, ids, func(ctx context.Context, id string) (TimelineSummary, error) {
		timeline, err := a.readTimeline(ctx, id)
		if isOther := named != "" && !isSameID(id, named); err != nil && (!isOther || !shouldTryOtherVersion(err)) {
			return TimelineSummary{}, err
		}
		return a.summarizeTimeline(ctx, timeline)
	})
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(o TimelineSummary) bool { return o.Start.IsZero() }) // some stores keep empty folders
	slices.SortStableFunc(all, func(x, y TimelineSummary) int { return x.Start.Compare(y.Start) })
	for i := range all {
		all[i].capEndAtRestore(all[i+1:])
	}
	return all, nil
}

// capEndAtRestore caps End.Time at the start of a timeline restored from End. A stopped cluster keeps renewing its end record, which would
// otherwise look as if both clusters had run concurrently.
func (o *TimelineSummary) capEndAtRestore(newer []TimelineSummary) {
	for _, child := range newer {
		if o.Ended && child.Parent == o.ID && child.ParentRevision == o.End.Revision && child.Start.Before(o.End.Time) {
			o.End.Time = child.Start
		}
	}
}

func (a Archive) summarizeTimeline(ctx context.Context, timeline Timeline) (TimelineSummary, error) {
	id := timeline.ID
	recorded, existing, err := a.listBases(ctx, id)
	if err != nil {
		return TimelineSummary{}, err
	}
	last, found, err := a.LastSegment(ctx, id)
	if err != nil {
		return TimelineSummary{}, err
	}
	o := TimelineSummary{Timeline: timeline, Bases: existing, End: Point{Timeline: id}}
	for _, b := range recorded {
		o.include(b.Point)
	}
	if found {
		o.include(last.Point())
	}
	o.Ended = last.End && last.Last == o.End.Revision
	return o, nil
}

func (o *TimelineSummary) include(p Point) {
	if o.Start.IsZero() || p.Time.Before(o.Start) {
		o.Start = p.Time
	}
	if comparePoints(p, o.End) > 0 {
		o.End = p
	}
}

// HighestRevision returns the highest known revision of the timeline. A restored cluster must start above it, or clients would mistake
// new revisions for ones they have already seen.
func (o TimelineSummary) HighestRevision() int64 { return max(o.End.Revision, o.ParentRevision) }
