package store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
)

// lastFailure records why the latest HTTP request of a call failed. The SDKs retry until the caller's deadline, and then report only the
// timeout.
type lastFailure struct{ text atomic.Value }

type lastFailureKey struct{}

// recordFailures returns a context whose requests record their failures.
func recordFailures(ctx context.Context) (context.Context, *lastFailure) {
	last := &lastFailure{}
	return context.WithValue(ctx, lastFailureKey{}, last), last
}

// explain adds the last failure to a timeout error.
func (l *lastFailure) explain(err error) error {
	if text, _ := l.text.Load().(string); text != "" && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w; the last attempt: %s", err, text)
	}
	return err
}

// recordingTransport updates the lastFailure in each request's context.
type recordingTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t recordingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(r)
	if last, wanted := r.Context().Value(lastFailureKey{}).(*lastFailure); wanted && r.Context().Err() == nil {
		last.text.Store(transientFailure(response, err))
	}
	return response, err
}

// transientFailure describes a failure that a retry may fix: a connection error, 5xx or 429. Otherwise it returns "".
func transientFailure(response *http.Response, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case response.StatusCode >= http.StatusInternalServerError, response.StatusCode == http.StatusTooManyRequests:
		return fmt.Sprintf("the response was %d %s", response.StatusCode, http.StatusText(response.StatusCode))
	}
	return ""
}
