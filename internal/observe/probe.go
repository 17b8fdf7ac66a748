package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sourcegraph/conc"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// How long a member may take to respond. A member that is still starting accepts connections before it can respond, and
// must not delay the others.
const (
	readyTimeout    = 2 * time.Second
	startingTimeout = 400 * time.Millisecond
	// slowClusterTimeout applies while a member may be slow. Under load, a read waits for several fsyncs of the leader: at 300 ms each, about
	// two seconds.
	slowClusterTimeout = 6 * time.Second
	// leaderlessTimeout applies if no leader is expected. A read blocks until there is one, which would delay each step of a recovery.
	leaderlessTimeout = 50 * time.Millisecond
)

var errNotRunning = errors.New("etcd is not running")

// queryMembers queries all members in parallel. Then it reads from a healthy voter what concerns the whole cluster: the
// member list and the versions.
func (o *Observer) queryMembers(ctx context.Context, s *State) {
	s.QueriedAt = o.Now()
	o.queryEach(ctx, s, slices.DeleteFunc(slices.Clone(s.Members), isLeaving))
	o.queryExternal(ctx, s.Join())
	o.queryEach(ctx, s, s.listedLeavingMembers(ctx))
	ctx, cancel := context.WithTimeout(ctx, s.readTimeout())
	defer cancel()
	voter := s.VoterClient()
	if voter != nil {
		if list, err := voter.Members(ctx); err == nil && s.isThisCluster(list.ClusterID) {
			s.MemberList = &list
			s.matchListEntries()
			o.queryLearnersByMetrics(ctx, s)
		}
	}
	s.separateSpares()
	if s.MemberList != nil {
		o.queryLeader(ctx, s)
		o.queryVersions(ctx, s, voter)
	} else {
		o.querySurvivors(ctx, s)
	}
}

// querySurvivors reads the status of in-memory members after quorum loss, because a recovery needs the one with the newest data. etcd
// cannot check a password without a quorum, so the request uses only the operator's client certificate.
func (o *Observer) querySurvivors(ctx context.Context, s *State) {
	var wg conc.WaitGroup
	for _, m := range s.membersAndSpares() {
		if m.Probe.Status != nil || m.Probe.Client == nil || !cannotPause(m) || !s.Cluster.Status.AuthEnabled {
			continue
		}
		if target, err := o.memberTarget(s, m); err == nil {
			wg.Go(func() { m.survivorStatus = s.dropForeignResponse(m, o.queryStatus(ctx, target)).Status })
		}
	}
	wg.Wait()
}

func (o *Observer) queryStatus(ctx context.Context, target etcd.Target) ProbeResult {
	client, err := o.Dialer.Dial(target)
	if err != nil {
		return ProbeResult{Err: err}
	}
	defer client.Close()
	status, err := client.Status(ctx)
	if err != nil {
		return ProbeResult{Err: err}
	}
	return ProbeResult{Status: &status}
}

func (o *Observer) queryEach(ctx context.Context, s *State, members []*Member) {
	var wg conc.WaitGroup
	for _, m := range members {
		if !isRunning(m.Pod) || isRemoved(m.Object) {
			m.Probe.Err = errNotRunning
			continue
		}
		wg.Go(func() {
			m.Probe = s.dropForeignResponse(m, o.queryMember(ctx, s, m))
			isSilent := m.Probe.Err != nil && m.Probe.Status == nil
			if isSilent && !isOutOfReach(m.Object) && o.rejectsOperatorCertificate(ctx, s, m) {
				m.Probe.Err = fmt.Errorf("%w: %w", errOperatorDistrusted, m.Probe.Err)
			}
		})
	}
	wg.Wait()
}

// isOutOfReach reports whether the node of m is down. That explains its silence better than a certificate that it would reject.
func isOutOfReach(m *v1alpha2.EtcdMember) bool {
	return m.Status.Failure != nil && model.IsOutOfReach(m.Status.Failure.Reason)
}

// errForeignEtcd means that another etcd responds at the address of a member.
var errForeignEtcd = errors.New("another etcd responds at its address")

// dropForeignResponse discards a response from another cluster. While no cluster ID is recorded, the member ID has to match
// instead. A DNS name may still resolve to the previous address of a Pod, and an etcd without TLS serves every client.
func (s *State) dropForeignResponse(m *Member, a ProbeResult) ProbeResult {
	st := a.Status
	if st == nil || (s.isThisCluster(st.ClusterID) && (s.Cluster.Status.ClusterID != "" || st.MemberID == expectedID(m))) {
		return a
	}
	return ProbeResult{Client: a.Client, Err: fmt.Errorf("%w: member %x of cluster %x", errForeignEtcd, st.MemberID, st.ClusterID)}
}

// isThisCluster reports whether id is the recorded cluster ID. While none is recorded, every ID matches.
func (s *State) isThisCluster(id uint64) bool {
	return s.Cluster.Status.ClusterID == "" || id == ParseID(s.Cluster.Status.ClusterID)
}

// expectedID returns the ID that a member should respond with: the recorded one, the one on its volume or, for an
// initial member, the one that etcd derives from its peer URL and the cluster token. It returns 0 if none is known.
func expectedID(m *Member) uint64 {
	id := recordedID(m.Object)
	if id == 0 && m.PVC != nil {
		id = ParseID(m.PVC.Annotations[v1alpha2.AnnotationMemberID])
	}
	if id != 0 || !m.Object.Spec.Bootstrap {
		return id
	}
	for entry := range strings.SplitSeq(m.Object.Spec.InitialCluster, ",") {
		if url, is := strings.CutPrefix(entry, m.Object.Name+"="); is {
			return etcd.InitialMemberID(m.Object.Spec.ClusterToken, url)
		}
	}
	return 0
}

// queryLeader reads whether the leader receives Raft messages from the voters that did not respond to the operator, and sets HeardByLeader
// or UnheardByLeader for each. If the leader cannot be queried, both stay false.
func (o *Observer) queryLeader(ctx context.Context, s *State) {
	leader := s.Leader()
	if o.Peers == nil || leader == nil || !slices.ContainsFunc(s.Members, isUnresponsiveVoter) {
		return
	}
	heard, err := o.Peers.ConnectedPeers(ctx, MetricsPort(leader.Object))
	if err != nil {
		return
	}
	for _, m := range s.Members {
		m.HeardByLeader = isUnresponsiveVoter(m) && slices.Contains(heard, m.Entry.ID)
		m.UnheardByLeader = isUnresponsiveVoter(m) && !m.HeardByLeader
	}
}

func isUnresponsiveVoter(m *Member) bool {
	return m.Entry != nil && !m.Entry.Learner && m.Probe.Status == nil && !m.Probe.AccessDenied()
}

// distrustsOperator reports whether the operator has no access because its client certificate is missing or the member rejects it.
func (a ProbeResult) distrustsOperator() bool {
	return errors.Is(a.Err, errOperatorDistrusted) || errors.Is(a.Err, errNoOperatorCertificate)
}

// IsLoginUnanswered reports whether the member requires authentication, and the Authenticate call timed out.
func (a ProbeResult) IsLoginUnanswered() bool { return errors.Is(a.Err, etcd.ErrLoginUnanswered) }

// AccessDenied reports whether the member rejected the operator's certificate or credentials, or authentication timed out.
func (a ProbeResult) AccessDenied() bool {
	for _, denial := range []error{
		errOperatorDistrusted, errNoOperatorCertificate, etcd.ErrAuthRequired, etcd.ErrAuthFailed, etcd.ErrPermission, etcd.ErrUserNotFound,
	} {
		if errors.Is(a.Err, denial) {
			return true
		}
	}
	return false
}

// queryMember queries one member. While root's password changes, several passwords may be right, so it tries them in turn.
func (o *Observer) queryMember(ctx context.Context, s *State, m *Member) (a ProbeResult) {
	targets, err := o.loginTargets(s, m)
	if err != nil {
		return ProbeResult{Err: err}
	}
	for _, target := range targets {
		if a.Client != nil {
			_ = a.Client.Close()
		}
		a = o.queryTarget(ctx, s, m, target)
		if !errors.Is(a.Err, etcd.ErrAuthFailed) {
			break
		}
	}
	return a
}

func (o *Observer) queryTarget(ctx context.Context, s *State, m *Member, target etcd.Target) ProbeResult {
	client, err := o.Dialer.Dial(target)
	if err != nil {
		return ProbeResult{Err: err}
	}
	ctx, cancel := context.WithTimeout(ctx, o.probeTimeout(s, m, target))
	defer cancel()
	a := ProbeResult{Client: client}
	status, err := client.Status(ctx)
	if err != nil {
		a.Err = err
		return a
	}
	a.Status = &status
	read := client.Read
	if status.Learner {
		read = client.ReadLocal
	} else if status.Leader == 0 && s.expectsNoLeader() {
		ctx, cancel = context.WithTimeout(ctx, leaderlessTimeout)
		defer cancel()
	}
	began := o.Now()
	a.Err = read(ctx)
	if errors.Is(a.Err, etcd.ErrAuthChanged) {
		a.Err = nil // users or roles changed at that moment; etcd checks that only after a quorum has confirmed the read
	}
	a.Healthy = a.Err == nil
	a.ReadTook = o.Now().Sub(began)
	return a
}

// expectsNoLeader reports whether the quorum is lost permanently, or a recovery stops the members.
func (s *State) expectsNoLeader() bool {
	loss := s.Cluster.Status.QuorumLoss
	recovery := s.Cluster.Status.Recovery
	return (loss != nil && loss.Permanent) || (recovery != nil && recovery.Phase == v1alpha2.RecoveryStopping)
}

func (o *Observer) probeTimeout(s *State, m *Member, target etcd.Target) time.Duration {
	switch last := summaryOf(s.Cluster, m); {
	case o.Timeout > 0:
		return o.Timeout
	case s.isQuorumPaused():
		return leaderlessTimeout
	case m.Object.Spec.Spare && last.Healthy:
		return readyTimeout
	case last.MissedSince != nil && s.Cluster.Status.Leader != "": // the Pod on a dead node stays ready, and would delay each step
		return startingTimeout
	case kube.IsReady(m.Pod), len(target.LoginAt) > 0: // a learner is never ready, and a busy voter checks a password slowly
		return s.readTimeout()
	}
	return startingTimeout
}

// readTimeout is longer if a member may be slow. Otherwise a slow leader would look failed, and its leadership could not be transferred.
func (s *State) readTimeout() time.Duration {
	if s.fitness.SuspectsSlowness() {
		return slowClusterTimeout
	}
	return readyTimeout
}

// matchListEntries finds the entry of each member in etcd's member list. It compares peer URLs, because an entry has no
// name before the member's first start. If the URL was changed in etcd, the ID decides.
func (s *State) matchListEntries() {
	for _, m := range s.Members {
		id := recordedID(m.Object)
		for i := range s.MemberList.Members {
			entry := &s.MemberList.Members[i]
			switch {
			case len(entry.PeerURLs) == 1 && entry.PeerURLs[0] == intent.PeerURLOf(m.Object):
				m.Entry = entry
			case m.Entry == nil && id != 0 && entry.ID == id:
				m.Entry = entry
			}
		}
	}
}

// recordedID returns the ID that etcd gave to a member, or 0 if none is recorded.
func recordedID(m *v1alpha2.EtcdMember) uint64 {
	return ParseID(cmp.Or(m.Status.MemberID, m.Annotations[v1alpha2.AnnotationMemberID]))
}

// isRemoved reports whether etcd has removed m. Such members are not queried: etcd may panic when it is asked for its
// status after its removal.
func isRemoved(m *v1alpha2.EtcdMember) bool { return m.Spec.Removal != nil && m.Spec.Removal.Confirmed }

func isRunning(p *corev1.Pod) bool { return runningEtcdOf(p) != nil }

// runningEtcdOf returns the state of the running etcd container in p, or nil if etcd does not run.
func runningEtcdOf(p *corev1.Pod) *corev1.ContainerStateRunning {
	if p == nil || (p.DeletionTimestamp != nil && p.Status.Phase != corev1.PodRunning) {
		return nil
	}
	if c := memberpod.EtcdStatus(p); c != nil {
		return c.State.Running
	}
	return nil
}

// MetricsPort returns how to reach the metrics of a member.
func MetricsPort(m *v1alpha2.EtcdMember) etcd.Target {
	return etcd.Target{Endpoint: identity.MetricsURL(m), Pod: PodOf(m)}
}

// PodOf returns the Pod of a member. Connections go there, whatever a URL of the member says.
func PodOf(m *v1alpha2.EtcdMember) etcd.Pod { return etcd.Pod{Namespace: m.Namespace, Name: m.Name} }

// ClientURL returns the URL of a member for clients within the same Kubernetes cluster.
func ClientURL(m *v1alpha2.EtcdMember) string { return clientURL(m) }
