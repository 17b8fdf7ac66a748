//go:build bench

package fleet

import (
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// serveMetrics gives each member the page of a real etcd: that of the API server. Only the lines about peers are added, and change.
func (all *members) serveMetrics() {
	w := all.world
	answer, err := http.Get(w.storage.Endpoints()[0] + "/metrics")
	w.must(err)
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	w.must(err)
	lines := strings.Count(string(page), "\n")
	if lines < 1000 {
		w.Fatalf("the API server's etcd has only %d lines of metrics: %s", lines, answer.Status)
	}
	listener, err := net.Listen("tcp", fmt.Sprintf("%s:%d", w.ip, identity.MetricsPort))
	w.must(err)
	server := &http.Server{Handler: http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) { all.answerMetrics(out, r, page) })}
	go func() { _ = server.Serve(listener) }()
	w.Cleanup(func() { _ = server.Close() })
}

func (all *members) answerMetrics(out http.ResponseWriter, r *http.Request, page []byte) {
	m, hangs := all.find(r.Host)
	if hangs {
		<-r.Context().Done()
	}
	if m == nil || hangs {
		panic(http.ErrAbortHandler)
	}
	sample, err := m.cluster.Peers().Sample(r.Context(), etcd.Target{Endpoint: m.url})
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	all.pages.Add(1)
	var body io.Writer = out
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		out.Header().Set("Content-Encoding", "gzip")
		packed := gzip.NewWriter(out)
		defer packed.Close()
		body = packed
	}
	_, _ = body.Write(page) // the operator may have given up
	writePeerMetrics(body, sample)
}

func writePeerMetrics(to io.Writer, s etcd.Sample) {
	const received, trips = "etcd_network_peer_received_bytes_total", "etcd_network_peer_round_trip_time_seconds"
	fmt.Fprintf(to, "# TYPE %s counter\n", received)
	for id, bytes := range s.Received {
		fmt.Fprintf(to, "%s{From=\"%x\"} %d\n", received, id, bytes)
	}
	fmt.Fprintf(to, "# TYPE %s histogram\n", trips)
	for id, count := range s.Trips {
		for n := range 16 {
			fmt.Fprintf(to, "%s_bucket{To=\"%x\",le=\"%g\"} %d\n", trips, id, 0.001*float64(int(1)<<n), count)
		}
		fmt.Fprintf(to, "%s_bucket{To=\"%x\",le=\"+Inf\"} %d\n", trips, id, count)
		fmt.Fprintf(to, "%[1]s_sum{To=\"%[2]x\"} %[3]g\n%[1]s_count{To=\"%[2]x\"} %[4]d\n", trips, id, s.TripTime[id].Seconds(), count)
	}
}
