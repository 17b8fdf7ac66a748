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
	logSyncMetric       = "etcd_disk_wal_fsync_duration_seconds"
	commitMetric        = "etcd_disk_backend_commit_duration_seconds"
	roundTripMetric     = "etcd_network_peer_round_trip_time_seconds"
	leaderChangesMetric = "etcd_server_leader_changes_seen_total"
	loggedMetric        = "etcd_server_proposals_committed_total"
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

// FastSync is the bucket of etcd's histogram up to which a sync of the WAL counts as fast.
const FastSync = 32 * time.Millisecond

// Sample is what a member has counted since it started. Only the difference between two samples says how it does now.
type Sample struct {
	Started   time.Time // of its process
	HasLeader bool
	Occupied  bool // it is defragmented, or gets a snapshot from the leader
	Scanning  bool // it reads its whole database, for a snapshot, a hash or another member

	Logged, Applied uint64 // the last committed entry in its log, and in its database
	Elections       uint64 // changes of the leader that it has seen
	LateReads       uint64 // reads that the leader has not confirmed in time

	Syncs, Commits       uint64 // writes to its log, and to its database
	SyncTime, CommitTime time.Duration
	FastSyncs            uint64 // those that took at most FastSync

	CPUTime  time.Duration
	MaxProcs uint64 // how many cores it can use; 0 if it does not report that

	// By the ID of the other member:
	Received  map[uint64]uint64 // bytes of raft messages
	Trips     map[uint64]uint64 // round trips that were measured: etcd notes a moving average twice in 30 s
	TripTime  map[uint64]time.Duration
	Snapshots map[uint64]int64 // raft snapshots that it has received
}

// Sample implements PeerReader.
func (m *Metrics) Sample(ctx context.Context, port Target) (s Sample, err error) {
	err = m.read(ctx, port, func(answer *http.Response) error {
		s, err = parseSample(answer.Body)
		return err
	})
	return s, err
}

func parseSample(body io.Reader) (Sample, error) {
	families, err := parseFamilies(body, startTimeMetric, defragMetric, receivingMetric, installingMetric, startedRPCsMetric, requestsMetric,
		loggedMetric, appliedMetric, leaderChangesMetric, lateReadsMetric, logSyncMetric, commitMetric, receivedMetric, roundTripMetric,
		logSyncMetric+"_bucket", sendingMetric, cpuMetric, maxProcsMetric, snapshotsMetric)
	if err != nil {
		return Sample{}, err
	}
	total := func(name string) uint64 { return uint64(max(sum(families[name]), 0)) }
	s := Sample{
		Started:   time.Unix(int64(total(startTimeMetric)), 0),
		HasLeader: total(leaderMetric) > 0,
		Occupied:  total(defragMetric)+total(receivingMetric)+total(installingMetric) > 0,
		Scanning:  countScans(families[startedRPCsMetric]) > countScans(families[requestsMetric]) || total(sendingMetric) > 0,
		FastSyncs: uint64(buckets(families[logSyncMetric])[FastSync.Seconds()]),
		CPUTime:   time.Duration(sum(families[cpuMetric]) * float64(time.Second)), MaxProcs: total(maxProcsMetric),
		Logged: total(loggedMetric), Applied: total(appliedMetric),
		Elections: total(leaderChangesMetric), LateReads: total(lateReadsMetric),
		Received: map[uint64]uint64{}, Trips: map[uint64]uint64{}, TripTime: map[uint64]time.Duration{}, Snapshots: map[uint64]int64{},
	}
	for _, metric := range families[logSyncMetric].GetMetric() {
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
