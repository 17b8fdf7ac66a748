package observe

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const (
	// maxRounds limits the attempts to get hashes that can all be compared.
	maxRounds = 4
	// statusTimeout and hashTimeout limit one request. For a hash, etcd reads the whole database, so each bytesPerTimeout adds another
	// hashTimeout.
	bytesPerTimeout = 1 << 30
	statusTimeout   = 2 * time.Second
	hashTimeout     = time.Minute
	// latestRevision requests the hash of the latest revision. etcd always computes that hash from the current data. For a revision
	// at which it has compacted, it would return a stored hash.
	latestRevision = 0
)

// voter is a voter in etcd's member list. If it cannot be queried, client is nil and problem contains the reason.
type voter struct {
	id      uint64
	client  etcd.Client
	problem string
	dbSize  int64
}

// listVoters returns the voters in etcd's member list, including those without an EtcdMember.
func listVoters(s *State, observed model.Cluster) []voter {
	var voters []voter
	for i := range s.MemberList.Members {
		entry := &s.MemberList.Members[i]
		if entry.Learner {
			continue
		}
		v := voter{id: entry.ID, problem: "it has no EtcdMember", dbSize: databaseSize(s.Cluster, s.Members)}
		if c := s.join.healthyProbeOf(entry.ID); c != nil && s.join.has(entry) {
			v.client = c.Client
		}
		for j, m := range s.Members {
			if m.Entry != entry {
				continue
			}
			switch {
			case observed.Members[j].Responded():
				v.client = m.Probe.Client
			case m.Probe.Err != nil:
				v.problem = m.Probe.Err.Error()
			default:
				v.problem = "the etcd at its address has another member ID, cluster ID or volume than the recorded one"
			}
		}
		voters = append(voters, v)
	}
	return voters
}

// CompareData compares the data of all voters in etcd's member list, which must be known. A long comparison calls progress.
func (s *State) CompareData(ctx context.Context, observed model.Cluster, progress func(keys, total int64)) consistency.Result {
	if !s.NeedsPages() {
		return s.compareHashes(ctx, listVoters(s, observed))
	}
	scan := s.BeginScan(observed)
	hasTime := func() bool {
		progress(scan.pages.Keys, scan.pages.Total)
		return ctx.Err() == nil
	}
	for ctx.Err() == nil {
		if outcome, done := s.ContinueScan(ctx, observed, scan, hasTime); done {
			return outcome
		}
	}
	return consistency.Result{Agreement: consistency.Unclear, Message: "the comparison did not finish: " + context.Cause(ctx).Error()}
}

// compareHashes compares by HashKV. A difference counts only if a second comparison confirms it.
func (s *State) compareHashes(ctx context.Context, voters []voter) consistency.Result {
	outcome := compareVoters(ctx, voters, s.origins())
	if outcome.Differs() {
		outcome = outcome.Repeated(compareVoters(ctx, voters, s.origins()))
	}
	return outcome
}

// compareVoters repeats the comparison until all hashes can be compared, at most maxRounds times.
func compareVoters(ctx context.Context, voters []voter, origins consistency.Origins) consistency.Result {
	var outcome consistency.Result
	for range maxRounds {
		outcome = consistency.Compare(readHashes(ctx, voters), origins)
		if !outcome.Incomparable || ctx.Err() != nil {
			break
		}
	}
	return outcome
}

// readHashes reads the hashes of all voters at a common revision. It queries one voter after the other, because a
// member delays writes while it computes a hash.
func readHashes(ctx context.Context, voters []voter) []consistency.Hash {
	at, all, _ := commonRevision(ctx, voters)
	for i := range all {
		if all[i].Missing == "" {
			all[i] = readHash(ctx, voters[i], at)
		}
	}
	// If a client wrote in between, the voters had different latest revisions. Those with a later one are read again, at the lowest.
	hasOtherRevision := func(h consistency.Hash) bool { return h.Missing == "" && h.Revision != all[0].Revision }
	if at == latestRevision && slices.ContainsFunc(all, hasOtherRevision) {
		at = lowestRevision(all)
		for i := range all {
			if all[i].Missing == "" && all[i].Revision != at {
				all[i] = readHash(ctx, voters[i], at)
			}
		}
	}
	return all
}

// commonRevision returns a revision that all responding voters have reached, and an entry for each voter, with Missing set
// if the voter does not respond. If all voters have the same revision, it returns latestRevision. inUse is the size of the largest
// database.
func commonRevision(ctx context.Context, voters []voter) (at int64, all []consistency.Hash, inUse int64) {
	all = make([]consistency.Hash, len(voters))
	for i, v := range voters {
		all[i] = consistency.Hash{ID: v.id, Missing: v.problem}
		if v.client == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		status, err := v.client.Status(ctx)
		cancel()
		if err != nil {
			all[i].Missing = err.Error()
			continue
		}
		all[i].Missing = ""
		all[i].Revision = status.Revision
		inUse = max(inUse, status.DBSizeInUse)
	}
	at = lowestRevision(all)
	if !slices.ContainsFunc(all, func(h consistency.Hash) bool { return h.Missing == "" && h.Revision != at }) {
		at = latestRevision
	}
	return at, all, inUse
}

func lowestRevision(all []consistency.Hash) int64 {
	var lowest int64
	for _, h := range all {
		if h.Missing == "" && (lowest == 0 || h.Revision < lowest) {
			lowest = h.Revision
		}
	}
	return lowest
}

// readHash reads the hash of one voter. If the revision was compacted meanwhile, the voter counts as responding, but
// its hash cannot be compared.
func readHash(ctx context.Context, v voter, at int64) consistency.Hash {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout*time.Duration(1+v.dbSize/bytesPerTimeout))
	defer cancel()
	answer, err := v.client.HashKV(ctx, at)
	switch {
	case errors.Is(err, etcd.ErrCompacted), errors.Is(err, etcd.ErrFutureRevision):
		return consistency.Hash{ID: v.id}
	case err != nil:
		return consistency.Hash{ID: v.id, Missing: err.Error()}
	}
	return consistency.Hash{ID: v.id, Hash: answer.Hash, Revision: answer.Revision, Compact: answer.CompactRevision}
}
