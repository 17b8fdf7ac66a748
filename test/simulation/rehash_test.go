package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// newCompactedPatient has 100 MiB of data. A client has compacted them, and the leader has checked that.
func newCompactedPatient(t *testing.T, batchLimit int32) *patient {
	t.Helper()
	p := newPatient(t, func(s *clusterSpec) { s.Options = &v1alpha2.EtcdOptions{CompactionBatchLimit: &batchLimit} })
	p.etcd.SetHashCheckTime(time.Minute)
	for _, process := range p.kubelet.processes {
		process.SetDBSize(100<<20, 100<<20)
	}
	p.overwrite(20)
	p.must(p.servers()[0].Compact(10))
	p.within(4*time.Minute, never)
	return p
}

// overwrite leaves old values in the history.
func (w *world) overwrite(times int) {
	for range times {
		w.must(w.servers()[0].Put("overwritten"))
	}
}

// requireFullHashes waits for ten checks, and limits the full hashes of each member.
func (p *patient) requireFullHashes(most int64) {
	p.t.Helper()
	p.runFor(3 * time.Minute)
	p.within(7*time.Minute, never)
	for _, process := range p.kubelet.processes {
		if n := process.FullHashes(); n > most {
			p.t.Errorf("a member has hashed its database %d times: %s", n, p.summary())
		}
	}
	p.waitFor("all serve", p.isHealed)
	p.verify()
}

func TestFormerLeaderDoesNotHashItsDatabase(t *testing.T) {
	p := newCompactedPatient(t, 1)
	p.deletePod(p.leader())
	p.requireFullHashes(0)
	p.deletePod(p.leader())
	p.requireFullHashes(0)
	p.must(p.servers()[0].Compact(13)) // only two revisions are gone
}

func TestSuccessorOfALeaderDoesNotHashItsDatabase(t *testing.T) {
	p := newCompactedPatient(t, 1)
	p.name = p.leader()
	members := p.members()
	p.requestReplacement(&members[slices.IndexFunc(members, func(m v1alpha2.EtcdMember) bool { return m.Name == p.name })])
	p.awaitSuccessor(repairBound)
	p.requireFullHashes(0)
}

func TestRestartedFollowerDoesNotHashItsDatabaseAndCostsNoHistory(t *testing.T) {
	p := newCompactedPatient(t, 1)
	p.deletePod(p.follower())
	p.requireFullHashes(0)
	p.must(p.servers()[0].Compact(11))
}

func TestFormerLeaderWithLargeValuesLeadsAgainAndDoesNotHashItsDatabase(t *testing.T) {
	p := newCompactedPatient(t, 1000)
	p.deletePod(p.leader())
	p.requireFullHashes(2)
	p.must(p.servers()[0].Compact(11))
}
