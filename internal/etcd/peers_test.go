package etcd_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// exampleMetrics are the metrics of a member that has received data from its peers b2 and c3. The sender 0 is not a member.
const exampleMetrics = `# TYPE etcd_network_peer_received_bytes_total counter
etcd_network_peer_received_bytes_total{From="c3"} 12
etcd_network_peer_received_bytes_total{From="b2"} 34
etcd_network_peer_received_bytes_total{From="0"} 56
# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
`

func TestConnectedPeersAreReadFromTheMetricsOfAMember(t *testing.T) {
	others, tooMany := strings.Repeat("up 1\n", 1<<20), strings.Repeat("etcd_server_has_leader 1\n", 20_000)
	for _, tc := range []struct {
		name     string
		response http.HandlerFunc
		want     []uint64
		err      error
	}{
		{name: "the first reading returns all senders, sorted", response: respondWith(exampleMetrics), want: []uint64{0xb2, 0xc3}},
		{name: "a single member has no peers", response: respondWith("# TYPE etcd_server_has_leader gauge\netcd_server_has_leader 0\n")},
		{name: "metrics of another program are an error", response: respondWith("# TYPE up gauge\nup 1\n"), err: etcd.ErrNoMetrics},
		{name: "an empty answer is an error", response: respondWith(""), err: etcd.ErrNoMetrics},
		{name: "a web page is an error", response: respondWith("<html>"), err: etcd.ErrNoMetrics},
		{name: "an invalid ID is an error", response: respondWith(strings.Replace(exampleMetrics, "b2", "zz", 1)), err: etcd.ErrNoMetrics},
		{name: "an endless answer is cut off, and is an error", response: endless, err: etcd.ErrNoMetrics},
		{name: "other metrics are skipped", response: respondWith(others + exampleMetrics), want: []uint64{0xb2, 0xc3}},
		{name: "too many lines of the wanted metrics are an error", response: respondWith(exampleMetrics + tooMany), err: etcd.ErrNoMetrics},
		{name: "status 404 is an error", response: http.NotFound, err: etcd.ErrNoMetrics},
		{name: "redirects are not followed", response: http.RedirectHandler("/elsewhere", http.StatusFound).ServeHTTP, err: etcd.ErrNoMetrics},
	} {
		t.Run(tc.name, func(t *testing.T) {
			server := httptest.NewServer(tc.response)
			defer server.Close()
			got, err := etcd.NewMetrics(etcd.Adapter{}).ConnectedPeers(t.Context(), etcd.Target{Endpoint: server.URL})
			if !errors.Is(err, tc.err) || !slices.Equal(got, tc.want) {
				t.Errorf("got %x and %v, want %x and %v", got, err, tc.want, tc.err)
			}
		})
	}
}

// respondWith returns a handler that serves text at /metrics.
func respondWith(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/metrics" {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, text)
	}
}

// endless sends a comment that never ends.
func endless(w http.ResponseWriter, _ *http.Request) {
	filler := []byte("# " + strings.Repeat("x", 1<<16))
	for {
		if _, err := w.Write(filler); err != nil {
			return
		}
	}
}
