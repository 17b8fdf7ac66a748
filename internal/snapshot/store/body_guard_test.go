package store

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// hastyTransport ends a request before it has read the body, and keeps the body.
type hastyTransport struct {
	body io.Reader
	err  error
}

func (h *hastyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	h.body = r.Body
	return &http.Response{Body: http.NoBody}, h.err
}

func TestAnEndedRequestReadsNoMoreOfItsBody(t *testing.T) {
	for _, failure := range []error{nil, io.ErrUnexpectedEOF} {
		next := &hastyTransport{err: failure}
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/part", strings.NewReader("data"))
		response, err := bodyGuard{next}.RoundTrip(request)
		if !errors.Is(err, failure) {
			t.Fatalf("got %v, want %v", err, failure)
		}
		if err == nil {
			_, err = next.body.Read(make([]byte, 1))
			if err = errors.Join(err, response.Body.Close()); err != nil {
				t.Errorf("while the answer is open: %v", err)
			}
		}
		if rest, err := io.ReadAll(next.body); err == nil || len(rest) > 0 {
			t.Errorf("after the end with %v: read %q, %v", failure, rest, err)
		}
	}
}
