package observe

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sourcegraph/conc"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// The defaults of etcd.
const (
	defaultHashCheckTime   = time.Minute
	defaultCompactionBatch = 1000
)

// trackerKey includes the cluster ID, because a recovery starts a new revision history.
type trackerKey struct {
	uid       types.UID
	clusterID string
}

// sharedTracker is shared by the controllers that observe a cluster. The lock is not held during requests to members.
type sharedTracker struct {
	mu     sync.Mutex
	latest compaction.Tracker
	time   time.Time
}

func (k *sharedTracker) load() compaction.Tracker {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.latest
}

// store saves the result of a measurement round, unless a later round has finished first.
func (k *sharedTracker) store(t compaction.Tracker, began time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !began.Before(k.time) {
		k.latest = t
		k.time = began
	}
}

func (h *Histories) trackerOf(c *v1alpha2.EtcdCluster) *sharedTracker {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := trackerKey{c.UID, c.Status.ClusterID}
	stored, _ := h.byCluster.Get(key)
	kept, found := stored.(*sharedTracker)
	if !found {
		kept = &sharedTracker{}
	}
	h.byCluster.Set(key, kept, historyLifetime)
	return kept
}

// trackCompactions sets s.compactions from the members' metrics. It sends no request for a small database that is far from its quota.
func (o *Observer) trackCompactions(ctx context.Context, from client.Reader, s *State) {
	if !o.canMeasure() || !s.hasCompactionsToTrack() {
		return
	}
	kept := o.Histories.trackerOf(s.Cluster)
	tracker := kept.load()
	listed := slices.DeleteFunc(slices.Concat(s.Members, s.Spares), func(m *Member) bool { return m.Entry == nil })
	round := s.compactionRound(listed, o.Now())
	if tracker.NeedsMetrics(round) {
		o.readMVCCMetrics(ctx, listed, round.Members)
	}
	tracker = tracker.Next(round)
	kept.store(tracker, round.Time)
	s.compactions = tracker.Findings
	if tracker.MemberWithoutHash != "" && s.listArchivePods(ctx, from) != nil { // an archiver may need the oldest revisions
		s.compactions.MemberWithoutHash = ""
	}
}

func (s *State) hasCompactionsToTrack() bool {
	isFullyManaged := s.Cluster.Status.ClusterID != "" && !intent.IsJoining(s.Cluster) && !s.isAdoptingLegacy
	return isFullyManaged && s.MemberList != nil && slices.ContainsFunc(s.Members, func(m *Member) bool {
		return m.Probe.Status != nil && space.IsWorthTracking(m.Probe.Status.DBSizeInUse, quotaOf(m))
	})
}

func (s *State) compactionRound(listed []*Member, now time.Time) compaction.Round {
	options := cmp.Or(intent.OptionsOf(s.Cluster), &v1alpha2.EtcdOptions{})
	round := compaction.Round{
		Time: now, Revision: s.Revision(), PlannedRevision: ptr.Deref(s.Cluster.Status.Compaction, v1alpha2.HistoryCompaction{}).Revision,
		CheckTime:      ptr.Deref(options.CompactHashCheckTime, metav1.Duration{Duration: defaultHashCheckTime}).Duration,
		HasFullHashing: ptr.Deref(options.CorruptCheckTime, metav1.Duration{}).Duration > 0,
	}
	for _, m := range listed {
		var p model.Member
		s.setTimes(m, &p, now)
		st := m.Probe.Status
		round.Members = append(round.Members, compaction.Member{Name: m.Object.Name, Leads: m == s.Leader(), Responds: st != nil, UpFor: p.UpFor})
		if st != nil {
			round.InUse = max(round.InUse, st.DBSizeInUse)
		}
	}
	return round
}

func (o *Observer) readMVCCMetrics(ctx context.Context, listed []*Member, members []compaction.Member) {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	var wg conc.WaitGroup
	for i, m := range listed {
		if members[i].Responds {
			wg.Go(func() {
				if metrics, err := o.Peers.MVCC(ctx, MetricsPort(m.Object)); err == nil {
					members[i].Metrics = new(compaction.Metrics(metrics))
				}
			})
		}
	}
	wg.Wait()
}
