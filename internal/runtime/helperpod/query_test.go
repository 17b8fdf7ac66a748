package helperpod

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

func serve(t *testing.T, handler http.HandlerFunc) (address string) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

var patientEndpoint = endpoint{path: "/state", timeout: 10 * time.Minute}

func TestOnlyASmallValidResponseCounts(t *testing.T) {
	const valid = `{"size":"7"}`
	for name, tc := range map[string]struct {
		code         int
		header, body string
	}{
		"valid":         {http.StatusOK, "", valid},
		"error status":  {http.StatusServiceUnavailable, "", valid},
		"redirect":      {http.StatusFound, "", valid},
		"large header":  {http.StatusOK, strings.Repeat("x", 2*maxResponseBytes), valid},
		"large body":    {http.StatusOK, "", valid + strings.Repeat(" ", maxResponseBytes)},
		"trailing data": {http.StatusOK, "", valid + valid},
		"slow quantity": {http.StatusOK, "", `{"size":"1e1000"}`},
	} {
		address := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == patientEndpoint.path {
				w.Header().Set("Location", "/elsewhere"+tc.header)
				w.WriteHeader(tc.code)
			}
			_, _ = io.WriteString(w, tc.body)
		})
		state, err := query[map[string]*resource.Quantity](t.Context(), address, patientEndpoint)
		if (err == nil) != (name == "valid") || (err == nil && state["size"].Value() != 7) {
			t.Errorf("%s: got %v, %v", name, state, err)
		}
	}
}

func TestAQueryTimesOut(t *testing.T) {
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	if _, err := QueryArchiver(t.Context(), address); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func TestAHangingQueryIsReported(t *testing.T) {
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := patientEndpoint.get(hang.Notify(ctx, time.Millisecond, cancel), address); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
