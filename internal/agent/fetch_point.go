package agent

import (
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

// pointFetch turns a point of an archive into a snapshot file.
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
	if f.bucket, err = a.openLasting(task.FolderOf(t.Location)); err != nil {
		return task.Report{}, err
	}
	return f.run(ctx)
}

func (f pointFetch) run(ctx context.Context) (task.Report, error) {
	defer func() { _ = os.Remove(f.temporary()) }()
	switch isFirstDay, err := f.isFirstDay(ctx); {
	case err != nil:
		return task.Report{}, err
	case isFirstDay:
		return task.Report{}, pointError(f.startEmpty())
	}
	fetch := f.fetchTarget
	if f.task.Until.Standby {
		fetch = f.followArchive
	}
	point, timelines, err := fetch(ctx)
	if err == nil {
		err = f.handOver(point.Point, timelines)
	}
	if err != nil {
		return task.Report{}, pointError(err)
	}
	f.Log.Info("fetched", "uri", f.bucket.URI(), "point", point.String())
	ancestors := apiPoints(archive.Ancestors(timelines, point.Timeline))
	return task.Report{Point: new(point.API()), Ancestors: ancestors, Message: f.notePlain(f.task, point.plain)}, nil
}

// restored is a point, and the plain objects that its data came from.
type restored struct {
	archive.Point
	plain encryption.PlainObjects
}

// isFirstDay reports whether the cluster may start without data. Only an answer of the store allows that, and never after an earlier
// attempt has found data.
func (f pointFetch) isFirstDay(ctx context.Context) (bool, error) {
	if !f.task.Until.OrEmpty {
		return false, nil
	}
	if pin, err := f.pinned(); pin != nil || err != nil {
		return false, err
	}
	return archive.Archive{Folder: f.bucket}.IsEmpty(ctx)
}

// startEmpty hands a snapshot without keys over. So the first day takes the same steps as the day after a disaster.
func (f pointFetch) startEmpty() error {
	f.Log.Info("starting without data, because nothing lies under the prefix", "uri", f.bucket.URI())
	if err := database.WriteEmpty(f.temporary()); err != nil {
		return err
	}
	if err := f.setSnapshotAccess(f.task, f.temporary()); err != nil {
		return err
	}
	return os.Rename(f.temporary(), f.task.File)
}

func (f pointFetch) temporary() string { return f.task.File + ".tmp" }

// pinFile records the point on the member's volume, so that later attempts get the same data although the archive grows.
func (f pointFetch) pinFile() string {
	return filepath.Join(filepath.Dir(f.task.DataDir), "restored.json")
}

func (f pointFetch) pinned() (point *v1alpha2.ArchivePoint, err error) {
	err = readRecord(f.pinFile(), &point)
	return point, err
}

// readRecord reads what launcher.WriteRecord has written. It leaves into as it is if there is no such file.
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
	return archive.Archive{Folder: folder, Keys: keys, Reader: reader, MaxBytes: f.task.MaxBytes, Progress: f.Progress.merge}, err
}

// fetchTarget writes the data to the temporary file. It also returns all timelines of the archive.
func (f pointFetch) fetchTarget(ctx context.Context) (restored, []archive.Outline, error) {
	from, err := f.open(f.bucket)
	if err != nil {
		return restored{}, nil, err
	}
	target := archive.TargetOf(f.task.Until.Target)
	if !target.IsEnd() { // a cluster that was created again empty must not hide the old end
		target.Own = f.task.Until.Own
	}
	switch pin, err := f.pinned(); {
	case err != nil:
		return restored{}, nil, err
	case pin != nil:
		target.Timeline = pin.Timeline
		target.Revision = pin.Revision
	case f.task.Until.OrEmpty:
		awaitQuiet(ctx, from, f.Patience)
	}
	p, err := f.loadAtLeast(ctx, from, target, f.task.Until.AtLeast)
	if err != nil {
		return restored{}, nil, err
	}
	for _, end := range p.PassedOver {
		f.Log.Info("the archive has other data, which this restore leaves behind", "end", end.String())
	}
	if err := f.setSnapshotAccess(f.task, f.temporary()); err != nil {
		return restored{}, nil, err
	}
	timelines, err := from.OutlinesFor(ctx, p.Timeline)
	return restored{p.Point, from.PlainIn(p)}, timelines, err
}

// quietPeriod is longer than the pause of an archiver between two attempts to upload.
const quietPeriod = 5 * time.Second

// awaitQuiet waits while the archive grows. A cluster can be created again before the archiver of its earlier life has stored all, most
// of all after an outage of the store.
func awaitQuiet(ctx context.Context, from archive.Archive, limit time.Duration) {
	ctx, end := context.WithTimeout(ctx, limit)
	defer end()
	for before := int64(-1); ctx.Err() == nil; rest(ctx, quietPeriod) {
		all, _ := from.Outlines(ctx) // the restore itself reports a failure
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

// loadAtLeast is like load. If the target cannot be restored and least is not 0, any revision from that one on will do.
func (f pointFetch) loadAtLeast(ctx context.Context, from archive.Archive, target archive.Target, least int64) (archive.Plan, error) {
	p, err := f.load(ctx, from, target, least)
	if nearest, ok := newestNearby(err, target.Timeline); ok && least > 0 && nearest.Revision >= least {
		f.Log.Info("using an earlier point than the end of the archive", "point", nearest.String(), "cause", err.Error())
		return f.load(ctx, from, archive.Target{Timeline: nearest.Timeline, Revision: nearest.Revision}, least)
	}
	return p, err
}

// newestNearby returns the newest point of a timeline among those that an error offers instead of its target.
func newestNearby(err error, timeline string) (newest archive.Point, ok bool) {
	if bad := (*archive.TargetError)(nil); errors.As(err, &bad) {
		for _, p := range bad.Nearest {
			if p.Timeline == timeline && p.Revision > newest.Revision {
				newest = p
				ok = true
			}
		}
	}
	return newest, ok
}

// load downloads a snapshot, and merges it with the changes up to the target. If that snapshot is damaged, an older one takes its place.
func (f pointFetch) load(ctx context.Context, from archive.Archive, target archive.Target, least int64) (archive.Plan, error) {
	var damage error
	for {
		p, err := from.Resolve(ctx, target)
		if err != nil {
			return p, errors.Join(err, damage)
		}
		if p.Revision < least {
			return p, withReason(task.PointUnavailable, fmt.Errorf("the archive ends at %s, but revision %d is needed", p.Point, least))
		}
		expected := task.Task{Location: f.task.Location, Expect: p.Record.Artifact, EtcdVersion: f.task.EtcdVersion, MaxBytes: f.task.MaxBytes}
		if _, err = f.downloadSaved(ctx, expected, inFolder{f.bucket, p.Base.Snapshot}, f.temporary()); err == nil {
			return p, f.merge(ctx, from, p, f.temporary())
		}
		if !reasonOf(ctx, err).ConcernsStored() {
			return p, err
		}
		f.Log.Info("trying an older snapshot", "cause", err.Error())
		damage = err
		target.Avoid = append(target.Avoid, p.Base.Snapshot.Name)
		target.Timeline = p.Timeline
		target.Revision = p.Revision // an older snapshot must not lead to older data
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

// handOver gives the temporary file its final name, after all that the launcher and later attempts need is written.
func (f pointFetch) handOver(point archive.Point, timelines []archive.Outline) error {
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

// firstRevision returns a revision that no client has seen in any timeline. With the clock, two restores of one point differ too.
func (f pointFetch) firstRevision(timelines []archive.Outline) (first int64) {
	until := f.task.Until
	if until.RevisionBump == 0 {
		return 0
	}
	if until.ClockFloor { // the operator's floor is as old as the member
		first = revision.Floor(f.Now())
	}
	for _, o := range timelines {
		bumped := o.HighestRevision() + until.RevisionBump
		if first = max(first, bumped); until.ClockFloor && !o.Start.IsZero() {
			first = max(first, revision.Floor(f.Now())+revision.Lead(bumped, o.Start))
		}
	}
	return min(first, revision.Ceiling(f.Now())+until.RevisionBump) // a stray object can name any revision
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
