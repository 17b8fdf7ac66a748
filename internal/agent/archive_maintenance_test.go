package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestArchiveGetsItsBaseFromASecondAttempt(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.task.Archive.Parent = &v1alpha2.ArchivePoint{Timeline: "abc", Revision: 7}
		b.task.Archive.Spec = json.RawMessage(`{"version":"3.6.16"}`)
		first := b.task
		first.Snapshot, first.UID, first.Endpoints, first.Location = "base-1", "uid-1", b.orders.Endpoints, *b.task.Location.DeepCopy()
		first.Location.S3.Endpoint = newHTTPProxy(b.T, b.s3.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if strings.Contains(r.URL.Path, "/base/") {
				respondWithError(w, http.StatusForbidden, "AccessDenied")
				return
			}
			next.ServeHTTP(w, r)
		})
		began := time.Now()
		b.jobs.fails(b.T, task.Save, first, task.StoreAccessDenied)
		saved := b.saveBase()
		plan, _ := b.fetchBase(archive.Target{})
		if r := plan.Record; r.Artifact.Checksum != saved.Expect.Checksum || r.Time.Before(began) || !bytes.Contains(r.Spec, []byte("3.6.16")) {
			b.Errorf("the record is %+v", r)
		}
		all, err := b.archive.Timelines(b.Context())
		if b.ok(err); all[0].Name != "demo" || all[0].Parent != "abc" || all[0].ParentRevision != 7 {
			b.Errorf("the timeline is %+v", all[0].Timeline)
		}
	})
}

// forge stores a segment with the revision after a point.
func (b *backedUp) forge(after int64, at time.Time) archive.Segment {
	w := archive.NewWriter(archive.Point{Timeline: b.task.ClusterID, Revision: after}, "forger")
	row := archive.Put(archive.KeyValue{Key: []byte("forged"), CreateRevision: after + 1, ModRevision: after + 1, Version: 1})
	b.ok(w.Add(archive.Change{Revision: after + 1, Time: at, Rows: []archive.Row{row}}))
	segment, data, err := w.Seal(at, "")
	b.ok(err)
	b.ok(b.archive.Folder.Put(b.Context(), segment.Name, data))
	return segment
}

func (b *backedUp) wantProof(of task.Task, want task.ArchiveProof) {
	b.Helper()
	report := b.jobs.do(b.T, task.Verify, of)
	got := report.Proof
	if got == nil || got.Proven != want.Proven || got.Broken != want.Broken || !strings.Contains(got.Message, want.Message) {
		b.Fatalf("got %+v with the proof %+v, want %+v", report, got, want)
	}
	b.jobs.wantEmptyScratch(b.T)
}

func TestArchiveIsProvenApartFromTheSnapshot(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect()
		b.wantProof(b.saveBase(), task.ArchiveProof{Message: "no earlier snapshot"})
		archived := b.write("k", "1")
		b.ok(a.stop())
		b.wantProof(b.saveBase(), task.ArchiveProof{Proven: true, Message: "base-2"})

		b.write("k", "2")
		newest := b.saveBase()
		b.wantProof(newest, task.ArchiveProof{Message: "the segments reach revision 2"})
		b.forge(archived, time.Now())
		b.wantProof(newest, task.ArchiveProof{Broken: true, Message: "differs from the snapshot"})
	})
}

func TestArchiveIsPrunedAndErased(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		wantLeft := func(settings task.ArchiveSettings, want int) {
			b.Helper()
			settings.Namespace, settings.Cluster = cmp.Or(settings.Namespace, "prod"), cmp.Or(settings.Cluster, "demo")
			b.jobs.succeeds(b.T, task.Prune, task.Task{Location: b.task.Location, Archive: &settings})
			if left, err := b.archive.Segments(b.Context(), b.task.ClusterID, time.Time{}); len(left) != want || err != nil {
				b.Fatalf("after %+v, %d segments are left, want %d: %v", settings, len(left), want, err)
			}
		}
		older := b.saveBase()
		for range 3 {
			b.forge(b.write("k", "v")-1, time.Now())
		}
		newer, soon := b.saveBase(), time.Now().Add(time.Minute)
		wantLeft(task.ArchiveSettings{}, 3)
		wantLeft(task.ArchiveSettings{KeepSince: soon, Avoid: []string{strings.TrimPrefix(task.KeyOf(newer.Location), "prod/demo/")}}, 3)
		wantLeft(task.ArchiveSettings{KeepSince: soon, Cluster: "other"}, 3)
		wantLeft(task.ArchiveSettings{KeepSince: soon, Namespace: "test"}, 3)
		wantLeft(task.ArchiveSettings{KeepSince: soon}, 1)

		erase := task.ArchiveSettings{Namespace: "prod", Cluster: "demo", Erase: true}
		wantLeft(erase, 1)
		b.jobs.succeeds(b.T, task.Delete, older)
		b.jobs.succeeds(b.T, task.Delete, newer)
		wantLeft(task.ArchiveSettings{Namespace: "test", Cluster: "demo", Erase: true}, 1)
		wantLeft(erase, 0)
		if left, err := b.archive.Timelines(b.Context()); len(left) > 0 || err != nil {
			b.Errorf("%v are left: %v", left, err)
		}
	})
}
