package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	followInterval    = 2 * time.Second
	promotionInterval = 100 * time.Millisecond
	// A survey lists all timelines and snapshots, which takes many requests. A standby makes one when segments have stopped coming.
	surveyInterval = 10 * time.Second
	// busySurveyInterval applies while segments keep coming. Only a survey shows that a second cluster writes to the prefix.
	busySurveyInterval = 5 * time.Minute
	// reloadInterval follows a failed download or merge of the whole database.
	reloadInterval = time.Minute
	listTimeout    = 20 * time.Second
	// silenceLimit is longer than the time between two segments of an idle cluster.
	silenceLimit = 7 * time.Minute
)

// standby is a fetch that follows its archive until the cluster is promoted. No etcd runs meanwhile: it would expire leases, and so use
// revisions of its own.
type standby struct {
	pointFetch
	kept standbyCopy

	ended      bool
	currentAt  time.Time // when the copy last had all that the archive had
	nextSurvey time.Time
	nextSearch time.Time // for a snapshot that the standby's version can read
	nextReload time.Time
	failure    error // of the last reload
}

func newStandby(f pointFetch) (*standby, error) {
	dir := filepath.Join(filepath.Dir(f.task.DataDir), launcher.StandbyDirectory)
	s := &standby{pointFetch: f, kept: standbyCopy{Folder: f.bucket, dir: dir}}
	err := s.kept.resume()
	s.currentAt = cmp.Or(s.kept.Reached.Time, f.Now())
	return s, err
}

// followArchive is like fetchTarget, but returns only after the promotion.
func (f pointFetch) followArchive(ctx context.Context) (archive.Point, []archive.Outline, error) {
	s, err := newStandby(f)
	if err != nil {
		return archive.Point{}, nil, err
	}
	for ctx.Err() == nil && !s.isPromoted() {
		interval := followInterval
		if s.follow(ctx) != nil {
			interval = surveyInterval
		}
		for waited := time.Duration(0); waited < interval && !s.isPromoted(); waited += promotionInterval {
			rest(ctx, promotionInterval)
		}
	}
	if err := s.promote(ctx); err != nil {
		return archive.Point{}, nil, err
	}
	return s.kept.Reached, append(s.kept.Timelines, archive.Outline{End: s.kept.Reached}), nil
}

func rest(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func (s *standby) isPromoted() bool {
	text, err := os.ReadFile(s.Roots.Promoted)
	return err == nil && len(text) > 0
}

// follow catches up once, and publishes the result.
func (s *standby) follow(ctx context.Context) error {
	began := s.Now()
	err := s.catchUp(ctx)
	if err == nil && s.kept.needsMerge() {
		err = s.reload(func() (archive.Point, error) { return s.mergeCopy(ctx) })
	}
	if err == nil {
		err = s.checkCopy(ctx)
	}
	reached := s.kept.Reached
	state := task.StandbyState{Ended: s.ended && err == nil && began.Sub(reached.Time) <= archive.EndLifetime}
	switch {
	case err != nil:
		s.Log.Info("cannot follow the archive", "cause", err.Error())
		state.Problem = errorMessage(task.Fetch, s.task.Location, "", err)
	case began.Sub(reached.Time) > silenceLimit:
		s.currentAt, state.Problem = reached.Time, "nothing is archived any more: the primary or its archiver is down"
	default:
		s.currentAt = began.Add(-reached.Behind)
	}
	if s.kept.hasData() {
		state.Reached = new(reached.API())
		state.Bytes = s.databaseSize()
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
	info, err := os.Stat(s.kept.snapshotOf(s.kept.Merged))
	if err != nil {
		return 0 // checkUsable reports that
	}
	return info.Size()
}

// checkCopy returns why the copy could not be promoted. After a downgrade, it first looks for a snapshot of the older version.
func (s *standby) checkCopy(ctx context.Context) error {
	obstacle := s.checkUsable(s.kept.snapshotOf(s.kept.Merged))
	if !errors.Is(obstacle, errTooNew) || s.Now().Before(s.nextSearch) {
		return obstacle
	}
	s.nextSearch = s.Now().Add(reloadInterval)
	from, err := s.open(s.bucket)
	if err != nil {
		return err
	}
	reached := s.kept.Reached
	if p, err := from.Resolve(ctx, archive.Target{Timeline: reached.Timeline}); err != nil || from.Reader.Obstacle(p.Record.Artifact) != "" {
		return obstacle
	}
	if err := s.loadEnd(ctx, from, reached.Timeline, reached.Revision); err != nil {
		return err
	}
	return s.checkUsable(s.kept.snapshotOf(s.kept.Merged))
}

// checkUsable returns why etcd could not start from a file with the present spec.
func (s *standby) checkUsable(file string) error {
	facts, err := database.InspectHeader(file)
	if err != nil {
		return err
	}
	if err := checkVersion(facts, s.task.EtcdVersion); err != nil {
		return fmt.Errorf("%w: give the standby the version of its primary", err)
	}
	return checkQuota(s.task, "the standby", file)
}

// catchUp brings the copy to the end of the archive.
func (s *standby) catchUp(ctx context.Context) error {
	from, err := s.open(s.bucket)
	if err != nil {
		return err
	}
	if !s.kept.hasData() {
		if err := s.loadEnd(ctx, from, s.task.Until.Target.Timeline, 1); err != nil {
			return err
		}
	}
	before := s.kept.Reached.Revision
	err = s.extend(ctx, from)
	due := s.nextSurvey
	if s.kept.Reached.Revision > before {
		due = due.Add(busySurveyInterval)
	}
	if err == nil && s.Now().Before(due) {
		return nil
	}
	s.nextSurvey = time.Time{}
	if err = s.survey(ctx, from, err); err == nil {
		s.nextSurvey = s.Now().Add(surveyInterval)
	}
	return err
}

func (s *standby) extend(ctx context.Context, from archive.Archive) error {
	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	p, err := from.Continue(listing, s.kept.Reached)
	if err != nil {
		return err
	}
	s.ended = p.Ended
	return s.kept.extend(ctx, from, p)
}

// survey loads data to which no segment leads: in a new timeline, or behind a gap. obstacle is the result of extend.
func (s *standby) survey(ctx context.Context, from archive.Archive, obstacle error) error {
	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	all, err := from.Outlines(listing)
	if err != nil {
		return err
	}
	reached := s.kept.Reached
	heir, found := lastHeir(slices.Concat(s.kept.Timelines, all), reached.Timeline)
	if len(all) == 0 || !found {
		return fmt.Errorf("%s no longer has the timeline %s", s.bucket.URI(), reached.Timeline)
	}
	rival, isShared := archive.Rival(all, heir.ID, s.Now())
	s.remember(all)
	nearest, _ := newestNearby(obstacle, reached.Timeline)
	isNewer := func(b archive.Base) bool { return b.Revision > reached.Revision }
	switch {
	case isShared && heir.DescendsFrom(rival.ID):
		return fmt.Errorf("the timeline %s was restored from %s, and both take writes: stop one of these clusters", heir.ID, rival.ID)
	case heir.ID != reached.Timeline && len(heir.Bases) == 0:
		return fmt.Errorf("the primary has gone on in the timeline %s, which has no snapshot yet", heir.ID)
	case heir.ID != reached.Timeline:
		err = s.loadEnd(ctx, from, heir.ID, 1)
	case nearest.Revision > reached.Revision, slices.ContainsFunc(heir.Bases, isNewer):
		err = s.loadEnd(ctx, from, heir.ID, reached.Revision+1)
	default:
		return cmp.Or(obstacle, checkSuccessors(all, heir))
	}
	if err != nil {
		return err
	}
	return s.extend(ctx, from)
}

// remember keeps the timelines for a promotion without the bucket. The own one stays even if it has expired, because it leads to its heir.
func (s *standby) remember(all []archive.Outline) {
	isOwn := func(o archive.Outline) bool { return o.ID == s.kept.Reached.Timeline }
	if i := slices.IndexFunc(s.kept.Timelines, isOwn); i >= 0 && !slices.ContainsFunc(all, isOwn) {
		all = slices.Insert(all, 0, s.kept.Timelines[i])
	}
	for i := range all {
		all[i].Bases = nil
	}
	s.kept.Timelines = all
}

// lastHeir returns the timeline in which the cluster of another one lives now. That is a later one of the same EtcdCluster, or a child that
// began with all its data after it had stopped. A copy beside a running primary is no heir, nor is a cluster that began empty or with old
// data. Later entries count.
func lastHeir(all []archive.Outline, id string) (heir archive.Outline, found bool) {
	for _, o := range all {
		isSameCluster := o.UID != "" && o.UID == heir.UID
		hasTakenOver := comesAfter(o, heir) && o.HasAllOf(heir)
		if o.ID == id || found && (o.ID == heir.ID || o.Start.After(heir.Start) && (isSameCluster || hasTakenOver)) {
			heir, found = o, true
		}
	}
	return heir, found
}

// comesAfter reports whether a timeline descends from another one that had stopped by then.
func comesAfter(o, earlier archive.Outline) bool {
	return o.DescendsFrom(earlier.ID) && earlier.End.Time.Before(o.Start.Add(archive.ClockSlack)) &&
		(earlier.Ended || o.End.Time.Sub(earlier.End.Time) > silenceLimit)
}

// checkSuccessors returns an error if another cluster has taken the place of a silent primary, but lacks its newest data.
func checkSuccessors(all []archive.Outline, own archive.Outline) error {
	for _, o := range all {
		if comesAfter(o, own) && o.End.Time.Sub(own.End.Time) > silenceLimit {
			return fmt.Errorf("the timeline %s goes on from older data than that of %s, which the standby keeps: to follow it, create the "+
				"standby again with it in until.timeline", o.ID, own.ID)
		}
	}
	return nil
}

// loadEnd replaces the copy by the newest point of a timeline that can be restored, if that has at least this revision.
func (s *standby) loadEnd(ctx context.Context, from archive.Archive, timeline string, least int64) error {
	anyVersion := s.pointFetch // after an upgrade of the primary, the copy goes on, and checkUsable asks for the new version
	anyVersion.task.EtcdVersion, s.ended = "", false
	return s.reload(func() (archive.Point, error) {
		p, err := anyVersion.loadAtLeast(ctx, from, archive.Target{Timeline: timeline}, least)
		return p.Point, err
	})
}

// reload replaces the copy by the temporary file that write leaves.
func (s *standby) reload(write func() (archive.Point, error)) error {
	if s.Now().Before(s.nextReload) {
		return s.failure
	}
	point, err := write()
	if err == nil {
		err = s.kept.replace(s.temporary(), point)
	}
	if err != nil {
		s.failure, s.nextReload = err, s.Now().Add(reloadInterval)
	}
	return err
}

// mergeCopy writes the data of the copy to the temporary file. If the copy is damaged, or its key is gone, the bucket may still help.
func (s *standby) mergeCopy(ctx context.Context) (archive.Point, error) {
	from, err := s.open(&s.kept)
	if err != nil {
		return archive.Point{}, err
	}
	p := archive.Plan{Point: s.kept.Reached, Base: archive.Base{Point: s.kept.Merged}, Segments: s.kept.segments}
	failure := s.merge(ctx, from, p, s.kept.snapshotOf(s.kept.Merged))
	if failure == nil {
		return p.Point, nil
	}
	from.Folder = s.bucket
	if p, err = s.loadAtLeast(ctx, from, archive.Target{Timeline: p.Timeline}, p.Revision); err != nil {
		return archive.Point{}, errors.Join(failure, err)
	}
	return p.Point, nil
}

// promote catches up once more, and writes the data to the temporary file. If the archive stays out of reach, the copy has to do: it
// has the point that the status showed to the person who promoted it.
func (s *standby) promote(ctx context.Context) (err error) {
	for deadline := s.Now().Add(s.Patience); ctx.Err() == nil; rest(ctx, followInterval) {
		s.nextSurvey, s.nextReload = time.Time{}, time.Time{}
		if err = s.catchUp(ctx); err == nil || !s.Now().Before(deadline) {
			break
		}
	}
	if ctx.Err() != nil || !s.kept.hasData() {
		return cmp.Or(ctx.Err(), err)
	}
	if err != nil {
		s.Log.Info("going on without the end of the archive", "point", s.kept.Reached.String(), "cause", err.Error())
	}
	if s.kept.Reached, err = s.mergeCopy(ctx); err != nil {
		return err
	}
	return s.checkUsable(s.temporary())
}
