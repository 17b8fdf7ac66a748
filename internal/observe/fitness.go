package observe

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sourcegraph/conc"
	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const (
	// sampleTimeout limits the wait for the metrics of a member.
	sampleTimeout = readyTimeout
	// routineRounds limits how many clusters without a suspected fault are measured per second. To an overloaded operator, all reads look
	// slow.
	routineRounds = 10
	// historyLifetime is how long the measurements of a cluster are kept after its last reconcile.
	historyLifetime = 15 * time.Minute
)

// Histories keeps the recent measurements of all clusters, for the detection of slow and stuck members and for compactions.
type Histories struct {
	mu        sync.Mutex
	byCluster *cache.Expiring
	routine   *rate.Limiter
}

// sharedHistory is the history of one cluster. Several controllers read it concurrently, and only one measures at a time.
type sharedHistory struct {
	measuring sync.Mutex
	latest    atomic.Pointer[fitness.History]
}

// NewHistories returns Histories without measurements.
func NewHistories(c clock.Clock) *Histories {
	return &Histories{byCluster: cache.NewExpiringWithClock(c), routine: rate.NewLimiter(routineRounds, routineRounds)}
}

// historyOf returns the history of a cluster. After an operator restart, it is initialized from the status.
func (h *Histories) historyOf(c *v1alpha2.EtcdCluster) *sharedHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	stored, _ := h.byCluster.Get(c.UID)
	kept, found := stored.(*sharedHistory)
	if !found {
		kept = &sharedHistory{}
		kept.latest.Store(new(recordedHistory(c)))
	}
	h.byCluster.Set(c.UID, kept, historyLifetime)
	return kept
}

func (o *Observer) canMeasure() bool { return o.Histories != nil && o.Peers != nil }

// earlierHistory returns what is known before the members are queried. Without Histories, the verdicts are read from the status.
func (o *Observer) earlierHistory(c *v1alpha2.EtcdCluster) fitness.History {
	if !o.canMeasure() {
		return recordedHistory(c)
	}
	return *o.Histories.historyOf(c).latest.Load()
}

// measure reads the metrics of the voters if a round is due, and updates s.fitness.
func (o *Observer) measure(ctx context.Context, s *State) {
	if !o.canMeasure() {
		return
	}
	kept := o.Histories.historyOf(s.Cluster)
	if kept.measuring.TryLock() {
		defer kept.measuring.Unlock()
		kept.latest.Store(new(o.nextHistory(ctx, s, *kept.latest.Load())))
	}
	s.fitness = *kept.latest.Load()
}

func (o *Observer) nextHistory(ctx context.Context, s *State, history fitness.History) fitness.History {
	if s.MemberList == nil && desiredReplicas(s.Cluster) == 0 { // after a pause, the members may run elsewhere
		return fitness.History{}
	}
	if s.MemberList == nil || s.Cluster.Status.ClusterID == "" || intent.IsJoining(s.Cluster) || s.isAdoptingLegacy {
		return history.WithoutQuorum()
	}
	now := o.Now()
	voters, probes := s.probeVoters(now)
	if due := history.Due(now, probes); due == fitness.NotDue || (due == fitness.Routine && !o.Histories.routine.AllowN(now, 1)) {
		return history
	}
	o.addSamples(ctx, history, voters, probes)
	return history.Next(now, probes)
}

func (o *Observer) addSamples(ctx context.Context, history fitness.History, voters []*Member, probes []fitness.Probe) {
	var wg conc.WaitGroup
	for i, m := range voters {
		if p := &probes[i]; p.Responds || p.Unready { // the others are down or out of reach, and would delay the reconcile
			timeout := sampleTimeout
			if history.MightRespondLate(p.Name) {
				timeout = slowClusterTimeout
			}
			wg.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, timeout)
				defer cancel()
				if sample, err := o.Peers.Sample(ctx, MetricsPort(m.Object)); err == nil {
					p.Sample = new(fitness.Sample(sample))
				}
			})
		}
	}
	wg.Wait()
}

// probeVoters returns the voters, and how each has responded.
func (s *State) probeVoters(now time.Time) (voters []*Member, probes []fitness.Probe) {
	for _, m := range s.Members {
		if m.Entry == nil || m.Entry.Learner {
			continue
		}
		var p model.Member
		s.setMembership(m, &p)
		s.setHealth(m, &p)
		s.setTimes(m, &p, now)
		probe := fitness.Probe{Name: m.Object.Name, ID: p.ID, Serves: p.Healthy(), Leads: p.Leader(), ReadTook: m.Probe.ReadTook,
			Settings: m.FitnessSettings()}
		if isRunning(m.Pod) && !m.Probe.isFromForeignEtcd() {
			probe.Responds = p.Responded() || m.Probe.IsLoginUnanswered()
			probe.Unready = !memberpod.EtcdStatus(m.Pod).Ready
			probe.WasReady = p.WasReady()
		}
		voters = append(voters, m)
		probes = append(probes, probe)
	}
	return voters, probes
}

// FitnessSettings returns the settings that determine the thresholds for the metrics of m.
func (m *Member) FitnessSettings() fitness.Settings {
	heartbeat, _ := intent.Timers(m.Object.Spec.Options)
	return fitness.Settings{
		CPULimit: memberpod.CPULimit(m.Pod), Heartbeat: heartbeat, PeerTLS: strings.HasPrefix(intent.PeerURLOf(m.Object), "https:"),
	}
}

// isFromForeignEtcd reports whether another etcd responded at the member's address. The metrics would come from that etcd too.
func (a ProbeResult) isFromForeignEtcd() bool { return errors.Is(a.Err, errForeignEtcd) }

// recordedHistory returns the verdicts that the status has.
func recordedHistory(c *v1alpha2.EtcdCluster) fitness.History {
	verdicts := map[string]fitness.Verdict{}
	for _, m := range c.Status.Members {
		verdicts[m.Name] = RecordedVerdict(m)
	}
	return fitness.Resume(verdicts)
}

// RecordedVerdict returns whether the status reports a member as slow or stuck, and its latencies.
func RecordedVerdict(m v1alpha2.MemberSummary) fitness.Verdict {
	v := fitness.Verdict{Slow: fitness.Cause(m.Slow)}
	if m.NotServing != nil {
		v.Stuck = fitness.Cause(m.NotServing.Cause)
	}
	if d := m.Delays; d != nil {
		v.Delays = fitness.Delays{
			LogSync:   time.Duration(d.LogMilliseconds) * time.Millisecond,
			Commit:    time.Duration(d.DatabaseMilliseconds) * time.Millisecond,
			RoundTrip: time.Duration(d.NetworkMilliseconds) * time.Millisecond,
			Elections: int(d.Elections),
		}
	}
	return v
}

// setFitness sets whether m is slow or stuck, and for how long the status has reported it as stuck.
func (s *State) setFitness(m *Member, p *model.Member, now time.Time) {
	p.Verdict = s.fitness.Of(p.Name)
	if s.lacksMeasurements { // otherwise the rules would never reach the restart or the replacement that the operator plans
		p.StuckNow = p.Stuck != "" && !p.Healthy() && !p.Down
	}
	if recorded := summaryOf(s.Cluster, m).NotServing; recorded != nil && p.Stuck != "" {
		p.StuckFor = timeSince(recorded.Since.Time, now)
	}
}
