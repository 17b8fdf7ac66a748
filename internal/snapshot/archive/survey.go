package archive

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Survey is a cached listing of one timeline, from which it derives what is restorable. It keeps a summary for each hour, so that an
// update needs few requests. Set Timeline, and call Update first.
type Survey struct {
	Timeline string

	reader    task.Reader
	bases     []Base                               // all whose snapshots exist
	artifacts map[string]v1alpha2.SnapshotArtifact // by the name of the record; a damaged record is missing
	cold      map[string]bool                      // by the name of the record; a base that was not tried is missing
	hours     map[time.Time]hourSummary

	isColdStale bool
}

type hourSummary struct {
	runs             map[encryption.KeyName][]run
	segments, hidden int
	bytes            int64
	isStale, isCold  bool
}

// Update lists the snapshots, the newest known hour, and the hours that are new or invalidated.
func (s *Survey) Update(ctx context.Context, a Archive) error {
	bases, err := a.Bases(ctx, s.Timeline)
	if err != nil {
		return err
	}
	return s.updateWith(ctx, a, bases)
}

func (s *Survey) updateWith(ctx context.Context, a Archive, bases []Base) error {
	artifacts, err := s.readArtifacts(ctx, a, bases)
	if err != nil {
		return err
	}
	hours, err := a.hours(ctx, s.Timeline)
	if err != nil {
		return err
	}
	var newest time.Time
	for hour := range s.hours {
		newest = later(newest, hour)
	}
	summaries, err := inParallel(ctx, hours, func(ctx context.Context, hour time.Time) (hourSummary, error) {
		if known, exists := s.hours[hour]; exists && !known.isStale && hour.Before(newest) {
			return known, nil
		}
		segments, err := list(ctx, a.Folder, store.Listing{Prefix: hourFolder(s.Timeline, hour)}, ParseSegment)
		return summarize(segments, a.checkWarm(ctx, segments) != nil), err
	})
	if err != nil {
		return err
	}
	s.reader = a.Reader
	s.bases = bases
	s.cold = s.tryCold(ctx, a, bases)
	s.isColdStale = false
	s.artifacts = artifacts
	s.hours = map[time.Time]hourSummary{}
	for i, hour := range hours {
		s.hours[hour] = summaries[i]
	}
	return nil
}

// readArtifacts reads each record once, because records never change.
func (s *Survey) readArtifacts(ctx context.Context, a Archive, bases []Base) (map[string]v1alpha2.SnapshotArtifact, error) {
	found, err := inParallel(ctx, bases, func(ctx context.Context, b Base) (*v1alpha2.SnapshotArtifact, error) {
		if known, exists := s.artifacts[b.name()]; exists {
			return &known, nil
		}
		record, err := a.ReadBase(ctx, b)
		if errors.Is(err, ErrDamaged) || errors.Is(err, store.ErrCold) || errors.Is(err, store.ErrNotFound) {
			return nil, nil
		}
		return &record.Artifact, err
	})
	artifacts := map[string]v1alpha2.SnapshotArtifact{}
	for i, artifact := range found {
		if artifact != nil {
			artifacts[bases[i].name()] = *artifact
		}
	}
	return artifacts, err
}

// tryCold finds out which bases with a cold storage class cannot be read. It tries each once, until InvalidateAll.
func (s *Survey) tryCold(ctx context.Context, a Archive, bases []Base) map[string]bool {
	bases = slices.DeleteFunc(slices.Clone(bases), func(b Base) bool { return !b.Snapshot.MayBeCold })
	results, _ := inParallel(ctx, bases, func(ctx context.Context, b Base) (bool, error) {
		if isCold, isTried := s.cold[b.name()]; isTried && !s.isColdStale {
			return isCold, nil
		}
		return store.CheckWarm(ctx, a.Folder, b.Snapshot) != nil, nil
	})
	cold := map[string]bool{}
	for i, b := range bases {
		cold[b.name()] = results[i]
	}
	return cold
}

func summarize(segments []Segment, isCold bool) hourSummary {
	h := hourSummary{runs: map[encryption.KeyName][]run{}, segments: len(segments), isCold: isCold}
	for _, s := range segments {
		h.runs[s.Key] = append(h.runs[s.Key], run{s.After, s.Point(), s.AfterGap})
		h.bytes += s.Bytes
		if s.HiddenVersion != "" {
			h.hidden++
		}
	}
	for key, runs := range h.runs {
		h.runs[key] = joinRuns(runs)
	}
	return h
}

// InvalidateRecent makes the next Update relist the segments since the newest usable base.
func (s *Survey) InvalidateRecent() {
	if bases := s.usableBases(); len(bases) > 0 {
		s.invalidateFrom(bases[len(bases)-1].Time.Add(-overlapTolerance).Truncate(time.Hour))
	}
}

// invalidateFrom marks summaries as stale instead of deleting them, because the next Update may fail.
func (s *Survey) invalidateFrom(first time.Time) {
	for hour, summary := range s.hours {
		summary.isStale = summary.isStale || !hour.Before(first)
		s.hours[hour] = summary
	}
}

// ChangeReader evaluates the cached listing for another reader. It reports whether the reader has changed.
func (s *Survey) ChangeReader(r task.Reader) bool {
	differs := !reflect.DeepEqual(r, s.reader)
	s.reader = r
	return differs
}

// InvalidateAll makes the next Update list all segments again, and try the cold snapshots.
func (s *Survey) InvalidateAll() {
	s.invalidateFrom(time.Time{})
	s.isColdStale = true
}

// HasBase reports whether a stored snapshot is a base.
func (s *Survey) HasBase(snapshot string) bool {
	return slices.ContainsFunc(s.bases, func(b Base) bool { return b.Snapshot.Name == snapshot })
}

const obstacleCold = "some objects are in a cold storage class, and must be restored in the store first"

// obstacle returns why the reader cannot restore from a base, or "".
func (s *Survey) obstacle(b Base) string {
	if s.cold[b.name()] {
		return obstacleCold
	}
	artifact, isIntact := s.artifacts[b.name()]
	if !isIntact || slices.Contains(s.reader.Avoid, b.Snapshot.Name) {
		return b.Snapshot.Name + " or its record is damaged"
	}
	return s.reader.Obstacle(artifact)
}

func (s *Survey) usableBases() []Base {
	return slices.DeleteFunc(slices.Clone(s.bases), func(b Base) bool { return s.obstacle(b) != "" })
}

func (s *Survey) usableRuns() (all []run) {
	for _, hour := range s.hours {
		for key, runs := range hour.runs {
			if s.reader.CanDecrypt(string(key)) && !hour.isCold {
				all = append(all, runs...)
			}
		}
	}
	return joinRuns(all)
}

// History returns all that can be restored, and what is stored.
func (s *Survey) History() History {
	runs, bases := s.usableRuns(), s.usableBases()
	h := History{Windows: windowsOf(runs, bases), Gaps: gapsOf(runs, bases)}
	for _, hour := range s.hours {
		h.Segments += hour.segments
		h.Hidden += hour.hidden
		h.Bytes += hour.bytes
		if hour.isCold {
			h.Obstacles = append(h.Obstacles, obstacleCold)
		}
		for key := range hour.runs {
			h.Keys = addKey(h.Keys, key)
		}
	}
	for _, b := range s.bases {
		h.Obstacles = append(h.Obstacles, s.obstacle(b))
	}
	for _, key := range h.Keys {
		h.Obstacles = append(h.Obstacles, s.reader.Obstacle(v1alpha2.SnapshotArtifact{EncryptedFor: string(key)}))
	}
	slices.Sort(h.Obstacles)
	h.Obstacles = slices.DeleteFunc(slices.Compact(h.Obstacles), func(why string) bool { return why == "" })
	return h
}

// NeededKeys returns the keys of the snapshots that are not deleted, and of the segments after the first one.
func (s *Survey) NeededKeys() (keys []encryption.KeyName) {
	bases := visible(s.bases)
	if len(bases) == 0 {
		return nil
	}
	for _, b := range bases {
		keys = addKey(keys, encryption.KeyName(s.artifacts[b.name()].EncryptedFor))
	}
	for _, hour := range s.hours {
		for key, runs := range hour.runs {
			if comparePoints(runs[len(runs)-1].end, bases[0].Point) > 0 {
				keys = addKey(keys, key)
			}
		}
	}
	return keys
}

// visible omits the snapshots that were deleted, and exist only as noncurrent versions.
func visible(bases []Base) []Base {
	return slices.DeleteFunc(slices.Clone(bases), func(b Base) bool { return b.Snapshot.HiddenVersion != "" })
}

// Coverage is the restorable range for a status: every point from Since on, except for the gaps.
type Coverage struct {
	Since time.Time // zero if nothing can be restored
	Gaps  []Gap
	// NeedsSnapshot is 0 if the latest revision is restorable. Otherwise it is the minimum revision of the snapshot that is missing.
	NeedsSnapshot int64
}

// maxReportedGaps limits the size of the status. With more gaps, Since moves forward.
const maxReportedGaps = 10

// Coverage returns the restorable range of a timeline that is archived up to revision end. It ignores deleted snapshots, because the store
// may expire their versions at any time.
func (s *Survey) Coverage(end int64) Coverage {
	runs := s.usableRuns()
	windows := windowsOf(runs, visible(s.usableBases()))
	windows = windows[max(len(windows)-maxReportedGaps, 0):]
	// Skip old snapshots that were retained without their segments.
	for len(windows) > 1 && windows[0].From == windows[0].To {
		windows = windows[1:]
	}
	if len(windows) == 0 {
		return Coverage{NeedsSnapshot: startOfRun(runs, end)}
	}
	p := Coverage{Since: windows[0].From.WholeSecond().Time}
	for i, next := range windows[1:] {
		base := next.From.WholeSecond()
		p.Gaps = append(p.Gaps, Gap{After: windows[i].To, ResumedAt: startOfRun(runs, base.Revision), ClosedBy: &base})
	}
	if last := windows[len(windows)-1].To; last.Revision < end {
		p.NeedsSnapshot = startOfRun(runs, end)
		p.Gaps = append(p.Gaps, Gap{After: last, ResumedAt: p.NeedsSnapshot})
	}
	return p
}

// startOfRun returns the earliest revision from which revision can be replayed without a gap.
func startOfRun(runs []run, revision int64) int64 {
	for _, r := range runs {
		if r.after <= revision && revision <= r.end.Revision {
			return max(r.after, 1)
		}
	}
	return revision
}
