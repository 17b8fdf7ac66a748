package etcd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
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
	// receivedMetric counts the bytes of raft messages that the member received. The label From is the ID of the sender.
	receivedMetric = "etcd_network_peer_received_bytes_total"
	// SilenceLimit is how long a connected member may send nothing. By default a leader sends ten heartbeats a second and gets an answer to
	// each.
	SilenceLimit = 10 * time.Second
	// sampleLifetime is how long a member's samples are remembered.
	sampleLifetime = time.Hour
	// maxMetricsBytes limits how much of an answer is read. etcd's answers are well below 1 MiB.
	maxMetricsBytes = 8 << 20
	// maxParsedBytes limits the size of the metrics that are parsed. It has room for a line for each member that the cluster ever had.
	maxParsedBytes = 256 << 10
)

// ErrNoMetrics: the answer does not contain the metrics of an etcd member.
var ErrNoMetrics = errors.New("the answer contains no metrics of an etcd member")

// Metrics reads the metrics ports of members. It remembers earlier answers to see which counters still grow.
type Metrics struct {
	http http.Client
	now  func() time.Time

	mu      sync.Mutex
	samples map[counterKey]sample
}

// counterKey identifies a counter: the member that receives messages, and the ID of the member that sends them.
type counterKey struct {
	metricsURL string
	from       uint64
}

// sample is the last value of a counter.
type sample struct {
	bytes float64
	since time.Time // when the counter reached this value
	seen  time.Time // when it was read last
}

var _ PeerReader = (*Metrics)(nil)

// NewMetrics returns a Metrics that opens connections with connect, which gets host and port; nil means TCP. It uses no proxy, follows no
// redirects and keeps no connections open.
func NewMetrics(connect func(ctx context.Context, address string) (net.Conn, error)) *Metrics {
	if connect == nil {
		dialer := &net.Dialer{Timeout: connectTimeout}
		connect = func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		}
	}
	return &Metrics{now: clock.RealClock{}.Now, samples: map[counterKey]sample{}, http: http.Client{
		Timeout:       time.Minute, // only a safeguard: the caller's context should end earlier
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext:       func(ctx context.Context, _, address string) (net.Conn, error) { return connect(ctx, address) },
			DisableKeepAlives: true,
		},
	}}
}

// ConnectedPeers implements PeerReader.
func (m *Metrics) ConnectedPeers(ctx context.Context, metricsURL string) (peers []uint64, err error) {
	err = m.read(ctx, metricsURL, func(answer *http.Response) error {
		received, err := parseReceived(io.LimitReader(answer.Body, maxMetricsBytes))
		if err == nil {
			peers = m.recentSenders(metricsURL, received)
		}
		return err
	})
	return peers, err
}

// recentSenders returns the members whose counters have grown recently. A counter that is seen for the first time counts as grown.
func (m *Metrics) recentSenders(metricsURL string, received map[uint64]float64) []uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	var peers []uint64
	for from, bytes := range received {
		key := counterKey{metricsURL, from}
		s, known := m.samples[key]
		if !known || s.bytes != bytes {
			s = sample{bytes: bytes, since: now}
		}
		s.seen = now
		m.samples[key] = s
		if now.Sub(s.since) < SilenceLimit {
			peers = append(peers, from)
		}
	}
	maps.DeleteFunc(m.samples, func(_ counterKey, s sample) bool { return now.Sub(s.seen) > sampleLifetime })
	slices.Sort(peers)
	return peers
}

// filterMetrics keeps only the lines about the given metrics. Parsing the others would take many times the memory of their text.
func filterMetrics(body io.Reader, metrics ...string) (io.Reader, error) {
	var kept bytes.Buffer
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		about := bytes.TrimPrefix(bytes.TrimPrefix(lines.Bytes(), []byte("# TYPE ")), []byte("# HELP "))
		if slices.ContainsFunc(metrics, func(m string) bool { return bytes.HasPrefix(about, []byte(m)) }) {
			kept.Write(lines.Bytes())
			kept.WriteByte('\n')
		}
		if kept.Len() > maxParsedBytes {
			return nil, errors.New("the requested metrics are too large to parse")
		}
	}
	return &kept, lines.Err()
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
		for _, label := range metric.GetLabel() {
			if label.GetName() != "From" {
				continue
			}
			id, err := strconv.ParseUint(label.GetValue(), 16, 64)
			if err != nil {
				return nil, fmt.Errorf("parse the sender in %s: %w: %w", receivedMetric, ErrNoMetrics, err)
			}
			if id != 0 {
				received[id] = metric.GetCounter().GetValue()
			}
		}
	}
	return received, nil
}
