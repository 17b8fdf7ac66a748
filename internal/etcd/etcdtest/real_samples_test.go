package etcdtest_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// Maintenance ends too soon to be sampled. So the test takes the page of a member that has had it, and sets one metric as it was then.
func TestRealMetricsShowMaintenance(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		r := newProcesses(t, version)
		page := r.pageAfterSnapshot(t)
		if s := sampleOf(t, page); s.Occupied || s.Scanning || len(s.Snapshots) == 0 || s.Snapshots[0] > 0 {
			t.Fatalf("a member at rest has the sample %+v", s)
		}
		for metric, isScan := range map[string]bool{
			`etcd_disk_defrag_inflight`:                           false,
			`etcd_server_snapshot_apply_in_progress_total`:        false,
			`etcd_network_snapshot_receive_inflights_total\{.*\}`: false,
			`grpc_server_started_total\{.*"Snapshot".*\}`:         true,
			`grpc_server_started_total\{.*"HashKV".*\}`:           true,
		} {
			s := sampleOf(t, regexp.MustCompile("(?m)^("+metric+") 0$").ReplaceAllString(page, "$1 1"))
			if s.Occupied == isScan || s.Scanning != isScan {
				t.Errorf("with %s, got the sample %+v", metric, s)
			}
		}
	})
}

// pageAfterSnapshot returns the metrics of a member that has started so late that the leader had to send it a snapshot.
func (r *processes) pageAfterSnapshot(t *testing.T) (page string) {
	t.Helper()
	const keptEntries = 5000 // etcd's DefaultSnapshotCatchUpEntries
	a, _ := r.Address("a")
	b, _ := r.Address("b")
	c, _ := r.Address("c")
	start := func(name string) {
		peerURL, clientURL := r.Address(name)
		r.Start(t, etcdfake.Args{
			Name: name, PeerURL: peerURL, ClientURL: clientURL, Token: "samples", Volume: name, Version: r.version,
			InitialCluster: fmt.Sprintf("a=%s,b=%s,c=%s", a, b, c),
		})
	}
	r.flags = []string{"--snapshot-count=100"}
	start("a")
	start("b")
	r.waitUntil(t, "write", func() bool { return r.Put(t, "a", keptEntries+300) == nil })
	start("c")
	r.waitUntil(t, "receive and apply a snapshot", func() bool {
		s, err := r.metrics.Sample(t.Context(), etcd.Target{Endpoint: r.MetricsAddress("c")})
		return err == nil && s.Applied > keptEntries && !s.Occupied
	})
	// etcd has the metrics of its calls only once it serves them, which can be a moment later.
	r.waitUntil(t, "serve", func() bool { return r.Put(t, "c", 1) == nil })
	answer, err := http.Get(r.MetricsAddress("c") + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (r *processes) waitUntil(t *testing.T, what string, done func() bool) {
	t.Helper()
	for began := time.Now(); !done(); r.Pass(100 * time.Millisecond) {
		if time.Since(began) > 10*time.Minute {
			t.Fatalf("did not %s", what)
		}
	}
}

func sampleOf(t *testing.T, page string) etcd.Sample {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) }))
	defer server.Close()
	s, err := etcd.NewMetrics(etcd.Adapter{}).Sample(t.Context(), etcd.Target{Endpoint: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return s
}
