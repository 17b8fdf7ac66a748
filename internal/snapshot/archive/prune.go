package archive

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Pruned describes what Prune has deleted.
type Pruned struct {
	Segments int
	Bytes    int64
	// NeededKeys are the keys of the segments that a restore can still use.
	NeededKeys []encryption.KeyName
}

// PruneFor prunes or erases the timelines of the cluster in the settings.
func (a Archive) PruneFor(ctx context.Context, s task.ArchiveSettings) (Pruned, error) {
	all, err := a.Timelines(ctx)
	if err != nil {
		return Pruned{}, err
	}
	if err := a.requireWarmRecords(ctx, all, s.Timelines); err != nil {
		return Pruned{}, err
	}
	isOwn := Owner{Namespace: s.Namespace, Name: s.Cluster, UID: s.ClusterUID, Timelines: s.Timelines}.Among(all)
	if s.Erase { // spare the timelines of which a user has kept a snapshot
		return Pruned{}, a.Erase(ctx, func(o TimelineSummary) bool { return isOwn(o) && len(visible(o.Bases)) == 0 })
	}
	return a.Prune(ctx, s.KeepSince, s.Avoid, isOwn)
}

// requireWarmRecords fails if one of these timelines has a cold record. Its owner is then unknown, so pruning would skip it in silence.
func (a Archive) requireWarmRecords(ctx context.Context, all []TimelineSummary, ids []string) error {
	for _, o := range all {
		if o.Name != "" || !slices.Contains(ids, o.ID) {
			continue
		}
		if _, err := readRecord(ctx, a, timelineName(o.ID), maxFactsBytes, Timeline.check); errors.Is(err, store.ErrCold) {
			return err
		}
	}
	return nil
}

// Prune deletes the base records of deleted snapshots, and the segments that only points older than the given time need, oldest first. With
// a zero time, all points since the oldest snapshot stay restorable. It deletes no snapshot, and does not rely on those in avoid.
//
// Only the chosen timelines are pruned. Each keeps its last segment and record, which preserve its highest revision.
func (a Archive) Prune(ctx context.Context, before time.Time, avoid []string, isChosen func(TimelineSummary) bool) (Pruned, error) {
	timelines, err := a.Timelines(ctx)
	if err != nil {
		return Pruned{}, err
	}
	timelines = slices.DeleteFunc(timelines, func(o TimelineSummary) bool { return !isChosen(o) })
	var p Pruned
	for i, o := range timelines {
		r := retention{TimelineSummary: o, before: before}
		r.anchor, r.hasAnchor = anchorOf(o.Bases, before, avoid)
		if before.IsZero() && !r.hasAnchor {
			r.before = oldestBaseTime(timelines[i+1:])
		}
		if err := a.pruneSegments(ctx, r, &p); err != nil {
			return p, err
		}
		if err := errors.Join(a.pruneRecords(ctx, r), a.pruneSpecs(ctx, r)); err != nil {
			return p, err
		}
	}
	return p, nil
}

// anchorOf returns the base snapshot after which all segments are retained: the newest usable one before the retention window, or else
// the oldest one.
func anchorOf(bases []Base, before time.Time, avoid []string) (Base, bool) {
	// Ignore deleted snapshots, because the store may expire their noncurrent versions at any time.
	good := visible(without(bases, avoid))
	if before.IsZero() && len(good) > 0 {
		return good[0], true
	}
	if b, found := newestBase(good, func(b Base) bool { return !b.Time.After(before) }); found {
		return b, true
	}
	return baseFrom(bases, 0)
}

func oldestBaseTime(timelines []TimelineSummary) time.Time {
	for _, o := range timelines {
		if len(o.Bases) > 0 {
			return o.Bases[0].Time
		}
	}
	return time.Time{}
}

// retention decides what a timeline keeps.
type retention struct {
	TimelineSummary
	before    time.Time
	anchor    Base
	hasAnchor bool
}

// hasExpired reports whether an object that ends at a point is of no more use.
func (r retention) hasExpired(p Point) bool {
	if !r.hasAnchor {
		return p.Time.Before(r.before)
	}
	// A segment of the anchor's revision may have users that changed while the snapshot was taken.
	isInAnchor := comparePoints(p, Point{Revision: r.anchor.Revision, Time: r.anchor.Time.Add(-margin)}) < 0
	return isInAnchor && (r.before.IsZero() || p.Time.Before(r.before))
}

func (a Archive) pruneSegments(ctx context.Context, r retention, p *Pruned) error {
	last, _, err := a.LastSegment(ctx, r.ID)
	if err != nil {
		return err
	}
	hours, err := a.currentHours(ctx, r.ID)
	if err != nil {
		return err
	}
	for _, hour := range hours {
		segments, err := list(ctx, a.Folder, store.Listing{Prefix: hourFolder(r.ID, hour)}, ParseSegment)
		if err != nil {
			return err
		}
		var expired []string
		var bytes int64
		for _, s := range segments {
			if !r.hasExpired(s.Point()) {
				p.NeededKeys = addKey(p.NeededKeys, s.Key)
			} else if s.HiddenVersion == "" && compareSegments(s, last) < 0 {
				expired = append(expired, s.Name)
				bytes += s.Bytes
			}
		}
		if err := a.deleteAll(ctx, expired); err != nil {
			return err
		}
		p.Segments += len(expired)
		p.Bytes += bytes
	}
	return a.addKeysOfDeletedHours(ctx, r, hours, p)
}

// addKeysOfDeletedHours adds the keys of the segments that somebody else has deleted, because a restore reads their versions.
// It goes back only to the newest hour that has expired: a bucket may keep the versions of pruned hours for years.
func (a Archive) addKeysOfDeletedHours(ctx context.Context, r retention, current []time.Time, p *Pruned) error {
	hours, err := a.hours(ctx, r.ID)
	if err != nil {
		return err
	}
	for _, hour := range slices.Backward(hours) {
		if _, isCurrent := slices.BinarySearchFunc(current, hour, time.Time.Compare); isCurrent {
			continue
		}
		segments, err := list(ctx, a.Folder, store.Listing{Prefix: hourFolder(r.ID, hour)}, ParseSegment)
		if err != nil {
			return err
		}
		needed := slices.DeleteFunc(slices.Clone(segments), func(s Segment) bool { return r.hasExpired(s.Point()) })
		if len(segments) > 0 && len(needed) == 0 {
			break
		}
		for _, s := range needed {
			p.NeededKeys = addKey(p.NeededKeys, s.Key)
		}
	}
	return nil
}

func (a Archive) pruneRecords(ctx context.Context, r retention) error {
	visible := map[string]bool{}
	for _, b := range r.Bases {
		visible[b.name()] = b.Snapshot.HiddenVersion == ""
	}
	expired, err := list(ctx, a.Folder, store.Listing{Prefix: baseFolder(r.ID)}, func(o store.Object) (string, bool) {
		b, valid := parseBase(o)
		return o.Name, valid && o.HiddenVersion == "" && !visible[o.Name] && r.hasExpired(b.Point) && comparePoints(b.Point, r.End) < 0
	})
	if err != nil {
		return err
	}
	return a.deleteAll(ctx, expired)
}

func (a Archive) deleteAll(ctx context.Context, names []string) error {
	_, err := inParallel(ctx, names, func(ctx context.Context, name string) (struct{}, error) {
		return struct{}{}, a.Folder.Delete(ctx, name)
	})
	return err
}
