package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

// joinScenario goes from one stage to another one. Afterwards etcd lists the given members.
func joinScenario(size int, from, to v1alpha2.JoinStage, outsiders, voters, learners int) scenario {
	return scenario{
		name: fmt.Sprintf("join %d members, %s to %s", size, from, to),
		setup: func(w *world) {
			if w.join(outside{size: size}, from); from != to {
				w.reachStage(from)
			}
			if from == v1alpha2.JoinVote && to == v1alpha2.JoinLeave {
				w.makeLeader(w.members()[0].Name)
			}
		},
		begin: func(w *world) { w.setStage(to) },
		done:  (*world).hasReachedStage,
		after: func(w *world) { w.verifySides(outsiders, voters, learners) },
	}
}

func joinedUpTo(t *testing.T, size int, stage v1alpha2.JoinStage) *world {
	t.Helper()
	w := newWorld(t, 1)
	w.join(outside{size: size}, stage)
	w.reachStage(stage)
	return w
}

func (w *world) awaitObstacle(text string) {
	w.t.Helper()
	w.waitFor("the obstacle "+text, func() bool { return strings.Contains(w.joinStatus().Obstacle, text) })
}

func TestJoinedClusterHealsAndUpgrades(t *testing.T) {
	w := joinedUpTo(t, 1, v1alpha2.JoinOwn)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Join = nil })
	w.waitFor("the cluster is ready", w.ready)
	wipeVolume(w)
	w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
	w.setVersion("3.7.3")
	w.waitFor("the upgrade", func() bool { return isSettledAt("3.7.3")(w) })
	w.verifySides(0, 3, 0)
}

func TestUnsafeJoinChangesNothing(t *testing.T) {
	unchanged := func(*v1alpha2.EtcdClusterSpec) {}
	for obstacle, tc := range map[string]struct {
		outside outside
		spec    func(*v1alpha2.EtcdClusterSpec)
	}{
		"QuotaFits":             {spec: func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size.Set(1 << 30) }},
		"SameMinor":             {spec: func(s *v1alpha2.EtcdClusterSpec) { s.Version = "3.7.3" }},
		"turn TLS on after":     {spec: func(s *v1alpha2.EtcdClusterSpec) { s.Join.PeerAutoTLS = true }},
		"another etcd responds": {spec: func(s *v1alpha2.EtcdClusterSpec) { s.Join.ClusterID = "1" }},
		"has no authentication": {spec: func(s *v1alpha2.EtcdClusterSpec) { s.Auth = &v1alpha2.AuthSpec{Enabled: true} }},
		"set tls.peer":          {outside{peerScheme: "https"}, unchanged},
		"set spec.tls.client":   {outside{clientScheme: "https"}, unchanged},
		"current password":      {outside{password: "secret"}, unchanged},
		":2379 is not allowed":  {outside{barred: ":2379"}, unchanged},
		":2380 is not allowed":  {outside{barred: "2.old.sim.svc:2380"}, unchanged},
	} {
		t.Run(obstacle, func(t *testing.T) {
			w := newWorld(t, 1)
			tc.outside.size = 3
			w.join(tc.outside, v1alpha2.JoinVote)
			w.change(tc.spec)
			w.awaitObstacle(obstacle)
			w.reachStage(v1alpha2.JoinLeave)
			if len(w.watchdog.memberUIDs) > 0 || w.cluster().Status.ClusterID != "" {
				t.Errorf("the operator has begun: %v", w.faults.writeNames)
			}
		})
	}
}

func TestJoinDropsALearnerThatNearsItsQuota(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinLearn)
	w.outsider(0).SetDBSize(2000<<20, 2000<<20)
	w.awaitObstacle("QuotaFits")
	w.verifySides(3, 0, 0)
}

func TestJoinKeepsAnOldLearnerThatIsSilentForAMoment(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinLearn)
	w.clock.Step(day)
	w.etcd.Hide(w.kubelet.processes[0].url, true)
	for range 50 {
		w.turn()
	}
	if replaced := w.cluster().Status.Replacements; len(replaced) > 0 {
		t.Errorf("the learner is replaced: %v", replaced)
	}
}

// The twin lists none of the operator's members. If the operator believed it, it would delete the only copies of the data.
func TestJoinDoesNotLeaveTheDataToAnEmptyTwin(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinVote)
	for _, p := range w.servers() {
		p.Stop()
	}
	w.kubelet.crashingVersion, w.outside.isTwin = "3.6.16", true
	for i := range 3 {
		w.etcd.Wipe(w.outside.args(i).Volume)
	}
	w.startOutside()
	w.setStage(v1alpha2.JoinLeave)
	w.requireServing(0)
	if !strings.Contains(w.message(), "not its history") || len(w.stayingVoters()) != 3 || w.cluster().Status.QuorumLoss == nil {
		t.Fatal(w.describe())
	}
}

func TestJoinStallsIfOthersRemoveItsMembers(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinVote)
	w.clock.Step(time.Minute)
	w.removeByHand(func(m etcd.Member) bool { return !isOutsider(m) })
	w.awaitObstacle("stop such upgrades")
	w.requireServing(0)
	w.verifySides(3, 0, 0)
	w.reachStage(v1alpha2.JoinLeave)
}

func TestJoinRemovesNoOutsideMemberThatTheLeaderHears(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinVote)
	w.etcd.Hide(w.outside.args(2).ClientURL, true)
	w.makeLeader(w.members()[0].Name)
	w.setStage(v1alpha2.JoinOwn)
	w.requireServing(3)
	w.etcd.Hide(w.outside.args(2).ClientURL, false)
	w.verifySides(3, 3, 0)
	if w.budgetAllows(w.podOf(w.members()[1].Name)) {
		t.Error("a drain may evict a member")
	}
}

func TestJoinComparesTheDataOfOutsideMembers(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinVote)
	w.etcd.Corrupt(w.outside.args(1).Volume)
	s, observed, err := w.operator.Cluster.Observer.ObserveLive(t.Context(), demo)
	w.must(err)
	defer s.Close()
	result := s.CompareData(t.Context(), observed, func(_, _ int64) {})
	if result.Agreement != consistency.Diverged || len(result.Compared) != 6 {
		t.Errorf("%+v", result)
	}
}

// The outside members sign their tokens, which the operator's members do not accept.
func TestJoinWorksWithEachKindOfAccess(t *testing.T) {
	for name, tc := range map[string]struct {
		outside outside
		spec    func(*v1alpha2.EtcdClusterSpec)
	}{
		"password without TLS": {outside{}, func(*v1alpha2.EtcdClusterSpec) {}},
		"self-signed peers":    {outside{peerScheme: "https"}, func(s *v1alpha2.EtcdClusterSpec) { s.Join.PeerAutoTLS = true }},
		"certificates only": {outside{clientScheme: "https", peerScheme: "https"}, func(s *v1alpha2.EtcdClusterSpec) {
			s.TLS.Client.Auto.ClientAuthentication, s.Auth.RootCredentialsSecretRef = v1alpha2.ClientAuthenticationRequired, nil
			s.TLS.Peer = &v1alpha2.PeerTLS{SecretRef: secretRef("theirs-peer")}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newWithAuth(t, 1, func(w *world) {
				tc.outside.size, tc.outside.password, tc.outside.tokenKey = 1, w.tls.rootPasswords[0], "theirs"
				w.join(tc.outside, v1alpha2.JoinVote)
			})
			e.change(tc.spec)
			e.must(e.dial(tc.outside.args(0).ClientURL).AddRole(t.Context(), "old"))
			e.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Roles = []v1alpha2.AuthRole{{Name: "old"}, {Name: "new"}} })
			e.faults.writeNames = nil
			e.syncCache()
			e.reachStage(v1alpha2.JoinVote)
			if slices.Contains(e.faults.writeNames, "etcd AddRole") {
				t.Error("the operator has changed roles during the join")
			}
			members := e.identities()
			e.reachStage(v1alpha2.JoinOwn)
			e.change(func(s *v1alpha2.EtcdClusterSpec) { s.Join = nil })
			e.waitFor("the operator manages the roles", func() bool {
				if e.cluster().Status.ReadyMembers != 3 {
					t.Fatalf("a member restarts, or rejects the operator: %s", e.message())
				}
				return e.isSettled()
			})
			if identity.IsSecure(e.members()[0].Spec.PeerURL) != (tc.outside.peerScheme != "") || !slices.Equal(members, e.identities()) {
				t.Error(e.describe())
			}
			e.verifySides(0, 3, 0)
		})
	}
}
