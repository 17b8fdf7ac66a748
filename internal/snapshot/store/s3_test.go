package store

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

// TestAnswersOfOtherServersStayOutOfErrors: if the endpoint is not an S3 store, its answer may be confidential. So the text must
// stay out of the error, which others can read in the status of the EtcdSnapshot.
func TestAnswersOfOtherServersStayOutOfErrors(t *testing.T) {
	for _, status := range []int{http.StatusBadRequest, http.StatusNotImplemented} { // other codes are retried for a long time
		page := func(w http.ResponseWriter, _ *http.Request) { respond(w, status, "<html>balance: 7 million</html>") }
		err := newTestStore(t, page).Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData("data"))
		if err == nil || strings.Contains(err.Error(), "million") || !strings.Contains(err.Error(), http.StatusText(status)) {
			t.Errorf("%d: %v", status, err)
		}
	}
}

// Some stores compare If-Match together with its quotes, so that it never matches.
func TestAFailedConditionStopsAWriteOnlyIfTheObjectHasChanged(t *testing.T) {
	for later, want := range map[string]string{"first": "data", "second": ""} {
		store := &checksumStore{}
		var version atomic.Value
		version.Store("first")
		b := newTestStore(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodHead:
				w.Header().Set("ETag", version.Load().(string))
				w.Header().Set("Last-Modified", "Tue, 01 Dec 2026 12:00:00 GMT")
				w.Header().Set("x-amz-meta-"+metaUID, ownUID)
			case r.Header.Get("If-Match") != "":
				version.Store(later)
				respond(w, http.StatusPreconditionFailed, "<Error><Code>PreconditionFailed</Code></Error>")
			default:
				store.ServeHTTP(w, r)
			}
		})
		owner := OwnerMetadata{UID: ownUID}
		err := b.Write(t.Context(), owner, &ObjectInfo{OwnerMetadata: owner, version: "first"}, newData("data"))
		if string(store.object) != want || (err == nil) != (want != "") {
			t.Errorf("over the %s version, %q was written: %v", later, store.object, err)
		}
	}
}
