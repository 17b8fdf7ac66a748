package etcd

import (
	"context"
	"io"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// The metrics that only MVCC reads.
const (
	keysMetric             = "etcd_debugging_mvcc_keys_total"
	grantedMetric          = "etcd_debugging_lease_granted_total"
	revokedMetric          = "etcd_debugging_lease_revoked_total"
	putsMetric             = "etcd_mvcc_put_total"
	indexCompactionsMetric = "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds"
	dbCompactionsMetric    = "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds"
	fullHashesMetric       = "etcd_mvcc_hash_rev_duration_seconds"
	peerSnapshotsMetric    = "etcd_network_snapshot_send_inflights_total"
)

// MVCC is what a member reports about its key space and its compactions.
type MVCC struct {
	Revision, Keys  int64
	CompactRevision int64     // 0 before the first compaction
	CompactedAt     time.Time // long ago if this process has finished no compaction
	SendsSnapshot   bool      // to a client or a member
	Watchers        int64

	// Since the process has started:
	Leases                             int64 // granted, less those that were revoked or have expired
	Puts                               int64
	CompactionsBegun, CompactionsEnded int64
	FullHashes                         int64 // hashes for which it has read the whole database
	HashCallsBegun, HashCallsEnded     int64 // calls of HashKV by clients; the leader's check is not counted
}

// MVCC implements PeerReader.
func (m *Metrics) MVCC(ctx context.Context, port Target) (s MVCC, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		s, err = parseMVCC(response.Body)
		return err
	})
	return s, err
}

func parseMVCC(body io.Reader) (MVCC, error) {
	families, err := parseFamilies(body, revisionMetric, keysMetric, compactedMetric, compactedAtMetric, peerSnapshotsMetric, putsMetric,
		indexCompactionsMetric, dbCompactionsMetric, fullHashesMetric, startedRPCsMetric, requestsMetric,
		grantedMetric, revokedMetric, watchersMetric)
	if err != nil {
		return MVCC{}, err
	}
	total := func(name string) int64 { return int64(max(sum(families[name]), 0)) }
	begun, ended := families[startedRPCsMetric], families[requestsMetric]
	return MVCC{
		Revision: total(revisionMetric), Keys: total(keysMetric), Puts: total(putsMetric),
		Leases:           max(total(grantedMetric)-total(revokedMetric), 0),
		Watchers:         total(watchersMetric),
		CompactRevision:  total(compactedMetric),
		CompactedAt:      time.Unix(total(compactedAtMetric), 0),
		SendsSnapshot:    total(peerSnapshotsMetric) > 0 || callsOf(begun, "Snapshot") > callsOf(ended, "Snapshot"),
		CompactionsBegun: observationsOf(families[indexCompactionsMetric]),
		CompactionsEnded: observationsOf(families[dbCompactionsMetric]),
		FullHashes:       observationsOf(families[fullHashesMetric]),
		HashCallsBegun:   callsOf(begun, "HashKV"),
		HashCallsEnded:   callsOf(ended, "HashKV"),
	}, nil
}

func observationsOf(histograms *dto.MetricFamily) (n int64) {
	for _, metric := range histograms.GetMetric() {
		n += int64(metric.GetHistogram().GetSampleCount())
	}
	return n
}

func callsOf(requests *dto.MetricFamily, method string) (n int64) {
	for _, metric := range requests.GetMetric() {
		if labelOf(metric, "grpc_method") == method {
			n += int64(metric.GetCounter().GetValue())
		}
	}
	return n
}
