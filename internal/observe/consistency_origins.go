package observe

import (
	"context"
	"maps"
	"slices"

	"github.com/sourcegraph/conc"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

// maxSenders limits how many member IDs from the metrics of one member are copied into the status.
const maxSenders = 16

// raftSnapshots counts the Raft snapshots that a voter has received since its start. A Raft snapshot copies the sender's database with any
// corruption, so the two members do not count as independent when their hashes agree.
type raftSnapshots struct {
	voter   uint64 // 0 if its metrics were not read
	count   int64
	senders []uint64 // empty if none came since the last comparison
}

// ReadRaftSnapshots finds the voters that have received another member's database since the last comparison.
func (o *Observer) ReadRaftSnapshots(ctx context.Context, s *State) {
	ctx, cancel := context.WithTimeout(ctx, slowClusterTimeout)
	defer cancel()
	last := ptr.Deref(s.Cluster.Status.Consistency, v1alpha2.ConsistencyCheck{})
	all := make([]raftSnapshots, len(s.Members))
	var wg conc.WaitGroup
	for i, m := range s.Members {
		if o.Peers == nil || m.Entry == nil || m.Entry.Learner || m.Probe.Status == nil {
			continue
		}
		wg.Go(func() {
			if sample, err := o.Peers.Sample(ctx, MetricsPort(m.Object)); err == nil {
				all[i] = raftSnapshotsOf(m.Entry.ID, sample, last)
			}
		})
	}
	wg.Wait()
	s.raftSnapshots = slices.DeleteFunc(all, func(r raftSnapshots) bool { return r.voter == 0 })
}

func raftSnapshotsOf(voter uint64, sample etcd.Sample, last v1alpha2.ConsistencyCheck) raftSnapshots {
	r := raftSnapshots{voter: voter}
	for _, n := range sample.Snapshots {
		r.count += n
	}
	hasBaseline := len(last.SnapshotsReceived) > 0
	hasRestarted := sample.Started.After(last.CheckedAt.Time)
	if hasBaseline && (hasRestarted || r.count != last.SnapshotsReceived[FormatID(voter)]) {
		senders := slices.Sorted(maps.Keys(sample.Snapshots))
		r.senders = senders[:min(len(senders), maxSenders)]
	}
	return r
}

// SnapshotsReceived returns the counts that ReadRaftSnapshots has found, by member ID.
func (s *State) SnapshotsReceived() map[string]int64 {
	counts := map[string]int64{}
	for _, r := range s.raftSnapshots {
		counts[FormatID(r.voter)] = r.count
	}
	return counts
}

// WithRaftSnapshots adds the senders that ReadRaftSnapshots has found to a value of status.copiedFrom.
func (s *State) WithRaftSnapshots(copiedFrom map[string][]string) map[string][]string {
	return formatOrigins(s.originsOf(copiedFrom))
}

func (s *State) origins() consistency.Origins { return s.originsOf(s.Cluster.Status.CopiedFrom) }

func (s *State) originsOf(copiedFrom map[string][]string) consistency.Origins {
	origins := inventory.ParseOrigins(copiedFrom)
	for _, r := range s.raftSnapshots {
		for _, sender := range r.senders {
			origins.RecordSnapshot(r.voter, sender)
		}
	}
	return origins
}

// CopiedFrom returns status.copiedFrom with the current learners, and without the members that have left.
func (s *State) CopiedFrom() map[string][]string {
	leader := s.leaderID()
	if s.MemberList == nil || leader == 0 {
		return s.Cluster.Status.CopiedFrom
	}
	origins := s.origins()
	listed := consistency.Origins{}
	for _, m := range s.MemberList.Members {
		if m.Learner {
			origins.Record(m.ID, leader)
		}
		listed[m.ID] = origins[m.ID]
	}
	return formatOrigins(listed)
}

func formatOrigins(origins consistency.Origins) map[string][]string {
	copies := map[string][]string{}
	for id, all := range origins {
		for _, origin := range all {
			copies[FormatID(id)] = append(copies[FormatID(id)], FormatID(origin))
		}
	}
	return copies
}
