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

// noteFailures returns a context whose requests record their failures.
func noteFailures(ctx context.Context) (context.Context, *lastFailure) {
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

// notingTransport updates the lastFailure in each request's context.
type notingTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t notingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.RoundTripper.RoundTrip(r)
	if last, wanted := r.Context().Value(lastFailureKey{}).(*lastFailure); wanted && r.Context().Err() == nil {
		last.text.Store(passingFailure(answer, err))
	}
	return answer, err
}

// passingFailure describes a failure that a retry may fix: a connection error, 5xx or 429. Otherwise it returns "".
func passingFailure(answer *http.Response, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case answer.StatusCode >= http.StatusInternalServerError, answer.StatusCode == http.StatusTooManyRequests:
		return fmt.Sprintf("the response was %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	}
	return ""
}
