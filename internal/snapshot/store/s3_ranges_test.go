package store

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// newTestStore returns a store with a single object, which handle serves. Tests with a real store are in package snapshot.
func newTestStore(t *testing.T, handle http.HandlerFunc) *S3Object {
	t.Helper()
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	t.Setenv("AWS_ACCESS_KEY_ID", "somebody")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "something")
	b, err := connect(v1alpha2.S3Location{Endpoint: server.URL, Bucket: "bucket", Key: "key", Region: "here"}, Access{InPod: true})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func readAll(t *testing.T, b *S3Object) ([]byte, error) {
	t.Helper()
	from, err := b.Read(t.Context())
	if err != nil {
		return nil, err
	}
	got, err := io.ReadAll(from)
	return got, errors.Join(err, from.Close())
}

// randomData returns n bytes that look random, but are the same in every call.
func randomData(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

// An object is read in ranges of rangeBytes, with several requests at a time. The largest size has more ranges than parallel requests.
func TestAnObjectIsReadCompletelyAndInOrder(t *testing.T) {
	for _, size := range []int{0, 1, rangeBytes - 1, rangeBytes, rangeBytes + 1, (downloads+2)*rangeBytes + 7} {
		data := randomData(size)
		for claim, ranged := range map[string]bool{"in ranges": true, "without support for ranges": false} {
			b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("ETag", `"one"`)
				if !ranged {
					r.Header.Del("Range")
				}
				http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(data))
			})
			if got, err := readAll(t, b); err != nil || !bytes.Equal(got, data) {
				t.Errorf("%d bytes %s: got %d, equal %t: %v", size, claim, len(got), bytes.Equal(got, data), err)
			}
		}
	}
}

func TestAnObjectThatChangesWhileItIsReadIsRejected(t *testing.T) {
	data, asked := randomData(3*rangeBytes), atomic.Int32{}
	b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", map[bool]string{true: `"one"`, false: `"other"`}[asked.Add(1) == 1])
		http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(data))
	})
	if _, err := readAll(t, b); !errors.Is(err, errConcurrentWrite) {
		t.Errorf("got %v", err)
	}
}

func TestAnObjectOfUnknownLengthIsRejected(t *testing.T) {
	b := newTestStore(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("ETag", `"one"`)
		w.Header().Set("Last-Modified", time.Unix(1, 0).UTC().Format(http.TimeFormat))
		w.Header().Set("Transfer-Encoding", "chunked")
		_, _ = w.Write([]byte("data"))
	})
	if _, err := readAll(t, b); !errors.Is(err, errNoLength) {
		t.Errorf("got %v", err)
	}
}

func TestAStoreThatStopsSupportingRangesIsRejected(t *testing.T) {
	data, asked := randomData(3*rangeBytes), atomic.Int32{}
	b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"one"`)
		if asked.Add(1) > 1 {
			r.Header.Del("Range")
		}
		http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(data))
	})
	if _, err := readAll(t, b); !errors.Is(err, errNoRange) {
		t.Errorf("got %v", err)
	}
}

// The first answer ends after 10 of 100 bytes, so the download requests the rest. It must close the body of that second answer.
func TestTheAnswerAfterABrokenConnectionIsClosed(t *testing.T) {
	data := randomData(100)
	b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"one"`)
		http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(data))
	})
	d := &download{ctx: t.Context(), from: b, version: "one", end: 100, bytes: 100, body: io.NopCloser(bytes.NewReader(data[:10]))}
	if got := d.readAll(make([]byte, 100)); got.err != nil || !bytes.Equal(got.data, data) {
		t.Fatalf("got %d bytes: %v", len(got.data), got.err)
	}
	if _, err := d.body.Read(make([]byte, 1)); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("the body can still be read: %v", err)
	}
}

func TestClosingEndsAllRequests(t *testing.T) {
	data, open := randomData((downloads+2)*rangeBytes), atomic.Int32{}
	b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
		open.Add(1)
		defer open.Add(-1)
		w.Header().Set("ETag", `"one"`)
		http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(data))
	})
	from, err := b.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if n, err := from.Read(make([]byte, 10)); n == 0 || err != nil {
		t.Fatal(n, err)
	}
	if err := from.Close(); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		if open.Load() == 0 {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Errorf("%d requests are still active", open.Load())
}
