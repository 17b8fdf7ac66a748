package etcd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"k8s.io/utils/clock"
)

const (
	// leaderMetric is a metric that every member reports.
	leaderMetric = "etcd_server_has_leader"
	// receivedMetric counts the bytes of Raft messages that the member received. The label From is the ID of the sender.
	receivedMetric = "etcd_network_peer_received_bytes_total"
	// SilenceLimit is how long a connected member may send nothing. By default a leader sends ten heartbeats a second and gets a response to
	// each.
	SilenceLimit = 10 * time.Second
	// sampleLifetime is how long a member's samples are remembered.
	sampleLifetime = time.Hour
	// maxMetricsBytes limits a scrape. etcd's metrics are well below 1 MiB.
	maxMetricsBytes = 8 << 20
	// maxParsedBytes limits the size of the metrics that are parsed. It allows a line for each member that the cluster ever had.
	maxParsedBytes = 256 << 10
)

// ErrNoMetrics: the response does not contain the metrics of an etcd member.
var ErrNoMetrics = errors.New("the response contains no metrics of an etcd member")

// Metrics reads the metrics ports of members. It remembers earlier scrapes to see which counters still grow.
type Metrics struct {
	adapter Adapter
	now     func() time.Time

	mu      sync.Mutex
	scrapes map[string]scrape // by endpoint
}

// scrape is the latest scrape of a member.
type scrape struct {
	seen    time.Time
	senders map[uint64]counterValue
}

// counterValue is the last value of a counter.
type counterValue struct {
	bytes float64
	since time.Time // when the counter reached this value
}

var _ PeerReader = (*Metrics)(nil)

// NewMetrics returns a Metrics that connects as the adapter does.
func NewMetrics(adapter Adapter) *Metrics {
	return &Metrics{adapter: adapter, now: clock.RealClock{}.Now, scrapes: map[string]scrape{}}
}

// ConnectedPeers implements PeerReader.
func (m *Metrics) ConnectedPeers(ctx context.Context, port Target) (peers []uint64, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		received, err := parseReceived(response.Body)
		if err == nil {
			peers = m.recentSenders(port.Endpoint, received)
		}
		return err
	})
	return peers, err
}

// recentSenders returns the members whose counters have grown recently. A counter that is seen for the first time counts as grown.
func (m *Metrics) recentSenders(endpoint string, received map[uint64]float64) []uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	last := m.scrapes[endpoint]
	next := scrape{seen: now, senders: map[uint64]counterValue{}}
	var peers []uint64
	for from, size := range received {
		s, known := last.senders[from]
		if !known || s.bytes != size {
			s = counterValue{bytes: size, since: now}
		}
		next.senders[from] = s
		if now.Sub(s.since) < SilenceLimit {
			peers = append(peers, from)
		}
	}
	m.scrapes[endpoint] = next
	maps.DeleteFunc(m.scrapes, func(_ string, p scrape) bool { return now.Sub(p.seen) > sampleLifetime })
	slices.Sort(peers)
	return peers
}

// filterMetrics keeps only the lines about the given metrics. Parsing the others would take many times the memory of their text.
// The buckets of a histogram count as a metric of their own.
func filterMetrics(body io.Reader, metrics ...string) (io.Reader, error) {
	var kept bytes.Buffer
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		line := lines.Bytes()
		isUnusedCall := bytes.HasPrefix(line, []byte("grpc_server_")) && bytes.HasSuffix(line, []byte("} 0")) // half of all lines
		if !isUnusedCall && isAbout(line, metrics) {
			kept.Write(line)
			kept.WriteByte('\n')
		}
		if kept.Len() > maxParsedBytes {
			return nil, errors.New("the requested metrics are too large to parse")
		}
	}
	return &kept, lines.Err()
}

// isAbout reports whether a line has the type or a value of one of the metrics.
func isAbout(line []byte, metrics []string) bool {
	name := bytes.TrimPrefix(line, []byte("# TYPE "))
	name, _, _ = bytes.Cut(name, []byte(" "))
	name, _, _ = bytes.Cut(name, []byte("{"))
	name = bytes.TrimSuffix(name, []byte("_sum"))
	name = bytes.TrimSuffix(name, []byte("_count"))
	return slices.ContainsFunc(metrics, func(m string) bool { return m == string(name) })
}

// parseReceived returns the number of bytes that were received from each sender; the map is empty for a member without peers. Sender 0 is
// left out, because its messages only keep connections alive.
func parseReceived(body io.Reader) (map[uint64]float64, error) {
	families, err := parseFamilies(body, receivedMetric)
	if err != nil {
		return nil, err
	}
	received := map[uint64]float64{}
	for _, metric := range families[receivedMetric].GetMetric() {
		id, err := strconv.ParseUint(labelOf(metric, "From"), 16, 64)
		if err != nil {
			return nil, fmt.Errorf("parse the sender in %s: %w: %w", receivedMetric, ErrNoMetrics, err)
		}
		if id != 0 {
			received[id] = metric.GetCounter().GetValue()
		}
	}
	return received, nil
}
