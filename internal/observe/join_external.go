package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sourcegraph/conc"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// The member list of an external etcd is untrusted input, so the work that it causes is limited.
const (
	maxExternal = 32 // client URLs, members and peer URLs that one observation checks
	maxRecorded = 64 // members in the status, with those that were removed
)

var errRebootstrapped = errors.New(
	"it has the ID of this cluster, but not its history, as after a start on an empty volume: keep clients away")

// joinState is what one observation has read about the external members.
type joinState struct {
	queried   bool
	locate    egress.Locator
	endpoints []*endpointProbe
	external  []externalMember // in etcd's member list
	forbidden string           // why the egress rules or the limits forbid the join
	mismatch  string           // how TLS or authentication in the spec conflicts with the external etcd
	isCutOff  bool             // see isLearnerCutOff
}

// endpointProbe is the result of probing a client URL. The URL may be a Service, so only the response identifies the member.
type endpointProbe struct {
	ProbeResult
	url  string
	list etcd.MemberList // of a healthy voter
}

type externalMember struct {
	entry   *etcd.Member
	allowed bool // the cluster may use its peer URLs
	remote  bool // none of its peer URLs points into the cluster's namespace
	unheard bool // the leader receives no Raft messages from it
}

// queryExternal queries the known client URLs of the running cluster that the members join.
func (o *Observer) queryExternal(ctx context.Context, jo *JoinObserver) {
	c := jo.cluster
	if o.Locator == nil || !intent.IsJoining(c) || (c.Status.ClusterID == "" && !intent.HasReachedTLSStage(c)) {
		return
	}
	urls := slices.Clone(c.Spec.Join.Endpoints)
	for _, m := range joinRecord(jo.cluster).Members {
		if m.Role == v1alpha2.MemberRoleUnlisted { // a removed member would only time out
			urls = slices.DeleteFunc(urls, func(u string) bool { return u == m.ClientURL })
		}
	}
	for _, m := range intent.ListedExternalMembers(c) {
		urls = append(urls, m.ClientURL)
	}
	jo.queried = true
	jo.locate = o.Locator(c.Namespace)
	o.queryURLs(ctx, jo, urls)
}

// queryURLs probes, in parallel, the URLs that this observation has not tried. It skips a scheme that spec.join.endpoints does not use:
// only an http endpoint permits sending the password unencrypted.
func (o *Observer) queryURLs(ctx context.Context, jo *JoinObserver, urls []string) {
	var wg conc.WaitGroup
	for _, u := range urls {
		hasScheme := func(endpoint string) bool { return identity.IsSecure(endpoint) == identity.IsSecure(u) }
		if u == "" || jo.probeAt(u) != nil || len(jo.endpoints) >= maxExternal ||
			!slices.ContainsFunc(jo.cluster.Spec.Join.Endpoints, hasScheme) {
			continue
		}
		c := &endpointProbe{url: u}
		jo.endpoints = append(jo.endpoints, c)
		wg.Go(func() {
			c.Err = o.probeEndpoint(ctx, jo, c)
			if c.Err != nil {
				c.Status = nil
			}
			c.Healthy = c.Err == nil
		})
	}
	wg.Wait()
}

func (o *Observer) probeEndpoint(ctx context.Context, jo *JoinObserver, c *endpointProbe) error {
	target, err := jo.externalTarget(ctx, c.url)
	if err != nil {
		return err
	}
	client, err := o.Dialer.Dial(target)
	if err != nil {
		return err
	}
	c.Client = client
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	status, err := client.Status(ctx)
	if err != nil {
		return err
	}
	if status.ClusterID != ParseID(jo.cluster.Spec.Join.ClusterID) {
		return fmt.Errorf("%w: cluster %x", errForeignEtcd, status.ClusterID)
	}
	c.Status = &status
	if status.Learner {
		return nil
	}
	if err := client.Read(ctx); err != nil && !errors.Is(err, etcd.ErrAuthChanged) {
		return err
	}
	if c.list, err = client.Members(ctx); err == nil && jo.isRebootstrapped(c) {
		return errRebootstrapped
	}
	return err
}

func (jo *JoinObserver) externalTarget(ctx context.Context, endpoint string) (t etcd.Target, err error) {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	place, err := jo.locate(ctx, endpoint)
	if err != nil {
		return t, err
	}
	t = etcd.Target{Endpoint: endpoint, Address: place.Address, Group: string(jo.cluster.UID)}
	if identity.IsSecure(endpoint) {
		t.TLS = jo.clientTLS
		if t.TLS == nil {
			return t, cmp.Or(jo.tlsError, errNoCertificates)
		}
	}
	if len(jo.passwords) > 0 {
		t.Username = etcd.Root
		t.Password = etcd.NewSecret(jo.passwords[0])
	}
	return t, nil
}

// isRebootstrapped detects external members that have bootstrapped a new cluster from their original flags. That cluster has the same
// cluster ID and member IDs. But it lists none of the operator's members, and its revisions start over.
func (jo *JoinObserver) isRebootstrapped(c *endpointProbe) bool {
	for _, m := range jo.members {
		if slices.ContainsFunc(c.list.Members, func(e etcd.Member) bool { return peerURLOf(&e) == intent.PeerURLOf(m.Object) }) {
			return false
		}
	}
	serves := func(m *Member) bool { return m.Probe.Healthy && !m.Probe.Status.Learner }
	return slices.ContainsFunc(jo.members, serves) || c.Status.Revision < max(joinRecord(jo.cluster).Revision, jo.revision)
}

func peerURLOf(e *etcd.Member) string { return strings.Join(e.PeerURLs, ",") }

// matchExternal finds the external members in etcd's member list, probes the remaining ones, and checks their peer URLs.
func (o *Observer) matchExternal(ctx context.Context, s *State) {
	if !intent.IsJoining(s.Cluster) {
		return
	}
	if s.MemberList == nil {
		s.join.isCutOff = o.isLearnerCutOff(ctx, s.Join())
		return
	}
	var untried []string
	for i := range s.MemberList.Members {
		if e := &s.MemberList.Members[i]; s.isExternal(e) {
			s.join.external = append(s.join.external, externalMember{entry: e})
			if s.join.healthyProbeOf(e.ID) == nil {
				untried = append(untried, clientURLsOf(s.Cluster, e)...)
			}
		}
	}
	if !s.join.queried {
		return
	}
	slices.SortFunc(s.join.external, func(a, b externalMember) int { return cmp.Compare(peerURLOf(a.entry), peerURLOf(b.entry)) })
	o.queryURLs(ctx, s.Join(), untried)
	o.checkPeers(ctx, s.Join())
	o.findStopped(ctx, s.Join(), s.Leader())
	s.Join().checkAuth(ctx, s.VoterClient())
}

// isLearnerCutOff reports whether the operator's only member has data, and is not known to be connected to any peer.
func (o *Observer) isLearnerCutOff(ctx context.Context, jo *JoinObserver) bool {
	if o.Peers == nil || len(jo.members) != 1 || jo.members[0].Object.Status.Incarnation == nil {
		return false
	}
	if !isRunning(jo.members[0].Pod) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	heard, err := o.Peers.ConnectedPeers(ctx, MetricsPort(jo.members[0].Object))
	return err != nil || len(heard) == 0
}

// isExternal reports whether e is an external member. In the stages Vote and Own, only recorded ones count: the operator must not remove a
// member that the user did not know of when they advanced the stage.
func (s *State) isExternal(e *etcd.Member) bool {
	if s.memberWithPeerURL(peerURLOf(e)) != "" || slices.ContainsFunc(s.Members, func(m *Member) bool { return m.Entry == e }) {
		return false
	}
	stage := s.Cluster.Spec.Join.Stage
	acceptsNew := s.Cluster.Status.ClusterID == "" || stage == v1alpha2.JoinLearn || stage == v1alpha2.JoinLeave
	return acceptsNew || externalRecord(s.Cluster, e).PeerURL != ""
}

func clientURLsOf(cluster *v1alpha2.EtcdCluster, e *etcd.Member) []string {
	return append([]string{externalRecord(cluster, e).ClientURL}, e.ClientURLs...)
}

// findStopped reads which external members the leader is connected to. It runs even while all of them respond, because a stop only shows in
// comparison with an earlier sample of the leader's metrics.
func (o *Observer) findStopped(ctx context.Context, jo *JoinObserver, leader *Member) {
	if o.Peers == nil || leader == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	heard, err := o.Peers.ConnectedPeers(ctx, MetricsPort(leader.Object))
	for i, m := range jo.external {
		jo.external[i].unheard = err == nil && !slices.Contains(heard, m.entry.ID)
	}
}

// checkAuth detects, before the join begins, a spec that would enable authentication and so lock out the existing clients.
func (jo *JoinObserver) checkAuth(ctx context.Context, voter etcd.Client) {
	if jo.cluster.Status.ClusterID != "" || intent.RootLoginOf(jo.cluster) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if status, err := voter.AuthStatus(ctx); err == nil && !status.Enabled {
		jo.mismatch = "the running cluster has no authentication: set auth.enabled to false, and turn it on after the join"
	}
}

func (j *joinState) findProbe(is func(*endpointProbe) bool) *endpointProbe {
	if i := slices.IndexFunc(j.endpoints, is); i >= 0 {
		return j.endpoints[i]
	}
	return nil
}

func (j *joinState) probeAt(endpoint string) *endpointProbe {
	return j.findProbe(func(c *endpointProbe) bool { return c.url == endpoint })
}

// healthyProbeOf returns a successful probe of the member with this ID, or nil.
func (j *joinState) healthyProbeOf(id uint64) *endpointProbe {
	return j.findProbe(func(c *endpointProbe) bool { return c.Healthy && c.Status.MemberID == id })
}

func (j *joinState) has(e *etcd.Member) bool {
	return slices.ContainsFunc(j.external, func(m externalMember) bool { return m.entry == e })
}

func (j *joinState) close() {
	for _, c := range j.endpoints {
		if c.Client != nil {
			_ = c.Client.Close()
		}
	}
}
