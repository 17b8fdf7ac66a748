package store

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/minio/minio-go/v7"
)

// checksumStore is a fake S3 bucket. Its fields choose how it treats checksums, because real stores differ in that.
type checksumStore struct {
	refuses string // error code for headers with checksums; empty if they are supported
	late    bool   // it ignores the announcement of checksums, and refuses only the parts
	locked  bool   // it requires a checksum, as AWS does for buckets with Object Lock

	mu     sync.Mutex
	parts  map[string][]byte
	object []byte
}

func (v *checksumStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	query, sum, sha := r.URL.Query(), r.Header.Get("x-amz-checksum-crc32c"), r.Header.Get("x-amz-content-sha256")
	begins, part := query.Has("uploads"), query.Get("partNumber")
	summed := sum != "" || r.Header.Get(headerAlgorithm) != "" && !v.late
	switch {
	case summed && v.refuses != "":
		respond(w, map[string]int{"NotImplemented": 501}[v.refuses], "<Error><Code>%s</Code></Error>", v.refuses)
	case r.Method == http.MethodPut && sum == "" && (v.locked || sha != digest(body)):
		respond(w, 0, "<Error><Code>InvalidRequest</Code><Message>Content-MD5 OR x-amz-checksum- HTTP header is required</Message></Error>")
	case sum != "" && sum != minio.ChecksumCRC32C.EncodeToString(body):
		respond(w, 0, "<Error><Code>BadDigest</Code></Error>")
	case r.Method == http.MethodHead, r.Method == http.MethodGet:
		answerEmpty(w, r)
	case begins:
		v.parts = map[string][]byte{}
		respond(w, 200, "<InitiateMultipartUploadResult><UploadId>one</UploadId></InitiateMultipartUploadResult>")
	case part != "":
		v.parts[part] = body
		w.Header().Set("ETag", part)
		w.Header().Set("x-amz-checksum-crc32c", sum)
	case r.Method == http.MethodPut:
		v.object = body
	// The completion must list a checksum for each part if the store supports checksums, and none otherwise.
	case r.Method == http.MethodPost && strings.Count(string(body), "<ChecksumCRC32C>") != map[bool]int{true: len(v.parts)}[v.refuses == ""]:
		respond(w, 0, "<Error><Code>InvalidPart</Code></Error>")
	case r.Method == http.MethodPost:
		for i := range len(v.parts) {
			v.object = append(v.object, v.parts[fmt.Sprint(i+1)]...)
		}
		respond(w, 200, "<CompleteMultipartUploadResult><Bucket>bucket</Bucket></CompleteMultipartUploadResult>")
	}
}

// respond writes a response. The code 0 stands for 400 Bad Request.
func respond(w http.ResponseWriter, code int, format string, args ...any) {
	w.WriteHeader(cmp.Or(code, http.StatusBadRequest))
	_, _ = fmt.Fprintf(w, format, args...)
}

// TestAStoreGetsAChecksumThatItSupports: AWS requires CRC32C for buckets with Object Lock, but other stores reject it.
func TestAStoreGetsAChecksumThatItSupports(t *testing.T) {
	for claim, v := range map[string]*checksumStore{
		"a bucket with Object Lock":              {locked: true},
		"a store that finds the header invalid":  {refuses: "InvalidArgument"},
		"a store without support for the header": {refuses: "NotImplemented"},
		"a store with a code of its own":         {refuses: "ExcessHeaderValues"},
		"a store that refuses only the parts":    {refuses: "InvalidRequest", late: true},
	} {
		for _, size := range []int{100, 2*partBytes + 7} {
			data := string(randomData(size))
			if err := newTestStore(t, v.ServeHTTP).Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData(data)); err != nil {
				t.Errorf("%s, %d bytes: %v", claim, size, err)
			}
			if !bytes.Equal(v.object, []byte(data)) {
				t.Errorf("%s has %d bytes of %d", claim, len(v.object), size)
			}
			v.object = nil
		}
	}
}

// sizedData is data whose size is known.
type sizedData struct {
	Data
	size int64
}

func (d sizedData) MaxSize() int64 { return d.size }

func TestLargeSnapshotsGetLargerPartsToStayWithinTheLimitOfS3(t *testing.T) {
	for size, want := range map[int64]int{
		0: partBytes, 2 << 30: partBytes, 5_340_000_000: 10 << 20, 50 << 30: largePartBytes, 200 << 30: 200<<30/maxParts + 1,
	} {
		part := partSize(sizedData{size: size})
		if part != want || int64(part)*maxParts < size {
			t.Errorf("%d bytes are sent in parts of %d", size, part)
		}
	}
}
