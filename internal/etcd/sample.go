package etcd

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// The metrics that Sample reads.
const (
	walFsyncMetric      = "etcd_disk_wal_fsync_duration_seconds"
	commitMetric        = "etcd_disk_backend_commit_duration_seconds"
	roundTripMetric     = "etcd_network_peer_round_trip_time_seconds"
	leaderChangesMetric = "etcd_server_leader_changes_seen_total"
	committedMetric     = "etcd_server_proposals_committed_total"
	lateReadsMetric     = "etcd_server_slow_read_indexes_total"
	defragMetric        = "etcd_disk_defrag_inflight"
	receivingMetric     = "etcd_network_snapshot_receive_inflights_total"
	snapshotsMetric     = "etcd_network_snapshot_receive_success"
	installingMetric    = "etcd_server_snapshot_apply_in_progress_total"
	sendingMetric       = "etcd_network_snapshot_send_inflights_total"
	cpuMetric           = "process_cpu_seconds_total"
	maxProcsMetric      = "go_sched_gomaxprocs_threads"
	startedRPCsMetric   = "grpc_server_started_total"
)

// FastSync is the longest WAL fsync that counts as fast. It is a bucket boundary of etcd's histogram.
const FastSync = 32 * time.Millisecond

// Sample holds a member's cumulative metrics. Only the difference between two samples shows its current performance.
type Sample struct {
	Started   time.Time // start time of the process
	HasLeader bool
	Occupied  bool // defragmenting, or receiving a snapshot from the leader
	Scanning  bool // reading its whole database, for a snapshot, a hash or another member

	Logged, Applied uint64 // commit index and applied index
	Elections       uint64 // leader changes seen
	LateReads       uint64 // reads that the leader has not confirmed in time

	Syncs, Commits       uint64 // WAL fsyncs and backend commits
	SyncTime, CommitTime time.Duration
	FastSyncs            uint64 // fsyncs that took at most FastSync

	CPUTime  time.Duration
	MaxProcs uint64 // how many cores it can use; 0 if it does not report that

	// By peer ID:
	Received  map[uint64]uint64 // bytes of Raft messages
	Trips     map[uint64]uint64 // round trips that were measured: etcd notes a moving average twice in 30 s
	TripTime  map[uint64]time.Duration
	Snapshots map[uint64]int64 // Raft snapshots that it has received
}

// Sample implements PeerReader.
func (m *Metrics) Sample(ctx context.Context, port Target) (s Sample, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		s, err = parseSample(response.Body)
		return err
	})
	return s, err
}

func parseSample(body io.Reader) (Sample, error) {
	families, err := parseFamilies(body, startTimeMetric, defragMetric, receivingMetric, installingMetric, startedRPCsMetric, requestsMetric,
		committedMetric, appliedMetric, leaderChangesMetric, lateReadsMetric, walFsyncMetric, commitMetric, receivedMetric, roundTripMetric,
		walFsyncMetric+"_bucket", sendingMetric, cpuMetric, maxProcsMetric, snapshotsMetric)
	if err != nil {
		return Sample{}, err
	}
	total := func(name string) uint64 { return uint64(max(sum(families[name]), 0)) }
	s := Sample{
		Started:   time.Unix(int64(total(startTimeMetric)), 0),
		HasLeader: total(leaderMetric) > 0,
		Occupied:  total(defragMetric)+total(receivingMetric)+total(installingMetric) > 0,
		Scanning:  countScans(families[startedRPCsMetric]) > countScans(families[requestsMetric]) || total(sendingMetric) > 0,
		FastSyncs: uint64(buckets(families[walFsyncMetric])[FastSync.Seconds()]),
		CPUTime:   time.Duration(sum(families[cpuMetric]) * float64(time.Second)), MaxProcs: total(maxProcsMetric),
		Logged: total(committedMetric), Applied: total(appliedMetric),
		Elections: total(leaderChangesMetric), LateReads: total(lateReadsMetric),
		Received: map[uint64]uint64{}, Trips: map[uint64]uint64{}, TripTime: map[uint64]time.Duration{}, Snapshots: map[uint64]int64{},
	}
	for _, metric := range families[walFsyncMetric].GetMetric() {
		s.Syncs, s.SyncTime = operationsOf(metric)
	}
	for _, metric := range families[commitMetric].GetMetric() {
		s.Commits, s.CommitTime = operationsOf(metric)
	}
	for _, metric := range families[receivedMetric].GetMetric() {
		s.Received[peerOf(metric, "From")] = uint64(metric.GetCounter().GetValue())
	}
	for _, metric := range families[snapshotsMetric].GetMetric() {
		s.Snapshots[peerOf(metric, "From")] = int64(metric.GetCounter().GetValue())
	}
	for _, metric := range families[roundTripMetric].GetMetric() {
		to := peerOf(metric, "To")
		s.Trips[to], s.TripTime[to] = operationsOf(metric)
	}
	return s, nil
}

// operationsOf returns how many operations a histogram has counted, and their total time.
func operationsOf(metric *dto.Metric) (uint64, time.Duration) {
	histogram := metric.GetHistogram()
	return histogram.GetSampleCount(), time.Duration(histogram.GetSampleSum() * float64(time.Second))
}

// countScans counts the requests that read the whole database.
func countScans(requests *dto.MetricFamily) (n float64) {
	for _, metric := range requests.GetMetric() {
		if slices.Contains([]string{"Snapshot", "Hash", "HashKV"}, labelOf(metric, "grpc_method")) {
			n += metric.GetCounter().GetValue()
		}
	}
	return n
}

// peerOf returns the member ID in a label, or 0.
func peerOf(metric *dto.Metric, label string) uint64 {
	id, err := strconv.ParseUint(labelOf(metric, label), 16, 64)
	if err != nil {
		return 0
	}
	return id
}

func labelOf(metric *dto.Metric, name string) string {
	for _, label := range metric.GetLabel() {
		if label.GetName() == name {
			return label.GetValue()
		}
	}
	return ""
}
