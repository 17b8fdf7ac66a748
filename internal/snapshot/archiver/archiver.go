// Package archiver watches an etcd cluster, and stores every change in an archive.
//
//	member ─► session ─► recorder ─► spool ─► store
//
// A session watches one member. The recorder batches the changes into segments. The spool queues segments on local disk until they are
// uploaded, so a slow store never blocks the watch. docs/design/archive.md gives the reasons.
package archiver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Archiver archives one timeline. Set all exported fields, and call Run once.
type Archiver struct {
	Timeline archive.Timeline
	Limits   Limits
	// Scratch is a directory for spooled segments and one snapshot.
	Scratch string
	// Open returns the archive. It is called for each store operation.
	Open func() (archive.Archive, error)
	// ReadOrders returns the current dynamic configuration.
	ReadOrders func() (task.Orders, error)
	// Connect connects to a voter that serves a linearizable read, with the current credentials.
	Connect func(context.Context, task.Endpoint) (Member, error)
	// Download writes a member's snapshot to a file, and checks it.
	Download func(ctx context.Context, from Member, file string) error
	// Explain gives the reason of an error, and a message for users.
	Explain func(error) (task.Reason, string)
	Clock   func() time.Time
	Log     logr.Logger

	status     sharedStatus
	clockBound atomic.Pointer[clockBound]
	spool      *spool
	recorder   *recorder
}

// Member is a connection to a member, with its status at the time.
type Member struct {
	task.Endpoint
	Feed   etcd.Feed
	Status etcd.Status
}

// Limits are the intervals and sizes of an archiver.
type Limits struct {
	Period         time.Duration // between two segments with changes
	Heartbeat      time.Duration // between two segments without any
	Probe          time.Duration // between two linearizable reads, and the base interval for retries
	Sample         time.Duration // between two polls of leases and users
	SnapshotPause  time.Duration // between two snapshots for users, and at most between two for a backlog
	ReadTimeout    time.Duration // timeout of a linearizable read
	RequestTimeout time.Duration // timeout of other requests, and of a lagging watch that makes no progress
	Flush          time.Duration // timeout for the last uploads at shutdown
	Backlog        int64         // most revisions to catch up by watch; beyond that, a snapshot is used
	MessageBytes   int           // largest watch response
	SpoolBytes     int64
}

// DefaultLimits returns the limits in a Pod.
func DefaultLimits() Limits {
	return Limits{
		Period: task.DefaultPeriod, Heartbeat: 30 * time.Second, Probe: time.Second, Sample: 10 * time.Second, SnapshotPause: time.Minute,
		ReadTimeout: 2 * time.Second, RequestTimeout: 10 * time.Second, Flush: task.FlushTimeout,
		Backlog: 20_000, MessageBytes: 64 << 20, SpoolBytes: task.SpoolBytes,
	}
}

// The archiver's own errors. Explain also receives errors of the store and of the callbacks.
var (
	ErrMember    = errors.New("cannot watch etcd")
	ErrTooOld    = errors.New("watches in this patch release can lose or repeat changes")
	ErrRewound   = errors.New("the cluster's history differs from the archive")
	ErrEndMissed = errors.New("cannot write the archive's end record")
	ErrSpoolFull = errors.New("the local buffer for segments is full")
)

const (
	// storeTimeout limits any work in the store. It is enough to list the segments of months.
	storeTimeout = 10 * time.Minute
	// An upload times out after putTimeout, plus one second for every slowestUpload bytes.
	putTimeout    = 20 * time.Second
	slowestUpload = 32 << 10
)

// Run archives until ctx is canceled, then flushes the remaining segments. It retries all etcd and store failures; State reports them.
func (a *Archiver) Run(ctx context.Context) (err error) {
	a.status.update(func(f *status) { f.safeUntil = a.Now() })
	if a.spool, err = openSpool(filepath.Join(a.Scratch, "segments"), a.Limits.SpoolBytes); err != nil {
		return err
	}
	if !a.retry(ctx, componentOrders, a.loadOrders) || !a.retry(ctx, componentStore, func() error { return a.inStore(ctx, a.findPosition) }) {
		return nil
	}
	// Uploads continue for Limits.Flush after ctx is canceled.
	uploading, stopUploads := context.WithCancel(context.WithoutCancel(ctx))
	defer stopUploads()
	var uploader, others sync.WaitGroup
	uploader.Go(func() { a.upload(uploading) })
	watcher := newWatcher(a)
	watcher.keepsCrashing = a.noteStart(a.recorder.last()) >= maxCrashes
	defer func() { _ = os.Remove(a.startsFile()) }()
	others.Go(func() { watcher.run(ctx) })
	others.Go(func() { newSurveyor(a).run(ctx) })
	others.Go(func() { a.recordSpecs(ctx) })
	a.runTimers(ctx)

	defer time.AfterFunc(a.Limits.Flush, stopUploads).Stop()
	others.Wait()
	err = a.recorder.flush()
	a.spool.close()
	uploader.Wait()
	if left := a.spool.bytes(); left > 0 {
		return fmt.Errorf("store the last segments: %d bytes are left: %w", left, context.DeadlineExceeded)
	}
	return err
}

func (a *Archiver) loadOrders() error {
	orders, err := a.ReadOrders()
	if err == nil {
		a.status.update(func(f *status) {
			f.endRefuted = f.endRefuted && f.orders.EndAt == orders.EndAt
			f.orders = orders
		})
	}
	return err
}

// findPosition lets the recorder continue after the last segment, which may still be in the spool of an earlier container.
func (a *Archiver) findPosition(ctx context.Context, in archive.Archive) error {
	if err := in.PutTimeline(ctx, a.Timeline); err != nil {
		return err
	}
	last, found, err := in.LastSegment(ctx, a.Timeline.ID)
	if err != nil {
		return err
	}
	if found {
		a.setClockBound(last)
		a.status.update(func(f *status) {
			f.Stored = last.Last
			f.endStored = last.End
			f.storedAt = last.Time
			if last.Time.Before(f.safeUntil) { // otherwise a clock was wrong
				f.safeUntil = last.Time
			}
		})
	}
	a.recorder = &recorder{Archiver: a, ended: last.End, endedAt: a.Now()}
	if waiting, exists := a.spool.newest(); exists && waiting.Last > last.Last {
		last = waiting
		found = true
	}
	if found {
		a.recorder.beginAt(last.Point())
	}
	return nil
}

// runTimers periodically seals segments and reloads the orders, until ctx is canceled.
func (a *Archiver) runTimers(ctx context.Context) {
	period, probe := time.NewTicker(a.Limits.Period), time.NewTicker(a.Limits.Probe)
	defer period.Stop()
	defer probe.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-period.C:
			a.report(componentSegment, a.recorder.closePeriod())
		case <-probe.C:
			a.report(componentOrders, a.loadOrders())
			a.report(componentEnd, a.recorder.reconcileEndRecord())
		}
	}
}

// upload stores the segments in order, so that a crash leaves no hole. It returns when the spool is closed and empty.
func (a *Archiver) upload(ctx context.Context) {
	for {
		next, exists := a.spool.awaitOldest(ctx)
		if !exists || !a.retry(ctx, componentStore, func() error { return a.put(ctx, next) }) {
			return
		}
		a.spool.dropOldest()
		a.status.update(func(f *status) { f.SpooledBytes = a.spool.bytes() })
	}
}

func (a *Archiver) put(ctx context.Context, next entry) error {
	if next.End && !a.status.read().isStopped() {
		return nil // the cluster has resumed while the store was down
	}
	data, err := next.read()
	if errors.Is(err, errSpoolCorrupt) {
		a.Log.Error(err, "a segment is lost", "segment", next.Name)
		return nil // the next one shows the gap
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, putTimeout+time.Duration(len(data)/slowestUpload)*time.Second)
	defer cancel()
	err = a.inStore(ctx, func(ctx context.Context, in archive.Archive) error { return in.Folder.Put(ctx, next.Name, data) })
	if err != nil && !errors.Is(err, store.ErrExists) {
		return err
	}
	a.status.update(func(f *status) { f.noteStored(next) })
	return nil
}

func (a *Archiver) inStore(ctx context.Context, work func(context.Context, archive.Archive) error) error {
	in, err := a.Open()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return work(ctx, in)
}

// retry calls try with exponential backoff until it succeeds. It returns false if ctx is canceled first.
func (a *Archiver) retry(ctx context.Context, c component, try func() error) bool {
	for pause := a.Limits.Probe / 4; ; pause = min(2*pause, 4*a.Limits.Probe) {
		err := try()
		a.report(c, err)
		if err == nil {
			return true
		}
		if !wait(ctx, pause) {
			return false
		}
	}
}

// wait sleeps for pause. It returns false if ctx is canceled first.
func wait(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}

// withTimeout limits the duration of a call.
func withTimeout[T any](ctx context.Context, limit time.Duration, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return call(ctx)
}
