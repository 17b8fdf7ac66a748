package store_test

// The mocks in this file play responses that the stores document, and that no emulator gives.

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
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

func TestEachStoresDocumentedRefusalsAreToldApart(t *testing.T) {
	for _, tc := range []struct {
		kind          string
		status        int
		code, message string
		want          error
	}{
		{"s3", 403, "AccessDenied", "Access Denied", store.ErrDenied},
		{"s3", 400, "KMS.DisabledException", "the key is disabled", store.ErrDenied},
		{"s3", 403, "InvalidObjectState", "The operation is not valid for the object's storage class", store.ErrCold},
		{"s3", 403, "AccessDenied", "Access Denied because object protected by object lock.", store.ErrLocked},
		{"s3", 400, "InvalidRequest", "Object is WORM protected and cannot be overwritten", store.ErrLocked}, // MinIO
		{"s3", 409, "ObjectLockedByBucketPolicy", "", store.ErrLocked},                                       // R2
		{"s3", 403, "QuotaExceeded", "", store.ErrFull},                                                      // Ceph
		{"s3", 404, "NoSuchBucket", "", store.ErrNoBucket},
		{"azure", 403, "AuthorizationPermissionMismatch", "", store.ErrDenied},
		{"azure", 409, "BlobArchived", "", store.ErrCold},
		{"azure", 409, "BlobBeingRehydrated", "", store.ErrCold},
		{"azure", 409, "BlobImmutableDueToPolicy", "", store.ErrLocked},
		{"azure", 409, "BlobImmutableDueToLegalHold", "", store.ErrLocked},
		{"azure", 404, "ContainerNotFound", "", store.ErrNoBucket},
		{"gcs", 403, "forbidden", "", store.ErrDenied},
		{"gcs", 403, "retentionPolicyNotMet", "", store.ErrLocked},
		{"gcs", 403, "objectUnderActiveHold", "", store.ErrLocked},
	} {
		folder := folderOn(t, tc.kind, httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Ms-Error-Code", tc.code)
			w.WriteHeader(tc.status)
			format := "<Error><Code>%s</Code><Message>%s</Message></Error>"
			if tc.kind == "gcs" {
				format = `{"error":{"errors":[{"reason":%q,"message":%q}]}}`
			}
			_, _ = fmt.Fprintf(w, format, tc.code, tc.message)
		})))
		errs := []error{folder.Delete(t.Context(), "a.db"), folder.Put(t.Context(), "a.db", []byte("data"))}
		if !errors.Is(tc.want, store.ErrLocked) { // no lock prevents a read
			_, err := folder.Get(t.Context(), store.Object{Name: "a.db"})
			errs = append(errs, err)
		}
		for _, err := range errs {
			if !errors.Is(err, tc.want) || errors.Is(err, store.ErrDenied) != errors.Is(tc.want, store.ErrDenied) {
				t.Errorf("%+v: got %v", tc, err)
			}
		}
	}
}

func TestListingsShowColdStorageClasses(t *testing.T) {
	for kind, page := range map[string]string{
		"s3": "<ListBucketResult><Contents><Key>a.db</Key><StorageClass>DEEP_ARCHIVE</StorageClass></Contents></ListBucketResult>",
		"azure": "<EnumerationResults><Blobs><Blob><Name>a.db</Name><Properties><AccessTier>Archive</AccessTier></Properties></Blob></Blobs>" +
			"</EnumerationResults>",
	} {
		folder := folderOn(t, kind, httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, page)
		})))
		NewWithT(t).Expect(maps.Collect(folder.List(t.Context(), store.Listing{}))).To(HaveKey(HaveField("MayBeCold", true)), kind)
	}
}

// The bucket's policy denies new objects without the headers. S3 itself refuses them for a part, and for the completion.
func TestUploadsAskForServerSideEncryption(t *testing.T) {
	for _, sse := range []v1alpha2.S3Encryption{
		{Algorithm: "AES256"}, {Algorithm: "aws:kms"}, {Algorithm: "aws:kms", KMSKeyID: "alias/etcd"},
	} {
		g := NewWithT(t)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			const header = "X-Amz-Server-Side-Encryption"
			got, want := v1alpha2.S3Encryption{Algorithm: r.Header.Get(header), KMSKeyID: r.Header.Get(header + "-Aws-Kms-Key-Id")}, sse
			if r.URL.Query().Has("uploadId") || r.Method == http.MethodHead || r.Method == http.MethodGet {
				want = v1alpha2.S3Encryption{}
			}
			switch {
			case got != want:
				refuse(w, http.StatusForbidden, "AccessDenied")
			case r.Method == http.MethodHead:
				w.WriteHeader(http.StatusNotFound)
			case r.Method == http.MethodGet:
				_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
			case r.Method != http.MethodPut:
				_, _ = io.WriteString(w, "<Result><Bucket>etcd</Bucket><UploadId>1</UploadId></Result>")
			}
		}))
		t.Cleanup(server.Close)
		at := v1alpha2.S3Location{Endpoint: server.URL, Bucket: "etcd", Key: "a.db", Region: "here", ServerSideEncryption: sse}
		access := store.Access{Secret: func(string) string { return "a" }}
		object, err := store.OpenObject(v1alpha2.SnapshotLocation{S3: &at}, access)
		g.Expect(err).To(Succeed())
		for _, size := range []int{1, 7 << 20} {
			g.Expect(object.Write(t.Context(), store.OwnerMetadata{UID: "1"}, nil, unsummed{bytes.NewReader(make([]byte, size))})).To(Succeed())
		}
		folder, err := store.OpenFolder(v1alpha2.SnapshotLocation{S3: &at}, access)
		g.Expect(err).To(Succeed())
		g.Expect(folder.Put(t.Context(), "segment", []byte("data"))).To(Succeed())
	}
}
