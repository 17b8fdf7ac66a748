package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/revision"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// pointFetch is the Fetch task of a point-in-time restore. It downloads a base snapshot, replays the archived changes up to the
// target (the merge), and writes the result as an ordinary snapshot file. The launcher then restores that file.
type pointFetch struct {
	*Agent
	task   task.Task
	bucket store.Folder
}

func (a *Agent) fetchPoint(ctx context.Context, t task.Task) (task.Report, error) {
	if t.File == "" || t.DataDir == "" {
		return task.Report{}, withReason(task.BadTask, fmt.Errorf("%w: the file to fetch into, or the data directory, is not set", errTask))
	}
	f := pointFetch{Agent: a, task: t}
	if hasData(t.DataDir) { // the Pod has restarted, and the store may be gone
		point, _ := f.pinned() // it is only for information, and must not keep etcd from starting
		return task.Report{Point: point}, nil
	}
	var err error
	if f.bucket, err = a.openReloading(task.FolderOf(t.Location)); err != nil {
		return task.Report{}, err
	}
	return f.run(ctx)
}

func (f pointFetch) run(ctx context.Context) (task.Report, error) {
	defer func() { _ = os.Remove(f.temporary()) }()
	switch mayStartEmpty, err := f.mayStartEmpty(ctx); {
	case err != nil:
		return task.Report{}, err
	case mayStartEmpty:
		return task.Report{}, pointError(f.startEmpty())
	}
	fetch := f.fetchTarget
	if f.task.Until.Standby {
		fetch = f.followArchive
	}
	point, timelines, err := fetch(ctx)
	if err == nil {
		err = f.publish(point.Point, timelines)
	}
	if err != nil {
		return task.Report{}, pointError(f.explainNotEmpty(err))
	}
	f.Log.Info("fetched", "uri", f.bucket.URI(), "point", point.String())
	ancestors := apiPoints(archive.Ancestors(timelines, point.Timeline))
	return task.Report{Point: new(point.API()), Ancestors: ancestors, Message: f.unencryptedWarning(f.task, point.plain)}, nil
}

// restored is a restored point, with the unencrypted objects that were used for it.
type restored struct {
	archive.Point
	plain encryption.PlainObjects
}

// mayStartEmpty reports whether the cluster may start without data. The store must confirm that the prefix is empty, and no earlier attempt
// may have found data.
func (f pointFetch) mayStartEmpty(ctx context.Context) (bool, error) {
	if !f.task.Until.AllowEmptyArchive {
		return false, nil
	}
	if pin, err := f.pinned(); pin != nil || err != nil {
		return false, err
	}
	return archive.Archive{Folder: f.bucket}.IsEmpty(ctx)
}

// explainNotEmpty adds to the error for a missing archive why the cluster does not start empty either.
func (f pointFetch) explainNotEmpty(err error) error {
	if !f.task.Until.AllowEmptyArchive || !errors.Is(err, archive.ErrEmpty) {
		return err
	}
	if pin, _ := f.pinned(); pin != nil { // an earlier attempt has found data, so an empty prefix would not help
		return err
	}
	return fmt.Errorf("%w; orEmpty waits for a prefix without objects or deleted versions: remove them only if none is a backup", err)
}

// startEmpty writes an empty snapshot, so that a first installation takes the same code path as a restore.
func (f pointFetch) startEmpty() error {
	f.Log.Info("starting without data, because the prefix is empty", "uri", f.bucket.URI())
	if err := database.WriteEmpty(f.temporary()); err != nil {
		return err
	}
	if err := f.setSnapshotAccess(f.task, f.temporary()); err != nil {
		return err
	}
	return os.Rename(f.temporary(), f.task.File)
}

func (f pointFetch) temporary() string { return f.task.File + ".tmp" }

// pinFile returns the file on the member's volume that records the restored point. Later attempts restore the same point, even if the
// archive has grown.
func (f pointFetch) pinFile() string {
	return filepath.Join(filepath.Dir(f.task.DataDir), "restored.json")
}

func (f pointFetch) pinned() (point *v1alpha2.ArchivePoint, err error) {
	err = readRecord(f.pinFile(), &point)
	return point, err
}

// readRecord decodes a file that launcher.WriteRecord has written. A missing file is not an error, and decodes nothing.
func readRecord(file string, into any) error {
	text, err := readOptional(file)
	if err != nil || text == nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	return nil
}

// open returns the archive in a folder, with the keys that are mounted now.
func (f pointFetch) open(folder store.Folder) (archive.Archive, error) {
	keys, err := f.keys()
	reader := task.Reader{Keys: keys.Names(), KnowsKeys: true, RefusesPlain: f.task.Location.RequireEncryption, Version: f.task.EtcdVersion}
	reader.Avoid = f.task.Until.Avoid
	return archive.Archive{Folder: folder, Keys: keys, Reader: reader, MaxBytes: f.task.MaxBytes, Progress: f.Progress.merge}, err
}

// fetchTarget writes the data to the temporary file. It also returns all timelines of the archive.
func (f pointFetch) fetchTarget(ctx context.Context) (restored, []archive.TimelineSummary, error) {
	from, err := f.open(f.bucket)
	if err != nil {
		return restored{}, nil, err
	}
	target := archive.TargetOf(f.task.Until.Target)
	if !target.IsEnd() { // for the latest point, a recreated, empty cluster must not be preferred to its predecessor
		target.CurrentTimeline = f.task.Until.CurrentTimeline
	}
	switch pin, err := f.pinned(); {
	case err != nil:
		return restored{}, nil, err
	case pin != nil:
		target.Timeline = pin.Timeline
		target.Revision = pin.Revision
	case f.task.Until.AllowEmptyArchive:
		awaitQuiet(ctx, from, f.RetryTimeout)
	}
	p, err := f.loadAtLeast(ctx, from, target, f.task.Until.AtLeast)
	if err != nil {
		return restored{}, nil, err
	}
	for _, end := range p.PassedOver {
		f.Log.Info("the archive has another timeline, which this restore ignores", "end", end.String())
	}
	if err := f.setSnapshotAccess(f.task, f.temporary()); err != nil {
		return restored{}, nil, err
	}
	timelines, err := from.TimelinesFor(ctx, p.Timeline)
	return restored{p.Point, from.PlainIn(p)}, timelines, err
}

// quietPeriod is longer than an archiver's longest upload backoff.
const quietPeriod = 5 * time.Second

// awaitQuiet waits until the archive stops growing. A cluster may be recreated while its predecessor's archiver is still uploading,
// especially after a store outage.
func awaitQuiet(ctx context.Context, from archive.Archive, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for before := int64(-1); ctx.Err() == nil; sleep(ctx, quietPeriod) {
		all, _ := from.Timelines(ctx) // the restore itself reports a failure
		var sum int64
		for _, o := range all {
			sum += o.End.Revision
		}
		if sum == before {
			return
		}
		before = sum
	}
}

// loadAtLeast is like load. If the target is not restorable and minRevision is set, it falls back to a point at or after minRevision.
func (f pointFetch) loadAtLeast(ctx context.Context, from archive.Archive, target archive.Target, minRevision int64) (archive.Plan, error) {
	p, err := f.load(ctx, from, target, minRevision)
	mayFallBack := minRevision > 0 && !errors.Is(err, archive.ErrUncovered) // only the user can choose a revision for that time
	if nearest, ok := newestNearby(err, target.Timeline); ok && mayFallBack && nearest.Revision >= minRevision {
		f.Log.Info("using an earlier point than the end of the archive", "point", nearest.String(), "cause", err.Error())
		return f.load(ctx, from, archive.Target{Timeline: nearest.Timeline, Revision: nearest.Revision}, minRevision)
	}
	return p, err
}

// newestNearby returns the newest point of a timeline that a TargetError suggests.
func newestNearby(err error, timeline string) (newest archive.Point, ok bool) {
	if bad, isBadTarget := errors.AsType[*archive.TargetError](err); isBadTarget {
		for _, p := range bad.Nearest {
			if p.Timeline == timeline && p.Revision > newest.Revision {
				newest = p
				ok = true
			}
		}
	}
	return newest, ok
}

// load downloads a snapshot, and merges it with the changes up to the target. If that snapshot is damaged, it uses an older one.
func (f pointFetch) load(ctx context.Context, from archive.Archive, target archive.Target, minRevision int64) (archive.Plan, error) {
	var damage error
	for {
		p, err := from.Resolve(ctx, target)
		if err != nil {
			return p, errors.Join(err, damage)
		}
		if p.Revision < minRevision {
			return p, withReason(task.PointUnavailable, fmt.Errorf("the archive ends at %s, but revision %d is needed", p.Point, minRevision))
		}
		expected := task.Task{Location: f.task.Location, Expect: p.Record.Artifact, EtcdVersion: f.task.EtcdVersion, MaxBytes: f.task.MaxBytes}
		if _, err = f.downloadSaved(ctx, expected, inFolder{f.bucket, p.Base.Snapshot}, f.temporary()); err == nil {
			return p, f.merge(ctx, from, p, f.temporary())
		}
		if !reasonOf(ctx, err).IsStoredDataBad() {
			return p, err
		}
		f.Log.Info("trying an older snapshot", "cause", err.Error())
		damage = err
		target.Avoid = append(target.Avoid, p.Base.Snapshot.Name)
		target.Timeline = p.Timeline
		target.Revision = p.Revision // the older snapshot must still reach the same revision
	}
}

func (f pointFetch) merge(ctx context.Context, from archive.Archive, p archive.Plan, base string) error {
	got, err := from.Merge(ctx, p, base, f.temporary())
	if err == nil {
		f.Log.Info("merged", "point", p.String(), "keys", got.Keys, "events", got.Events, "bytes", got.Bytes,
			"leases", got.Leases, "expiredLeases", got.ExpiredLeases, "skipped", got.Skipped)
	}
	return err
}

// publish records the restored point and the first revision for the launcher, and then renames the snapshot to its final name.
func (f pointFetch) publish(point archive.Point, timelines []archive.TimelineSummary) error {
	if err := checkQuota(f.task, point.String(), f.temporary()); err != nil {
		return err
	}
	floor := f.firstRevision(timelines)
	err := errors.Join(launcher.WriteRecord(f.pinFile(), point.API()), launcher.WriteRecord(f.task.File+launcher.FloorSuffix, floor))
	if err != nil {
		return err
	}
	return os.Rename(f.temporary(), f.task.File)
}

// firstRevision returns the revision at which the restored cluster starts: above all revisions that clients may have seen in any
// timeline. With MinRevisionFromClock, it also grows with time, so two restores of one point start at different revisions.
func (f pointFetch) firstRevision(timelines []archive.TimelineSummary) (first int64) {
	until := f.task.Until
	if until.RevisionBump == 0 {
		return 0
	}
	if until.MinRevisionFromClock { // the operator computed its floor when it created the member, maybe long ago
		first = revision.Floor(f.Now())
	}
	for _, o := range timelines {
		bumped := o.HighestRevision() + until.RevisionBump
		if until.MinRevisionFromClock && !isAhead(o, f.Now()) {
			continue
		}
		first = max(first, bumped)
		if until.MinRevisionFromClock && !o.Start.IsZero() {
			first = max(first, revision.Floor(f.Now())+revision.Lead(bumped, o.Start))
		}
	}
	return min(first, revision.Ceiling(f.Now())+until.RevisionBump) // capped, because an object name can claim any revision
}

// isAhead reports whether a timeline was ahead of the floor at its oldest snapshot or at its end.
func isAhead(o archive.TimelineSummary, now time.Time) bool {
	beganAhead := len(o.Bases) > 0 && revision.IsAhead(o.Bases[0].Revision, o.Bases[0].Time)
	return beganAhead || revision.IsAhead(o.HighestRevision(), cmp.Or(o.End.Time, o.Start)) || revision.IsAhead(o.HighestRevision(), now)
}

// pointError adds the reasons that only archives have.
func pointError(err error) error {
	switch {
	case errors.Is(err, encryption.ErrNoKey):
		return withReason(task.KeyMissing, err)
	case errors.As(err, new(*archive.TargetError)):
		return withReason(task.PointUnavailable, err)
	case errors.As(err, new(*fs.PathError)):
		return scratchError(err)
	}
	return err
}
