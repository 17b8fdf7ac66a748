package observe

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

const (
	pageTimeout = 10 * time.Second
	// defaultRequestBytes is etcd's default for --max-request-bytes.
	defaultRequestBytes = 3 << 19
)

var errUnstable = errors.New("it has returned different data for the same revision")

// Scan is a data comparison that reads the keyspace page by page. It holds no connection, so a later reconcile can continue it.
type Scan struct {
	pages    *consistency.Scan
	failures int // of the current page
}

// BeginScan prepares a comparison in pages. etcd's member list must be known.
func (s *State) BeginScan(observed plan.Cluster) *Scan {
	voters := listVoters(s, observed)
	var ids []uint64
	for _, v := range voters {
		ids = append(ids, v.id)
	}
	largest := int64(defaultRequestBytes)
	if options := s.Cluster.Spec.Options; options != nil {
		largest = max(largest, ptr.Deref(options.MaxRequestBytes, 0))
	}
	pages := consistency.NewScan(ids, largest)
	for _, v := range voters {
		if v.client == nil {
			pages.Drop(v.id, v.problem)
		}
	}
	return &Scan{pages: pages}
}

// ContinueScan compares pages until one fails, or hasTime returns false. It reports whether the scan is complete.
func (s *State) ContinueScan(ctx context.Context, observed plan.Cluster, scan *Scan, hasTime func() bool) (consistency.Result, bool) {
	voters := listVoters(s, observed)
	for !scan.pages.Done {
		if !hasTime() || !scan.advance(ctx, voters) {
			return consistency.Result{}, false
		}
	}
	var hashes []consistency.Hash
	for _, v := range voters {
		hashes = append(hashes, scan.pages.HashOf(v.id))
	}
	outcome := consistency.Compare(hashes, s.origins())
	if !outcome.Differs() && plan.IsCorruptionUnexplained(observed) {
		return s.compareHashes(ctx, voters), true // older revisions may be corrupt, and the alarm blocks writes anyway
	}
	return outcome, true
}

// advance compares the next page, and reports whether that worked. After maxRounds failures, it drops the voter that has failed.
func (s *Scan) advance(ctx context.Context, all []voter) bool {
	voters := slices.DeleteFunc(slices.Clone(all), func(v voter) bool { return !s.pages.Reads(v.id) })
	page := &s.pages.Page
	if page.Revision == 0 {
		_, reached := commonRevision(ctx, voters)
		page.Revision = lowestRevision(reached)
	}
	answers, failed, err := readStablePage(ctx, voters, *page)
	if err == nil {
		s.failures = 0
		s.pages.Add(answers)
		return true
	}
	page.Revision = 0 // it may be compacted
	page.Limit = 1    // the response may have been too large
	s.failures++
	if s.failures == maxRounds {
		s.failures = 0
		s.pages.Drop(failed, err.Error())
	}
	return false
}

// readStablePage reads a page once more if the responses differ.
func readStablePage(ctx context.Context, voters []voter, page consistency.Page) (map[uint64]consistency.PageHash, uint64, error) {
	first, failed, err := readPage(ctx, voters, page)
	if err != nil || len(slices.Compact(slices.Collect(maps.Values(first)))) <= 1 {
		return first, failed, err
	}
	second, failed, err := readPage(ctx, voters, page)
	for id, answer := range second {
		if answer != first[id] {
			return nil, id, errUnstable
		}
	}
	return second, failed, err
}

// readPage queries the voters one at a time, so that a page of large values loads only one. On an error, it returns that voter's ID.
func readPage(ctx context.Context, voters []voter, page consistency.Page) (map[uint64]consistency.PageHash, uint64, error) {
	answers := map[uint64]consistency.PageHash{}
	for _, v := range voters {
		if v.client == nil || page.Revision == 0 {
			return nil, v.id, etcd.ErrUnreachable
		}
		ctx, cancel := context.WithTimeout(ctx, pageTimeout)
		answer, err := v.client.HashPage(ctx, etcd.Page(page))
		cancel()
		if err != nil {
			return nil, v.id, err
		}
		answers[v.id] = consistency.PageHash(answer)
	}
	return answers, 0, nil
}
