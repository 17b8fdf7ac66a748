package agent

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// startWithSmallQuota starts an etcd with a small quota: three times its data.
func startWithSmallQuota(t *testing.T) *member {
	t.Helper()
	peer := "http://" + etcdtest.FreeAddress(t)
	m := startMember(t, "3.6.16", filepath.Join(t.TempDir(), "data"), "--name=m", "--initial-advertise-peer-urls="+peer,
		"--initial-cluster=m="+peer, "--listen-peer-urls="+peer, fmt.Sprintf("--quota-backend-bytes=%d", 200<<20))
	m.awaitServing(t)
	m.put(t, 60, 1<<20)
	return m
}

// overwrite writes the same 20 MiB again and again, and compacts after each round, as Kubernetes does.
func (m *member) overwrite(t *testing.T, rounds int) error {
	t.Helper()
	for round := range rounds {
		var revision int64
		for i := range 20 {
			done, err := m.client.Put(t.Context(), fmt.Sprintf("key-%06d", i), strings.Repeat(fmt.Sprintf("%08d", round), 1<<17))
			if err != nil {
				return fmt.Errorf("round %d: %w", round, err)
			}
			revision = done.Header.Revision
		}
		if _, err := m.client.Compact(t.Context(), revision, clientv3.WithCompactPhysical()); err != nil {
			return fmt.Errorf("compact in round %d: %w", round, err)
		}
		time.Sleep(150 * time.Millisecond) // etcd frees pages with each commit
	}
	return nil
}

// While etcd streams a snapshot, it frees no pages. So the stream must not be as slow as the store: otherwise the database
// grows to its quota, and etcd rejects writes.
func TestASlowStoreStopsNoWrites(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	m, server, w := startWithSmallQuota(t), startS3(t), newTestAgent(t)
	location, begun, written := server.location(""), make(chan struct{}, 100), make(chan struct{})
	location.S3.Endpoint = newHTTPProxy(t, server.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodPut {
			begun <- struct{}{}
			<-written
		}
		next.ServeHTTP(w, r)
	})
	done := make(chan task.Report, 1)
	go func() { done <- w.agent.Run(t.Context(), task.Save, saveTask(m, location)) }()
	select {
	case <-begun:
	case report := <-done:
		t.Fatalf("the agent ended before its upload began: %+v", report)
	}
	if err := m.overwrite(t, 15); err != nil {
		t.Errorf("write during the snapshot: %v", err)
	}
	close(written)
	if report := <-done; !report.Succeeded {
		t.Errorf("save the snapshot: %+v", report)
	}
}

// The node of the first attempt has lost its connection to Kubernetes, but continues to work. Meanwhile another node begins the next
// attempt on the same PVC.
func TestAnAbandonedAttemptDoesNotDisturbTheNext(t *testing.T) {
	etcdtest.NeedReal(t)
	w, m := newTestAgent(t), startEtcd(t, "3.6.16")
	m.put(t, 60, 1<<20)
	slow := newFaultProxy(t, m.url)
	slow.set(func(m *packet) { m.delay = time.Millisecond / 2 })
	what := saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
	first := what
	first.Endpoints = []task.Endpoint{{Member: "m", URL: slow.url}}
	c := w.child(t, task.Save, first, "")
	eventually(t, "write a part", func() error {
		if found, _ := filepath.Glob(filepath.Join(w.agent.Roots.Volume, ".nightly.db.uid-1.*.tmp")); len(found) == 1 {
			if info, err := os.Stat(found[0]); err == nil && info.Size() >= 10<<20 {
				return nil
			}
		}
		return context.DeadlineExceeded
	})
	m.put(t, 30, 1<<20) // the data changes meanwhile
	fetch := exactTask(what, "nightly.db")
	fetch.Expect, fetch.File = *w.succeeds(t, task.Save, what), filepath.Join(t.TempDir(), "snapshot.db")
	if report := c.report(t); report.Succeeded {
		t.Errorf("the first attempt succeeded too: %+v", report)
	}
	for _, kind := range []task.Kind{task.Fetch, task.Delete} {
		if report := w.do(t, kind, fetch); !report.Succeeded {
			t.Errorf("%s after the end of the first attempt: %s: %s", kind, report.Reason, report.Message)
		}
	}
}

// If the disk of a node fails, Linux makes it read-only. The snapshot can still succeed on another node, so the reason of
// the failure must not be final, which would end the attempts.
func TestDiskErrorsAreRetried(t *testing.T) {
	for _, failure := range []error{syscall.EROFS, syscall.EIO, syscall.ENOSPC} {
		err := scratchError(fmt.Errorf("write the stream to the node: %w", failure))
		if reason := reasonOf(t.Context(), err); reason.IsPermanent() {
			t.Errorf("%v: %s is final", failure, reason)
		}
	}
}
