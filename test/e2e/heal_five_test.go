//go:build e2e

package e2e

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestReplacementJoinsBeforeOneOfFiveMembersIsRemoved replaces one of five voters, and then two at once. With one voter lost, etcd allows
// adding a member, so the new one joins first. With two lost, etcd refuses that, so the operator removes both first: three healthy voters
// tolerate another failure, but three healthy voters and a lost one do not.
func TestReplacementJoinsBeforeOneOfFiveMembersIsRemoved(t *testing.T) {
	parallel(t, 6)
	w := newBusyCluster(t, 5, manyReplacements)
	sizes := w.watchMemberCounts()
	victim := w.leader()
	w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })
	least, most := sizes()
	w.Expect(least).To(gomega.BeNumerically(">=", 4), "lowest number of voters in etcd's member list")
	w.Expect(most).To(gomega.Equal(6), "highest number of members in etcd's member list: the new one must join before the lost one is removed")

	sizes = w.watchMemberCounts()
	before, names := w.identity(), w.memberNames()
	victims := []string{names[1], names[3]}
	began := time.Now()
	for _, victim := range victims {
		w.harmVolume(victim, bed.Wipe)
	}
	for _, victim := range victims {
		w.awaitReplaced(victim, v1alpha2.FailureDataLost)
	}
	w.awaitReady(5)
	t.Logf("both members were replaced after %.1f s", time.Since(began).Seconds())
	w.expectSurvivors(before, victims...)
	least, _ = sizes()
	w.Expect(least).To(gomega.BeNumerically(">=", 3), "lowest number of voters in etcd's member list")
	w.stopAndVerify(w.load)
}

// watchMemberCounts reads etcd's member list continuously until the returned function is called. That function returns the lowest
// number of voters and the highest number of members.
func (w *busyCluster) watchMemberCounts() func() (fewestVoters, mostMembers int) {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.ctx)
	fewest, most := 1000, 0
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			if voters, members, ok := w.countMembers(ctx); ok {
				fewest, most = min(fewest, voters), max(most, members)
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	stop := func() (int, int) {
		cancel()
		running.Wait()
		return fewest, most
	}
	w.t.Cleanup(func() { stop() })
	return stop
}

func (w *busyCluster) countMembers(ctx context.Context) (voters, members int, ok bool) {
	all, err := w.endpoints(ctx)
	if err != nil || len(all) == 0 {
		return 0, 0, false
	}
	etcd, err := w.dialer()(all...)
	if err != nil {
		return 0, 0, false
	}
	defer etcd.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	list, err := etcd.MemberList(ctx)
	if err != nil {
		return 0, 0, false
	}
	for _, m := range list.Members {
		if !m.IsLearner {
			voters++
		}
	}
	return voters, len(list.Members), true
}
