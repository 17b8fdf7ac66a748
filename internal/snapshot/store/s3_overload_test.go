package store

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// retryQuickly shortens the pauses of the S3 library.
func retryQuickly(t *testing.T) {
	t.Helper()
	unit := minio.DefaultRetryUnit
	minio.DefaultRetryUnit = time.Millisecond
	t.Cleanup(func() { minio.DefaultRetryUnit = unit })
}

// TestAnOverloadedStoreGetsTheWholeSnapshot has a store that rejects more requests in a row than the library repeats.
// The constant attempts is how often the S3 library tries each request.
func TestAnOverloadedStoreGetsTheWholeSnapshot(t *testing.T) {
	retryQuickly(t)
	var rejectedParts, rejectedLooks atomic.Int32
	store := &checksumStore{}
	b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("partNumber") == "2" && rejectedParts.Add(1) <= 2*attempts+1 ||
			r.URL.Query().Get("uploadId") == "" && r.Method != http.MethodPost && rejectedLooks.Add(1) <= 4*attempts+1 {
			respond(w, http.StatusServiceUnavailable, "<Error><Code>SlowDown</Code></Error>")
			return
		}
		store.ServeHTTP(w, r)
	})
	b.pauses.Duration = time.Millisecond
	data := string(randomData(3*partBytes + 7))
	if err := b.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData(data)); err != nil || string(store.object) != data {
		t.Errorf("%d of %d bytes are stored: %v", len(store.object), len(data), err)
	}
}

// TestAShortOutageDiscardsNoUpload has a store that fails at each step of an upload, more often in a row than the library repeats it. AWS
// reports errors of the last step with the status 200.
func TestAShortOutageDiscardsNoUpload(t *testing.T) {
	retryQuickly(t)
	for outage, fail := range map[string]func(w http.ResponseWriter, last bool){
		"broken connections": func(http.ResponseWriter, bool) { panic(http.ErrAbortHandler) },
		"internal errors": func(w http.ResponseWriter, last bool) {
			respond(w, map[bool]int{true: http.StatusOK, false: http.StatusInternalServerError}[last], "<Error><Code>InternalError</Code></Error>")
		},
	} {
		t.Run(outage, func(t *testing.T) {
			var parts, looks, ends atomic.Int32 // requests that send a part, look for the object, and complete the upload
			store := &checksumStore{}
			b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
				query, last := r.URL.Query(), r.Method == http.MethodPost
				failures := &looks
				switch {
				case last:
					failures = &ends
				case query.Has("partNumber"):
					failures = &parts
				}
				if !query.Has("uploads") && failures.Add(1) <= 2*attempts+1 {
					fail(w, last)
					return
				}
				store.ServeHTTP(w, r)
			})
			b.pauses.Duration = time.Millisecond
			data := string(randomData(2*partBytes + 7))
			if err := b.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData(data)); err != nil || string(store.object) != data {
				t.Errorf("%d of %d bytes are stored: %v", len(store.object), len(data), err)
			}
		})
	}
}

func TestAnUploadThatIsStoppedDoesNotWaitForTheStore(t *testing.T) {
	retryQuickly(t)
	ctx, stop := context.WithCancel(t.Context())
	store := &checksumStore{}
	b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("partNumber") {
			stop()
			panic(http.ErrAbortHandler)
		}
		store.ServeHTTP(w, r)
	})
	b.pauses.Duration = time.Hour
	if err := b.Write(ctx, OwnerMetadata{UID: ownUID}, nil, newData(string(randomData(partBytes+7)))); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestRequestsToAnOverloadedStoreAreRepeatedForOverAMinute(t *testing.T) {
	var total time.Duration
	pauses := overloadPauses
	for pauses.Jitter = 0; pauses.Steps > 1; {
		total += pauses.Step()
	}
	if total < time.Minute || total > 2*time.Minute {
		t.Errorf("requests are repeated for %s", total)
	}
}

// TestTheReasonOfARejectedHeadRequestIsReported: answers to HEAD requests have no body, so the first request alone cannot tell
// wrong credentials from a wrong clock. The error must contain the message of a second request, also for a code without its own error.
func TestTheReasonOfARejectedHeadRequestIsReported(t *testing.T) {
	for code, want := range map[string]error{
		"SignatureDoesNotMatch": ErrDenied, "RequestTimeTooSkewed": errClock, "AuthorizationHeaderMalformed": nil,
	} {
		b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodHead {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			respond(w, 0, "<Error><Code>%s</Code><Message>because of %[1]s</Message></Error>", code)
		})
		_, err := b.Stat(t.Context())
		if want != nil && !errors.Is(err, want) || err == nil || !strings.Contains(err.Error(), "because of "+code) {
			t.Errorf("%s: got %v", code, err)
		}
	}
}

func TestWhiteSpaceAroundCredentialsIsIgnored(t *testing.T) {
	serve := func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential=somebody/") || r.Header.Get("X-Amz-Security-Token") != "session" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		answerEmpty(w, r)
	}
	endpoint := newTestStore(t, serve).core.EndpointURL().String()
	connect := func(id, secret string) error {
		t.Setenv("AWS_ACCESS_KEY_ID", id)
		t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
		t.Setenv("AWS_SESSION_TOKEN", " session\r\n")
		b, err := connect(v1alpha2.S3Location{Endpoint: endpoint, Bucket: "bucket", Key: "key", Region: "here"}, Access{InPod: true})
		if err == nil {
			_, err = b.Stat(t.Context())
		}
		return err
	}
	if err := connect("somebody\n", " something\r\n"); err != nil {
		t.Errorf("with white space at the ends: %v", err)
	}
	err := connect("some\nbody", "something")
	if !errors.Is(err, ErrDenied) || !strings.Contains(err.Error(), "AWS_ACCESS_KEY_ID has a line break") {
		t.Errorf("with a line break in the middle: %v", err)
	}
}

// A wildcard certificate for *.s3.example.org does not match my.backups.s3.example.org.
func TestABucketWithADotIsNamedInThePathOverTLS(t *testing.T) {
	for endpoint, want := range map[string]string{
		"https://s3.example.org": "https://s3.example.org/my.backups/", "http://s3.example.org": "http://my.backups.s3.example.org/",
	} {
		t.Setenv("AWS_ACCESS_KEY_ID", "somebody")
		t.Setenv("AWS_SECRET_ACCESS_KEY", "something")
		b, err := connect(v1alpha2.S3Location{Endpoint: endpoint, Bucket: "my.backups", Key: "key", Region: "here"}, Access{InPod: true})
		if err != nil {
			t.Fatal(err)
		}
		signed, err := b.core.PresignedGetObject(t.Context(), "my.backups", "key", time.Minute, nil)
		if err != nil || !strings.HasPrefix(signed.String(), want) {
			t.Errorf("the URL is %s: %v", signed, err)
		}
	}
}
