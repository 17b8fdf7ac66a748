package agent

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// startProcess starts an archiver with the limits of a Pod, and waits for its first segment.
func (b *backedUp) startProcess() *child {
	b.Helper()
	writers := func() int {
		segments, err := b.archive.Segments(b.Context(), b.task.ClusterID, time.Time{})
		b.ok(err)
		found := map[string]bool{}
		for _, s := range segments {
			found[s.Writer] = true
		}
		return len(found)
	}
	before := writers()
	process := b.newPod().child(b.T, task.Archive, b.task, "")
	b.Cleanup(func() {
		_ = process.cmd.Process.Kill()
		if _ = process.cmd.Wait(); b.Failed() {
			b.Logf("log of an archiver:\n%.3000s", process.errors.String())
		}
	})
	b.awaitSegment("a segment of the new archiver", func(archive.Segment) bool { return writers() > before })
	return process
}

// workload changes keys at random, and sometimes notes them all.
type workload struct {
	random *rand.Rand
	lease  clientv3.LeaseID
	ttls   map[int64]int64 // of the leases that were never revoked
	noted  []keySpace
	latest atomic.Int64 // the last noted revision
}

func (w *workload) run(ctx context.Context, members []*member) {
	for tick := time.Tick(15 * time.Millisecond); ctx.Err() == nil; <-tick {
		ctx, end := context.WithTimeout(ctx, time.Second)
		c := members[w.random.IntN(len(members))].client
		if w.change(ctx, c); w.random.IntN(5) == 0 {
			if now, err := readKeySpace(ctx, c); err == nil {
				w.noted = append(w.noted, now)
				w.latest.Store(now.revision)
			}
		}
		end()
	}
}

// change ignores failures, because only the noted keys count.
func (w *workload) change(ctx context.Context, c *clientv3.Client) {
	key := fmt.Sprintf("%d/\x00\xff%d", w.random.IntN(8), w.random.IntN(8))
	value := strings.Repeat(fmt.Sprint(w.random.Int()), w.random.IntN(4))
	op := clientv3.OpPut(key, value)
	switch w.random.IntN(16) {
	case 0:
		op = clientv3.OpDelete(key)
	case 1:
		op = clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpDelete(key), clientv3.OpDelete(key[:2], clientv3.WithPrefix())}, nil)
	case 2, 3:
		nested := clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut(key+"+", value), clientv3.OpDelete("7/\x00\xff7")}, nil)
		op = clientv3.OpTxn(nil, []clientv3.Op{op, nested}, nil)
	case 4, 5:
		if granted, err := c.Grant(ctx, 3600+w.random.Int64N(1000)); err == nil {
			w.lease, w.ttls[int64(granted.ID)] = granted.ID, granted.TTL
		}
		fallthrough
	case 6, 7:
		op = clientv3.OpPut(key, value, clientv3.WithLease(w.lease))
	case 8:
		delete(w.ttls, int64(w.lease))
		_, _ = c.Revoke(ctx, w.lease)
	}
	_, _ = c.Do(ctx, op)
}

func (w *workload) awaitMore(t *testing.T) {
	goal := w.latest.Load() + 25
	eventually(t, "write more", func() error {
		if now := w.latest.Load(); now < goal {
			return fmt.Errorf("revision %d of %d", now, goal)
		}
		return nil
	})
}

// The cluster begins with the previous minor version, if there is one.
func TestArchiveEqualsTheSourceAcrossFaults(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	seed, rounds, targets := uint64(1), 1, 12
	if etcdtest.Full() {
		seed, rounds, targets = rand.Uint64(), 3, 100
	}
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			b := newBackedUp(t, etcdtest.Known[max(0, slices.Index(etcdtest.Known, version)-1)], 3)
			b.version = version
			w := &workload{random: rand.New(rand.NewPCG(seed, 0)), ttls: map[int64]int64{}}
			b.sufferFaults(w, rounds)
			t.Logf("seed %d: %d revisions, of which %d are noted", seed, w.latest.Load(), len(w.noted))
			last := w.noted[len(w.noted)-1]
			b.awaitSegment("the last write", func(s archive.Segment) bool { return s.Last >= last.revision })
			for _, i := range w.random.Perm(len(w.noted))[:min(targets, len(w.noted))] {
				leases := b.wantArchived(w.noted[i])
				for _, kv := range w.noted[i].keys {
					ttl, isAlive := w.ttls[kv.Lease]
					fits := func(l archive.Lease) bool { return l.ID == kv.Lease && (l.TTL == ttl || !isAlive) }
					if kv.Lease != 0 && !slices.ContainsFunc(leases, fits) {
						t.Errorf("revision %d lacks lease %d with the TTL %d: %v", w.noted[i].revision, kv.Lease, ttl, leases)
					}
				}
			}
			now := b.readKeys(b.client)
			b.awaitSegment("the present", func(s archive.Segment) bool { return s.Last >= now.revision })
			b.wantKeys(now, b.readKeys(b.restore(archive.Target{Revision: now.revision}).client).keys)
		})
	}
}

func (b *backedUp) sufferFaults(w *workload, rounds int) {
	var isStoreDown atomic.Bool
	b.task.Location.S3.Endpoint = newHTTPProxy(b.T, b.s3.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if isStoreDown.Load() {
			panic(http.ErrAbortHandler)
		}
		next.ServeHTTP(w, r)
	})
	b.task.Archive.Period = 300 * time.Millisecond
	running := []*child{b.startProcess()}
	b.saveBase()
	ctx, end := context.WithCancel(b.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer end()
	writer.Go(func() { w.run(ctx, b.members) })

	start := func() { running = append(running, b.startProcess()) }
	kill := func() { running[0].kill(b.T); running = running[1:] }
	compact := func() {
		revision := w.latest.Load()
		b.awaitSegment("the revision to compact", func(s archive.Segment) bool { return s.Last >= revision })
		b.compact(revision)
	}
	cutStore, mendStore := func() { isStoreDown.Store(true) }, func() { isStoreDown.Store(false) }
	upgrade := func() {
		for _, m := range b.members {
			b.end(m, syscall.SIGTERM)
			b.revive(m, b.version)
			m.awaitServing(b.T)
		}
	}
	faults := []func(){
		kill, start, start, compact, b.moveLeader, cutStore, kill, mendStore, func() { b.saveBase() }, upgrade, compact, kill, start,
	}
	for _, fault := range slices.Repeat(faults, rounds) {
		w.awaitMore(b.T)
		fault()
	}
	w.awaitMore(b.T)
}

func (b *backedUp) moveLeader() {
	eventually(b.T, "move the leader", func() (err error) {
		for i, m := range b.members {
			ctx, end := context.WithTimeout(b.Context(), 10*time.Second)
			_, err = m.client.MoveLeader(ctx, b.status(b.members[(i+1)%len(b.members)]).Header.MemberId)
			if end(); err == nil {
				break
			}
		}
		return err
	})
}

// A restored cluster begins at a compacted revision, whose only row has no key.
func TestArchiverFollowsARestoredCluster(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.write("old", "timeline")
		b.saveBase()
		m := b.restore(archive.Target{})
		b.task.Archive.Parent = new(archive.Point{Timeline: b.task.ClusterID, Revision: 2}.API())
		b.client, b.task.ClusterID = m.client, fmt.Sprintf("%x", b.status(m).Header.ClusterId)
		b.order(func(o *task.Orders) { o.Endpoints[0].URL = m.url })
		a := b.protect()
		b.write("new", "timeline")
		a.wantPresent()
		a.wantSnapshots(0)
	})
}
