package store_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func folderOn(t *testing.T, kind string, server *httptest.Server) store.Folder {
	t.Cleanup(server.Close)
	creds := map[string]string{task.S3AccessKey: "a", task.S3SecretKey: "b", task.AzureKey: storetest.AzureKey}
	var at v1alpha2.SnapshotLocation
	switch kind {
	case "s3":
		at.S3 = &v1alpha2.S3Location{Endpoint: server.URL, Bucket: "etcd", Region: "here"}
	case "azure":
		at.Azure = &v1alpha2.AzureLocation{Endpoint: server.URL + "/account", Container: "etcd"}
	default:
		at.GCS = &v1alpha2.GCSLocation{Endpoint: server.URL, Bucket: "etcd"}
		creds[task.GoogleKey], _ = storetest.GoogleKey(t)
	}
	folder, err := store.OpenFolder(at, store.Access{Secret: func(name string) string { return creds[name] }})
	NewWithT(t).Expect(err).To(Succeed())
	return folder
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("X-Ms-Error-Code", code)
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
}

func listAll(ctx context.Context, folder store.Folder) (err error) {
	for _, err = range folder.List(ctx, store.Listing{Hidden: true}) {
		if err != nil {
			break
		}
	}
	return err
}

// After ErrExists the archiver drops a segment. After any other error it sends it again.
func TestTheObjectDecidesAfterARefusedUpload(t *testing.T) {
	for _, tc := range []struct {
		kind, code string
		status     int
		isStored   bool
	}{
		{"s3", "PreconditionFailed", http.StatusPreconditionFailed, false},
		{"s3", "PreconditionFailed", http.StatusPreconditionFailed, true},
		{"s3", "ObjectLockedByBucketPolicy", http.StatusConflict, false},
		{"s3", "ObjectLockedByBucketPolicy", http.StatusConflict, true},
		{"azure", "BlobImmutableDueToPolicy", http.StatusConflict, true},
	} {
		folder := folderOn(t, tc.kind, httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodPut:
				refuse(w, tc.status, tc.code)
			case r.Method != http.MethodHead:
				_, _ = io.WriteString(w, "<ListBucketResult/>")
			case tc.isStored:
				w.Header().Set("Content-Length", "4")
				w.Header().Set("Last-Modified", "Sun, 27 Dec 2026 09:00:00 GMT")
			default:
				w.WriteHeader(http.StatusNotFound)
			}
		})))
		want := MatchError(store.ErrExists)
		if !tc.isStored {
			want = And(HaveOccurred(), Not(want))
		}
		NewWithT(t).Expect(folder.Put(t.Context(), "segment", []byte("data"))).To(want, "%+v", tc)
	}
}

func TestAMissingFeatureIsTriedOnce(t *testing.T) {
	var refused atomic.Int32
	folder := folderOn(t, "s3", httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if r.Header.Get("If-None-Match") != "" || r.URL.Query().Has("versions") {
			refused.Add(1)
			refuse(w, http.StatusNotImplemented, "NotImplemented")
		} else if r.Method == http.MethodGet {
			_, _ = io.WriteString(w, "<ListBucketResult/>")
		}
	})))
	g := NewWithT(t)
	for i := range 10 {
		g.Expect(folder.Put(t.Context(), fmt.Sprint(i), []byte("data"))).To(Succeed())
		g.Expect(listAll(t.Context(), folder)).To(Succeed())
	}
	g.Expect(refused.Load()).To(BeEquivalentTo(3), "one upload with a checksum, one without, and one listing")
}

func TestACallThatRunsOutOfTimeNamesTheCause(t *testing.T) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for _, kind := range []string{"s3", "azure", "gcs"} {
		for _, cause := range []string{"connection refused", "certificate", "503"} {
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}))
			server.Config.ErrorLog = log.New(io.Discard, "", 0)
			if cause == "certificate" {
				server.StartTLS()
			} else {
				server.Start()
			}
			folder := folderOn(t, kind, server)
			if cause == "connection refused" {
				server.Close()
			}
			put := func(ctx context.Context, in store.Folder) error { return in.Put(ctx, "segment", []byte("data")) }
			for _, call := range []func(context.Context, store.Folder) error{put, listAll} {
				calls.Go(func() {
					ctx, end := context.WithTimeout(t.Context(), 8*time.Second)
					defer end()
					g := NewGomega(func(message string, _ ...int) { t.Errorf("%s: %s", kind, message) })
					g.Expect(call(ctx, folder)).To(MatchError(ContainSubstring(cause)))
				})
			}
		}
	}
}
