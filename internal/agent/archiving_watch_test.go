package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archiver"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestArchiverTakesOnlyALargeBacklogFromASnapshot(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.ok(b.protect().stop())
		for _, c := range []struct {
			backlog, snapshots int64
			messageBytes       int
		}{{100, 0, 1 << 20}, {10, 1, 1 << 20}, {100, 1, 10_000}} {
			b.members[0].put(b.T, 20, 1000)
			lease := b.grant(3600)
			b.write("leased", "", clientv3.WithLease(lease))
			before, away := b.readKeys(b.client), time.Now()
			b.done(b.client.Delete(b.Context(), "key-00001", clientv3.WithPrefix()))
			a := b.startArchiver(func(a *archiver.Archiver) { a.Limits.Backlog, a.Limits.MessageBytes = c.backlog, c.messageBytes })
			a.sync()
			a.wantPresent()
			a.wantSnapshots(c.snapshots)
			if leases := b.wantArchived(before); !slices.Contains(leases, archive.Lease{ID: int64(lease), TTL: 3600}) {
				b.Errorf("%+v: the leases are %v", c, leases)
			}
			if plan, err := b.archive.Resolve(b.Context(), archive.Target{Time: away}); !errors.Is(err, archive.ErrUncovered) {
				b.Errorf("%+v: a time without an archiver gives revision %d, %v", c, plan.Revision, err)
			}
			b.ok(a.stop())
		}
	})
}

func TestArchiverNeverJoinsAnotherClusterAtTheSameAddress(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a, m := b.protect(), b.members[0]
		last := b.write("old", "history")
		a.awaitStored(last)
		connected, err := a.Connect(b.Context(), b.orders.Endpoints[0])
		b.ok(err)
		defer connected.Feed.Close()
		b.end(m, syscall.SIGKILL)
		b.ok(os.RemoveAll(m.dataDir()))
		b.revive(m, b.version, "--initial-cluster-token=other")
		m.awaitServing(b.T)
		m.put(b.T, 10, 8)

		eventually(b.T, "see an old connection refuse the cluster", func() error {
			err := connected.Feed.Watch(b.Context(), last, 1<<20, func(events []etcd.Event) error {
				b.Fatalf("the watch delivers %s of another cluster", events[0].Key)
				return nil
			})
			if _, read := connected.Feed.Revision(b.Context()); !errors.Is(err, etcd.ErrOtherCluster) || !errors.Is(read, etcd.ErrOtherCluster) {
				return fmt.Errorf("watch: %v; read: %v", err, read)
			}
			return nil
		})
		a.await("name the other cluster", func(s task.ArchiverState) bool { return strings.Contains(s.Message, "instead of "+s.Timeline) })
		if b.ok(a.stop()); b.lastSegment().Last != last {
			b.Errorf("the archive has grown to %s", b.lastSegment().Name)
		}
	})
}

func TestArchiverLeavesAGapAfterTheClusterWentBack(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a, m := b.protect(), b.members[0]
		a.awaitStored(b.write("old", "history"))
		b.end(m, syscall.SIGKILL)
		b.ok(os.RemoveAll(m.dataDir()))
		b.revive(m, b.version)
		a.awaitReason(task.HistoryDiffers)
		b.write("new", "history")
		a.wantGapBefore(b.write("newer", "history"))
	})
}

// wantGapBefore checks that the archiver reports a gap, that the revision cannot be restored, and that a snapshot closes the gap.
func (a *liveArchiver) wantGapBefore(revision int64) {
	b := a.b
	b.Helper()
	a.awaitStored(revision)
	if _, err := b.archive.Resolve(b.Context(), archive.Target{Revision: revision}); !errors.Is(err, archive.ErrGap) {
		b.Fatalf("resolve revision %d: got %v, want a gap", revision, err)
	}
	isOpen := func(s task.ArchiverState) bool {
		return len(s.Gaps) == 1 && s.Gaps[0].ClosedAt == nil && s.NeedsSnapshot == s.Gaps[0].ResumedAt
	}
	a.await("report the gap", isOpen)
	b.ok(a.stop())
	a = b.startArchiver()
	a.await("report the gap of the one before", isOpen)
	b.saveBase()
	a.await("close the gap", func(s task.ArchiverState) bool { return s.NeedsSnapshot == 0 && s.Gaps[0].ClosedAt != nil })
	b.write("after", "the gap")
	a.wantPresent()
}

func TestArchiverRecordsAGapIfItsSnapshotIsCompacted(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.ok(b.protect().stop())
		b.members[0].put(b.T, 10, 8)
		last := b.write("k", "v")
		b.compact(last - 2)
		b.startArchiver(func(a *archiver.Archiver) { a.Limits.Backlog = 5 }).wantGapBefore(last)
	})
}

func TestArchiverDoesNotTrustTheCompactedRevision(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect()
		archived := b.write("k", "1")
		b.ok(a.stop())
		b.compact(archived) // this one does no harm
		b.write("k", "2")
		a = b.startArchiver()
		a.wantPresent()
		b.ok(a.stop())

		// After the compaction, a watch from this revision would show only the deletion.
		answer, err := b.client.Txn(b.Context()).Then(clientv3.OpPut("k", "3"), clientv3.OpDelete("a", clientv3.WithFromKey())).Commit()
		b.ok(err)
		b.compact(answer.Header.Revision)
		b.startArchiver().wantGapBefore(answer.Header.Revision)
	})
}

func TestArchiverRecoversARevisionThatTheWatchHasLost(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect()
		a.swallowed.Store(b.write("first", "1") + 1)
		b.write("lost", "2")
		b.write("third", "3")
		a.wantPresent()
		a.wantSnapshots(1)
	})
}

func TestArchiverRefusesAnOldPatch(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.startArchiver(func(a *archiver.Archiver) {
			connect := a.Connect
			a.Connect = func(ctx context.Context, at task.Endpoint) (archiver.Member, error) {
				m, err := connect(ctx, at)
				m.Status.Version = "3.5.21"
				return m, err
			}
		})
		if s := a.await("decide", func(s task.ArchiverState) bool { return s.Reason == task.EtcdTooOld || s.Stored != 0 }); s.Stored != 0 {
			b.Errorf("the state is %+v", s)
		}
	})
}

// The deletion is larger than etcd's limit for requests, from which on it would send fragments, and larger than a segment.
func TestArchiverKeepsALargeDeletionInOnePiece(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		for i := range 60 {
			var puts []clientv3.Op
			for j := range 20 {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("long/%010000d", 20*i+j), ""))
			}
			b.done(b.client.Txn(b.Context()).Then(puts...).Commit())
		}
		a := b.protect()
		b.done(b.client.Delete(b.Context(), "long/", clientv3.WithPrefix()))
		a.wantPresent()
		a.wantSnapshots(0)
	})
}

func TestArchiverTellsACutOffMemberFromAnIdleCluster(t *testing.T) {
	onBackedUp(t, 3, func(b *backedUp) {
		all := b.orders.Endpoints
		b.order(func(o *task.Orders) { o.Endpoints = all[:1] })
		a := b.protect(func(a *archiver.Archiver) { a.Limits.Heartbeat = 200 * time.Millisecond })
		revision := b.write("k", "v")
		a.awaitStored(revision)
		idle := time.Now()
		b.awaitSegment("a heartbeat", func(s archive.Segment) bool { return s.Time.After(idle) })
		if plan, _ := b.fetchBase(archive.Target{Time: idle}); plan.Revision != revision {
			b.Errorf("an idle time gives %v", plan.Point)
		}

		connected, err := a.Connect(b.Context(), all[0])
		b.ok(err)
		defer connected.Feed.Close()
		b.end(b.members[1], syscall.SIGKILL)
		b.end(b.members[2], syscall.SIGKILL)
		cut := time.Now()
		ctx, end := context.WithTimeout(b.Context(), 3*time.Minute)
		defer end()
		if err := connected.Feed.Watch(ctx, revision, 1<<20, func([]etcd.Event) error { return nil }); !errors.Is(err, etcd.ErrNoLeader) {
			b.Errorf("the watch of a member without a leader ends with %v", err)
		}
		a.awaitReason(task.NoHealthyMember)
		if away := time.Since(cut); a.State().Lag < away || b.lastSegment().Time.After(cut.Add(100*time.Millisecond)) {
			b.Errorf("the quorum went at %v, but the lag is %v and the last segment %s", cut, a.State().Lag, b.lastSegment().Name)
		}

		b.end(b.members[0], syscall.SIGKILL)
		b.revive(b.members[1], b.version)
		b.revive(b.members[2], b.version)
		b.client = b.members[1].client
		b.write("without", "the first member")
		b.order(func(o *task.Orders) { o.Endpoints = all })
		a.wantPresent()
	})
}

func TestArchiverLeavesAMemberThatHangs(t *testing.T) {
	onBackedUp(t, 3, func(b *backedUp) {
		a := b.protect(func(a *archiver.Archiver) { a.Limits.ReadTimeout = archiver.DefaultLimits().ReadTimeout })
		watched := a.await("follow a member", func(s task.ArchiverState) bool { return s.Member != "" }).Member[0] - 'a'
		b.ok(b.members[watched].process.Process.Signal(syscall.SIGSTOP))
		b.client = b.members[(watched+1)%3].client
		b.write("k", "v")
		a.wantPresent()
	})
}

// The watch would need more memory for this revision than the archiver has.
func TestArchiverTakesAHugeDeletionFromASnapshot(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		var writers errgroup.Group
		writers.SetLimit(16)
		for i := range 1600 {
			writers.Go(func() error {
				var puts []clientv3.Op
				for j := range 128 {
					puts = append(puts, clientv3.OpPut(fmt.Sprint("many/", i, "/", j), ""))
				}
				_, err := b.client.Txn(b.Context()).Then(puts...).Commit()
				return err
			})
		}
		b.ok(writers.Wait())
		a := b.protect()
		b.done(b.client.Delete(b.Context(), "many/", clientv3.WithPrefix()))
		a.wantPresent()
		a.awaitSamples(10) // a watch runs again
		a.wantSnapshots(1)
		b.write("k", "after the deletion")
		a.wantPresent()
	})
}

func TestArchiverLeavesAGapWhereItWasKilledTwice(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		last := b.write("k", "archived")
		b.ok(b.protect().stop())
		fatal := b.write("k", "fatal")
		a := b.startArchiver(func(a *archiver.Archiver) {
			b.ok(os.WriteFile(filepath.Join(a.Scratch, "starts"), fmt.Appendln(nil, last, 2), 0o600))
		})
		a.await("ask for a snapshot", func(s task.ArchiverState) bool { return s.NeedsSnapshot == fatal })
	})
}

func TestArchiverReportsTheWrongClockOfAnEarlierOne(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.ok(b.protect().stop())
		b.forge(b.write("k", "v")-1, time.Now().Add(8*time.Hour))
		b.order(func(o *task.Orders) { o.Endpoints = nil })
		b.startArchiver().await("report a lag and the clock", func(s task.ArchiverState) bool {
			return s.Stored > 0 && s.Lag > 0 && !s.AheadUntil.IsZero()
		})
	})
}

func TestArchiverFollowsTheKeysAndTheSpec(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect()
		b.write("k", "v")
		b.order(func(o *task.Orders) { o.Reader.KnowsKeys, o.Spec = true, []byte(`{"replicas":5}`) })
		a.await("promise nothing", func(s task.ArchiverState) bool { return s.NeedsSnapshot != 0 && s.Since.IsZero() && len(s.Keys) == 1 })
		b.order(func(o *task.Orders) { o.Reader.Keys, o.Newest = b.archive.Keys.Names(), "gone.db" })
		a.await("promise again", func(s task.ArchiverState) bool {
			return s.NeedsSnapshot == 0 && !s.Since.IsZero() && s.Unlisted == "gone.db"
		})
		eventually(b.T, "find the spec", func() error {
			plan, _ := b.fetchBase(archive.Target{})
			if spec, err := b.archive.SpecAt(b.Context(), plan); !strings.Contains(string(spec), "replicas") {
				return errors.Join(err, fmt.Errorf("it is %s", spec))
			}
			return nil
		})
	})
}
