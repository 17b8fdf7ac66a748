package store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
)

// lastFailure is why the last request of a call has failed. The libraries repeat requests for longer than a caller may wait, and then
// report only that the time has run out.
type lastFailure struct{ text atomic.Value }

type lastFailureKey struct{}

// noteFailures returns a context whose requests note their failures.
func noteFailures(ctx context.Context) (context.Context, *lastFailure) {
	last := &lastFailure{}
	return context.WithValue(ctx, lastFailureKey{}, last), last
}

// explain adds the last failure to the error of a call that has run out of time.
func (l *lastFailure) explain(err error) error {
	if text, _ := l.text.Load().(string); text != "" && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w; the last attempt: %s", err, text)
	}
	return err
}

// notingTransport feeds the lastFailure of each request.
type notingTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t notingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.RoundTripper.RoundTrip(r)
	if last, wanted := r.Context().Value(lastFailureKey{}).(*lastFailure); wanted && r.Context().Err() == nil {
		last.text.Store(passingFailure(answer, err))
	}
	return answer, err
}

// passingFailure describes a failure that says nothing about the request, so that another attempt may succeed. It returns "" for all else.
func passingFailure(answer *http.Response, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case answer.StatusCode >= http.StatusInternalServerError, answer.StatusCode == http.StatusTooManyRequests:
		return fmt.Sprintf("the answer is %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	}
	return ""
}
