package simulation

import (
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// redirectingDialer connects to another etcd than asked for. This happens when a foreign Pod gets the address of a deleted one while the
// name still resolves to it.
type redirectingDialer struct {
	etcd.Dialer
	targets map[string]string
}

func (m *redirectingDialer) Dial(t etcd.Target) (etcd.Client, error) {
	if other := m.targets[t.Endpoint]; other != "" {
		t.Endpoint = other
	}
	return m.Dialer.Dial(t)
}

// redirectDialer gives the operator a redirectingDialer, and starts a foreign etcd whose Raft term is higher than that of the cluster.
// It returns that dialer and the client URL of the foreign etcd.
func (w *world) redirectDialer() (names *redirectingDialer, foreign string) {
	w.t.Helper()
	names = &redirectingDialer{w.dialer, map[string]string{}}
	w.dialer = names
	w.startOperator()
	const peer, url = "http://other-abcde.other.tenant.svc:2380", "http://other-abcde.other.tenant.svc:2379"
	for range 6 { // each start increases the term
		if old := w.etcd.Process(url); old != nil {
			old.Stop()
		}
		_, err := w.etcd.Start(etcdfake.Args{
			Name: "other-abcde", PeerURL: peer, ClientURL: url, InitialCluster: "other-abcde=" + peer, Token: "other", Volume: "other",
			Version: "3.6.16",
		})
		w.must(err)
	}
	return names, url
}

// Two members are scaled down to one. Meanwhile the member that stays restarts, and its DNS name leads to a foreign etcd.
func TestMemberListOfAnotherClusterIsIgnored(t *testing.T) {
	w := newWorld(t, 1)
	names, other := w.redirectDialer()
	w.createAndSettle(2, "")
	w.scale(1)
	var leaves, stays *v1alpha2.EtcdMember
	for leaves == nil {
		w.syncCache()
		w.reconcile(t.Context(), w.clusterReconciler, demo)
		for _, m := range w.members() {
			if m.Spec.Removal != nil {
				leaves = &m
			}
		}
	}
	for _, m := range w.members() {
		if m.Name != leaves.Name {
			stays = &m
		}
	}
	w.etcd.Process(observe.ClientURL(stays)).Stop()
	names.targets[observe.ClientURL(stays)] = other
	for range 20 { // the watchdog fails the test if the volume of the leaving member is deleted, because etcd still lists it
		w.clock.Step(time.Second)
		w.syncCache()
		w.reconcile(t.Context(), w.clusterReconciler, demo)
		w.reconcile(t.Context(), w.memberReconciler, client.ObjectKeyFromObject(leaves))
	}
	if claim := w.claimOf(leaves.Name); claim.DeletionTimestamp != nil {
		t.Fatal("the volume of a voter was deleted")
	}
	clear(names.targets)
	w.waitFor("one member is left", w.ready)
	w.verify()
}

// While a cluster forms, the DNS name of its member leads to a foreign etcd. No cluster ID is recorded yet to compare with, but the
// operator must still notice that another member answers.
func TestIDOfAnotherClusterIsNotRecorded(t *testing.T) {
	w := newWorld(t, 1)
	names, other := w.redirectDialer()
	w.create(1, "")
	w.waitFor("the first member is created", func() bool { return len(w.members()) == 1 })
	m := w.members()[0]
	names.targets[observe.ClientURL(&m)] = other
	for range 200 {
		w.turn()
	}
	if id := w.cluster().Status.ClusterID; id != "" {
		t.Fatalf("the ID %s was recorded", id)
	}
	clear(names.targets)
	w.waitFor("the cluster has formed", w.ready)
	w.verify()
}
