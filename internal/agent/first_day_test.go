package agent

import (
	"context"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

func TestOnlyAnEmptyPrefixStartsAClusterEmpty(t *testing.T) {
	withSnapshot, withDeleted := &storetest.Memory{}, &storetest.Memory{Locked: true}
	g := NewWithT(t)
	g.Expect(withSnapshot.Put(t.Context(), "nightly.db", nil)).To(Succeed())
	g.Expect(withDeleted.Put(t.Context(), "nightly.db", nil)).To(Succeed())
	g.Expect(withDeleted.Delete(t.Context(), "nightly.db")).To(Succeed())
	const onlyVersionsDenied = "<Error><Code>AccessDenied</Code><Message>s3:ListBucketVersions</Message></Error>"
	answering := func(status int, body string) store.Folder {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body == onlyVersionsDenied && !r.URL.Query().Has("versions") {
				_, _ = io.WriteString(w, "<ListBucketResult/>")
				return
			}
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}))
		t.Cleanup(server.Close)
		at := v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: server.URL, Bucket: "etcd", Region: "here"}}
		folder, err := store.OpenFolder(at, store.Access{})
		g.Expect(err).To(Succeed())
		return folder
	}
	unreachable := &storetest.Memory{}
	unreachable.Fail(store.ErrUnreachable)
	for name, folder := range map[string]store.Folder{
		"a snapshot": withSnapshot, "a deleted snapshot": withDeleted, "no answer": unreachable,
		"no bucket":            answering(http.StatusNotFound, "<Error><Code>NoSuchBucket</Code></Error>"),
		"a refusal":            answering(http.StatusForbidden, "<Error><Code>AccessDenied</Code></Error>"),
		"no right to versions": answering(http.StatusForbidden, onlyVersionsDenied),
		"a proxy without it":   answering(http.StatusNotFound, ""),
		"a web page":           answering(http.StatusOK, "<html><body>Welcome</body></html>"),
		"an answer with none":  answering(http.StatusOK, ""),
	} {
		p := newPointTest(t)
		p.task.Until.AllowEmptyArchive, p.bucket = true, folder
		g.Expect(p.run(t.Context())).Error().To(HaveOccurred(), name)
		g.Expect(p.task.File).NotTo(BeAnExistingFile(), name)
	}

	p := newPointTest(t)
	p.task.Until.AllowEmptyArchive, p.bucket = true, answering(http.StatusOK, "<ListVersionsResult></ListVersionsResult>")
	g.Expect(p.run(t.Context())).To(HaveField("Point", BeNil()))
	g.Expect(database.Inspect(p.task.File)).To(HaveField("Revision", int64(1)))
}

func TestOnlyEmptyKeepFilesDoNotCountAsData(t *testing.T) {
	type upload struct{ name, content string }
	for name, c := range map[string]struct {
		uploads []upload
		isEmpty bool
	}{
		"empty":             {[]upload{{".keep", ""}, {".gitkeep", ""}}, true},
		"with content":      {[]upload{{".keep", "data"}}, false},
		"emptied":           {[]upload{{".keep", "data"}, {".keep", ""}}, false},
		"beside a snapshot": {[]upload{{".keep", ""}, {"nightly.db", ""}}, false},
	} {
		g, p, bucket := NewWithT(t), newPointTest(t), &storetest.Memory{Locked: true}
		for _, u := range c.uploads {
			bucket.Overwrite(u.name, []byte(u.content))
		}
		p.task.Until.AllowEmptyArchive, p.bucket = true, bucket
		_, err := p.run(t.Context())
		if c.isEmpty {
			g.Expect(err).To(Succeed(), name)
			continue
		}
		g.Expect(err).To(MatchError(ContainSubstring("remove them only if none is a backup")), name)
		g.Expect(p.task.File).NotTo(BeAnExistingFile(), name)
	}
}

func TestAClusterThatHasFoundDataNeverStartsEmpty(t *testing.T) {
	p := newPointTest(t)
	p.task.Until.AllowEmptyArchive = true
	p.fetches(4, "fourth")
	p.bucket = &storetest.Memory{}
	NewWithT(t).Expect(p.run(t.Context())).Error().To(And(MatchError(archive.ErrEmpty), Not(MatchError(ContainSubstring("orEmpty")))))
}

func TestARestoreReportsTheAncestorsOfItsPoint(t *testing.T) {
	p := newPointTest(t)
	p.beginTimeline(archive.Timeline{ID: "c", Parent: "b", ParentRevision: 50, Ancestors: []archive.Point{{Timeline: "a", Revision: 4}}}, 100)
	p.primary.Snapshot()
	NewWithT(t).Expect(p.run(t.Context())).To(HaveField("Ancestors", HaveExactElements(
		v1alpha2.ArchivePoint{Timeline: "b", Revision: 50}, v1alpha2.ArchivePoint{Timeline: "a", Revision: 4})))
}

func TestTheOriginOfASnapshotComesFromItsObject(t *testing.T) {
	p := newPointTest(t)
	p.task.File = p.primary.File()
	NewWithT(t).Expect(snapshotPoint(t.Context(), p.task, ownedObject{})).To(Equal(&v1alpha2.ArchivePoint{Timeline: "abc", Revision: 4}))
}

type ownedObject struct{ store.ObjectHandle }

func (ownedObject) Stat(context.Context) (*store.ObjectInfo, error) {
	return &store.ObjectInfo{ClusterID: "0abc"}, nil
}

func TestADisasterWaitsForTheLastUploadsOfTheOldArchiver(t *testing.T) {
	p := newPointTest(t)
	p.task.Until.AllowEmptyArchive, p.RetryTimeout = true, time.Minute
	p.bucket = &lateUpload{Folder: p.memory, upload: func() { p.write("fifth") }, at: time.Now().Add(quietPeriod)}
	p.fetches(5, "fifth")
}

// lateUpload gets an object before the first listing after a time.
type lateUpload struct {
	store.Folder
	upload func()
	at     time.Time
	once   sync.Once
}

func (f *lateUpload) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	if time.Now().After(f.at) {
		f.once.Do(f.upload)
	}
	return f.Folder.List(ctx, l)
}
