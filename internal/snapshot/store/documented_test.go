package store_test

// The mocks in this file play responses that the stores document, and that no emulator gives.

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

type unsummed struct{ io.Reader }

func (unsummed) Sum() string { return "" }

// bucketWithACLs plays an empty bucket of Google Cloud without uniform bucket-level access, as a workload identity sees it.
func bucketWithACLs(refusesReads bool) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Content-Type", "application/json")
		switch {
		case refusesReads || r.Method != http.MethodGet:
			w.WriteHeader(http.StatusPreconditionFailed)
			_, _ = io.WriteString(w, `{"error":{"code":412,"errors":[{"reason":"conditionNotMet"}]}}`)
		case r.URL.Query().Has("prefix"):
			_, _ = io.WriteString(w, `{}`)
		default:
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"error":{"code":404}}`)
		}
	}))
}

// After ErrExists, the archiver would drop a segment and report it as stored.
func TestGooglesRefusalOfAnIdentityIsADenial(t *testing.T) {
	denial := And(MatchError(store.ErrDenied), Not(MatchError(store.ErrExists)), MatchError(ContainSubstring("uniform bucket-level access")))
	for _, refusesReads := range []bool{true, false} {
		t.Run(fmt.Sprint("refusesReads=", refusesReads), func(t *testing.T) {
			g, server := NewWithT(t), bucketWithACLs(refusesReads)
			folder := folderOn(t, "gcs", server)
			g.Expect(folder.Put(t.Context(), "segment", []byte("data"))).To(denial)
			g.Expect(folder.Delete(t.Context(), "segment")).To(denial)

			key, _ := storetest.GoogleKey(t)
			secret := map[string]string{task.GoogleKey: key}
			at := v1alpha2.SnapshotLocation{GCS: &v1alpha2.GCSLocation{Endpoint: server.URL, Bucket: "etcd", Key: "a.db"}}
			object, err := store.OpenObject(at, store.Access{Secret: func(name string) string { return secret[name] }})
			g.Expect(err).To(Succeed())
			g.Expect(object.Write(t.Context(), store.OwnerMetadata{UID: "1"}, nil, unsummed{strings.NewReader("data")})).To(denial)
		})
	}
}

// StorageGRID has a code of its own for status 501.
func TestUploadsDropWhatAStoreRefusesWith501(t *testing.T) {
	for _, header := range []string{"If-None-Match", "X-Amz-Checksum-Crc32c"} {
		for _, code := range []string{"NotImplemented", "XNotImplemented"} {
			t.Run(header+"/"+code, func(t *testing.T) {
				folder := folderOn(t, "s3", httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					_, _ = io.Copy(io.Discard, r.Body)
					switch {
					case r.Header.Get(header) != "":
						refuse(w, http.StatusNotImplemented, code)
					case r.Method == http.MethodHead:
						w.WriteHeader(http.StatusNotFound)
					case r.Method == http.MethodGet:
						_, _ = io.WriteString(w, "<ListBucketResult/>")
					}
				})))
				NewWithT(t).Expect(folder.Put(t.Context(), "segment", []byte("data"))).To(Succeed())
			})
		}
	}
}

// With a hierarchical namespace, Azure lists each directory as an empty blob, and keeps it after its last blob has gone.
func TestAzuresDirectoriesAreNoObjects(t *testing.T) {
	const blob = "<Blob><Name>%s</Name><Properties><ResourceType>%s</ResourceType><Content-Length>0</Content-Length></Properties></Blob>"
	page := fmt.Sprintf(blob, "archive", "directory") + fmt.Sprintf(blob, "archive/a1", "directory") + fmt.Sprintf(blob, "empty.db", "file")
	folder := folderOn(t, "azure", httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, "<EnumerationResults><Blobs>%s</Blobs><NextMarker/></EnumerationResults>", page)
	})))
	g := NewWithT(t)
	var names []string
	for o, err := range folder.List(t.Context(), store.Listing{Hidden: true}) {
		g.Expect(err).To(Succeed())
		names = append(names, o.Name)
	}
	g.Expect(names).To(ConsistOf("empty.db"))
}
