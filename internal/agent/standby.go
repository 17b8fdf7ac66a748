package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	// followInterval applies while polls find changes, and idleInterval otherwise. Both are below the resolution of the lag in the status.
	followInterval    = 2 * time.Second
	idleInterval      = 4 * time.Second
	promotionInterval = 100 * time.Millisecond
	// reloadInterval is the backoff after a failed download or merge of the whole database.
	reloadInterval = time.Minute
	listTimeout    = 20 * time.Second
)

// standby is a Fetch that keeps a local copy of an archive up to date until the cluster is promoted. No etcd runs meanwhile: it would
// expire leases, and so create revisions of its own.
type standby struct {
	pointFetch
	local   standbyCopy
	surveys surveys
	access  accessCheck
	merging *mergeJob // nil unless the copy is being merged

	ended             bool      // the copy ends with an end record: the primary has stopped cleanly
	lastListSucceeded bool      // the last listing succeeded
	changedAt         time.Time // when a poll last brought a revision
	currentAt         time.Time // when the copy was last caught up with the archive
	nextSearch        time.Time // earliest time to search again for a snapshot that the standby's version can read
	nextReload        time.Time
	failure           error // of the last reload
}

func newStandby(f pointFetch) (*standby, error) {
	dir := filepath.Join(filepath.Dir(f.task.DataDir), launcher.StandbyDirectory)
	s := &standby{pointFetch: f, local: standbyCopy{Folder: f.bucket, dir: dir}}
	err := s.local.resume()
	s.currentAt = cmp.Or(s.local.Reached.Time, f.Now())
	return s, err
}

// followArchive is like fetchTarget, but returns only after the promotion.
func (f pointFetch) followArchive(ctx context.Context) (restored, []archive.TimelineSummary, error) {
	s, err := newStandby(f)
	if err != nil {
		return restored{}, nil, err
	}
	defer s.stopMerge()
	for ctx.Err() == nil && !s.isPromoted() {
		interval := s.followOnce(ctx)
		for waited := time.Duration(0); waited < interval && !s.isPromoted(); waited += promotionInterval {
			sleep(ctx, promotionInterval)
		}
	}
	if err := s.promote(ctx); err != nil {
		return restored{}, nil, err
	}
	return restored{s.local.Reached, s.local.Plain}, append(s.local.Timelines, archive.TimelineSummary{End: s.local.Reached}), nil
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// promotion returns the content of the file that promotes the standby.
func (s *standby) promotion() string {
	text, _ := os.ReadFile(s.Roots.Promoted)
	return string(text)
}

func (s *standby) isPromoted() bool { return s.promotion() != "" }

// followOnce polls once, and returns the delay until the next poll. The delay is longer while the primary is idle.
func (s *standby) followOnce(ctx context.Context) time.Duration {
	before := s.local.Reached.Revision
	err := s.follow(ctx)
	if s.local.Reached.Revision != before {
		s.changedAt = s.Now()
	}
	switch {
	case err != nil:
		return retryInterval
	case s.Now().Sub(s.changedAt) >= idleInterval: // one poll may come just before a segment
		return idleInterval
	}
	return followInterval
}

// follow catches up once, and publishes the result.
func (s *standby) follow(ctx context.Context) error {
	began := s.Now()
	err := s.catchUp(ctx)
	if s.local.hasData() {
		err = cmp.Or(err, s.keepMerged(ctx), s.checkCopy(ctx), s.checkAccess(ctx))
	}
	reached := s.local.Reached
	state := task.StandbyState{Ended: s.ended && err == nil && began.Sub(reached.Time) <= archive.EndLifetime}
	state.Listed = s.lastListSucceeded
	switch {
	case err != nil:
		s.Log.Info("cannot follow the archive", "cause", err.Error())
		state.Problem = errorMessage(task.Fetch, s.task.Location, "", err)
	case began.Sub(reached.Time) > archive.SilenceLimit:
		s.currentAt = reached.Time
		state.Problem = "the archive is no longer updated: the primary or its archiver is down"
	default:
		s.currentAt = began.Add(-reached.Behind)
	}
	if s.local.hasData() {
		state.Reached = new(reached.API())
		state.Bytes = s.databaseSize()
		state.Primary = s.describePrimary()
	}
	currentAt := s.currentAt
	s.Progress.setStandby(func() *task.StandbyState {
		now := state
		now.Lag = max(s.Now().Sub(currentAt), 0)
		return &now
	})
	return err
}

func (s *standby) databaseSize() int64 {
	info, err := os.Stat(s.local.snapshotOf(s.local.Merged))
	if err != nil {
		return 0 // checkUsable reports that
	}
	return info.Size()
}

// checkCopy returns why the copy could not be promoted. After a downgrade, it first looks for a snapshot of the older version.
func (s *standby) checkCopy(ctx context.Context) error {
	obstacle := s.checkUsable(s.local.snapshotOf(s.local.Merged))
	if !errors.Is(obstacle, errTooNew) || s.Now().Before(s.nextSearch) {
		return obstacle
	}
	s.nextSearch = s.Now().Add(reloadInterval)
	from, err := s.open(s.bucket)
	if err != nil {
		return err
	}
	reached := s.local.Reached
	if p, err := from.Resolve(ctx, archive.Target{Timeline: reached.Timeline}); err != nil || from.Reader.Obstacle(p.Record.Artifact) != "" {
		return obstacle
	}
	if err := s.loadEnd(ctx, from, reached.Timeline, reached.Revision); err != nil {
		return err
	}
	return s.checkUsable(s.local.snapshotOf(s.local.Merged))
}

// checkUsable returns why etcd could not start from a file with the current spec.
func (s *standby) checkUsable(file string) error {
	facts, err := database.InspectHeader(file)
	if err != nil {
		return err
	}
	if err := checkVersion(facts, s.task.EtcdVersion); err != nil {
		return fmt.Errorf("%w: set the standby's spec.version to match the primary", err)
	}
	return checkQuota(s.task, "the standby", file)
}

// catchUp brings the copy to the end of the archive.
func (s *standby) catchUp(ctx context.Context) error {
	from, err := s.open(s.bucket)
	if err != nil {
		return err
	}
	if s.needsFirstLoad() {
		minRevision := max(1, s.local.Plain.Encrypted) // the bucket may have lost what the copy still has
		if err := s.loadEnd(ctx, from, cmp.Or(s.local.Reached.Timeline, s.task.Until.Target.Timeline), minRevision); err != nil {
			return err
		}
	}
	obstacle := s.poll(ctx, from)
	if !s.surveys.isDue(s.Now(), s.stateAfter(obstacle)) {
		return cmp.Or(s.surveys.problem, obstacle)
	}
	return s.survey(ctx, from, obstacle)
}

// needsFirstLoad reports whether the local copy is empty, or has unencrypted data from before requireEncryption was set.
func (s *standby) needsFirstLoad() bool {
	hasForbiddenData := s.task.Location.RequireEncryption && s.local.Plain.Count > 0
	return !s.local.hasData() || hasForbiddenData
}

// poll adds the newest segments to the copy.
func (s *standby) poll(ctx context.Context, from archive.Archive) error {
	return s.extend(ctx, from, func(ctx context.Context, reached archive.Point) (archive.Plan, error) {
		return from.Poll(ctx, reached, s.Now())
	})
}

// extend adds the segments of a plan to the copy. If the plan stops at a gap, it still adds the segments before the gap.
func (s *standby) extend(ctx context.Context, from archive.Archive, plan func(context.Context, archive.Point) (archive.Plan, error)) error {
	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	p, err := plan(listing, s.local.Reached)
	s.ended = p.Ended
	s.lastListSucceeded = p.Revision > 0
	return cmp.Or(s.local.extend(ctx, from, p), err)
}

// loadEnd replaces the local copy with the newest restorable point of a timeline, which must be at or after minRevision.
func (s *standby) loadEnd(ctx context.Context, from archive.Archive, timeline string, minRevision int64) error {
	anyVersion := s.pointFetch // keep following an upgraded primary; checkUsable reports the version mismatch
	anyVersion.task.EtcdVersion = ""
	s.ended = false
	return s.reload(func() (restored, error) {
		p, err := anyVersion.loadAtLeast(ctx, from, archive.Target{Timeline: timeline}, minRevision)
		return restored{p.Point, from.PlainIn(p)}, err
	})
}

// reload replaces the copy with the temporary file that write creates. After a failure, it backs off for reloadInterval.
func (s *standby) reload(write func() (restored, error)) error {
	if s.Now().Before(s.nextReload) {
		return s.failure
	}
	s.stopMerge()
	point, err := write()
	if err == nil {
		err = s.local.replace(s.temporary(), point)
	}
	if err != nil {
		s.failure = err
		s.nextReload = s.Now().Add(reloadInterval)
	}
	return err
}

// promote catches up a last time, and writes the data to the temporary file. If the archive stays unreachable, it uses the local copy,
// which contains the point that the user saw in the status before promoting.
func (s *standby) promote(ctx context.Context) (err error) {
	for deadline := s.Now().Add(s.RetryTimeout); ctx.Err() == nil; sleep(ctx, followInterval) {
		s.surveys = surveys{isPromoting: true}
		s.nextReload = time.Time{}
		if err = s.catchUp(ctx); err == nil || !s.Now().Before(deadline) {
			break
		}
	}
	if ctx.Err() != nil || s.needsFirstLoad() {
		return cmp.Or(ctx.Err(), err)
	}
	if err != nil {
		s.Log.Info("cannot read the end of the archive, promoting the local copy", "point", s.local.Reached.String(), "cause", err.Error())
	}
	s.stopMerge()
	merged, err := s.mergeCopy(ctx)
	if err != nil {
		return err
	}
	s.local.Reached = merged.Point
	s.local.Plain = merged.plain
	if err := s.checkUsable(s.temporary()); err != nil {
		return err
	}
	return s.ensureOperatorAccess(s.temporary())
}
