package observe

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sourcegraph/conc"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/paging"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const pageTimeout = 10 * time.Second

var errUnstable = errors.New("it has returned different data for the same revision")

// Scan is a data comparison that reads the keyspace page by page. It holds no connection, so a later reconcile can continue it.
type Scan struct {
	pages    *consistency.Scan
	failures int // of the current page
}

// BeginScan prepares a comparison in pages. etcd's member list must be known.
func (s *State) BeginScan(observed model.Cluster) *Scan {
	voters := listVoters(s, observed)
	var ids []uint64
	for _, v := range voters {
		ids = append(ids, v.id)
	}
	pages := consistency.NewScan(ids, s.scanLimits())
	for _, v := range voters {
		if v.client == nil {
			pages.Drop(v.id, v.problem)
		}
	}
	return &Scan{pages: pages}
}

// ContinueScan compares pages until one fails, or hasTime returns false. It reports whether the scan is complete.
func (s *State) ContinueScan(ctx context.Context, observed model.Cluster, scan *Scan, hasTime func() bool) (consistency.Result, bool) {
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
	if !outcome.Differs() && lifecycle.IsCorruptionUnexplained(observed) {
		return s.compareHashes(ctx, voters), true // older revisions may be corrupt, and the alarm blocks writes anyway
	}
	return outcome, true
}

// advance compares the next page, and reports whether that worked. After maxRounds failures, it drops the voter that has failed.
func (s *Scan) advance(ctx context.Context, all []voter) bool {
	voters := slices.DeleteFunc(slices.Clone(all), func(v voter) bool { return !s.pages.Reads(v.id) })
	if s.pages.Page.Revision == 0 {
		_, reached, inUse := commonRevision(ctx, voters)
		s.pages.Pin(lowestRevision(reached), inUse)
	}
	answers, failed, err := readStablePage(ctx, voters, s.pages.Page)
	if err == nil {
		s.failures = 0
		s.pages.Add(answers)
		return true
	}
	s.pages.Page.Revision = 0 // it may be compacted
	if errors.Is(err, etcd.ErrBadResponse) || errors.Is(err, context.DeadlineExceeded) {
		s.pages.Shrink()
		if s.failures >= maxRounds-2 { // values may be larger than the cluster accepts now
			s.pages.Page.Limit = 1
		}
	}
	s.failures++
	if s.failures == maxRounds {
		s.failures = 0
		s.pages.Drop(failed, err.Error())
	}
	return false
}

// readStablePage reads a page once more if the responses differ.
func readStablePage(ctx context.Context, voters []voter, page paging.Page) (map[uint64]consistency.PageHash, uint64, error) {
	first, failed, err := readPage(ctx, voters, page)
	sameData := func(a, b consistency.PageHash) bool { return a.Hash == b.Hash && a.Left == b.Left }
	if err != nil || len(slices.CompactFunc(slices.Collect(maps.Values(first)), sameData)) <= 1 {
		return first, failed, err
	}
	second, failed, err := readPage(ctx, voters, page)
	for id, answer := range second {
		if !sameData(answer, first[id]) {
			return nil, id, errUnstable
		}
	}
	return second, failed, err
}

// readPage queries one voter first, so that a page of large values loads only that one. Then it queries the others at once.
// On an error, it returns the ID of the voter.
func readPage(ctx context.Context, voters []voter, page paging.Page) (map[uint64]consistency.PageHash, uint64, error) {
	hashes := make([]etcd.PageHash, len(voters))
	errs := make([]error, len(voters))
	var others conc.WaitGroup
	for i, v := range voters {
		others.Go(func() { hashes[i], errs[i] = v.hashPage(ctx, page) })
		if i > 0 && hashes[0].Bytes <= paging.ResponseBytes {
			continue
		}
		others.Wait()
		if errs[i] != nil {
			break
		}
	}
	others.Wait()
	answers := map[uint64]consistency.PageHash{}
	for i, v := range voters {
		if errs[i] != nil {
			return nil, v.id, errs[i]
		}
		answers[v.id] = consistency.PageHash(hashes[i])
	}
	return answers, 0, nil
}

func (v voter) hashPage(ctx context.Context, page paging.Page) (etcd.PageHash, error) {
	if v.client == nil || page.Revision == 0 {
		return etcd.PageHash{}, etcd.ErrUnreachable
	}
	ctx, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	return v.client.HashPage(ctx, page)
}

// scanLimits also covers the external members of a join, whose memory limits are unknown.
func (s *State) scanLimits() paging.Limits {
	limits := limitsOf(s.Cluster.Spec.Options, s.Members...)
	if len(s.join.external) > 0 {
		limits.Memory = min(limits.Memory, paging.AssumedMemory)
	}
	return limits
}

// limitsOf returns limits for a page of keys that suit all these members.
func limitsOf(options *v1alpha2.EtcdOptions, members ...*Member) paging.Limits {
	limits := paging.Limits{LargestValue: ptr.Deref(ptr.Deref(options, v1alpha2.EtcdOptions{}).MaxRequestBytes, 0), Memory: math.MaxInt64}
	for _, m := range members {
		if m.Pod != nil {
			limits.Memory = min(limits.Memory, memberpod.MemoryLimit(m.Pod))
		}
	}
	return limits
}
