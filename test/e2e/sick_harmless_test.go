//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// pastRemedies is the time within which a wrong remedy would begin, once the operator has noticed a fault.
const pastRemedies = fitness.StaysSlow + 3*fitness.Interval

// expectLeftAlone is expectKeptFor, and also verifies that the operator restarts no member, and takes neither the lead nor clients away.
func (w *busyCluster) expectLeftAlone(during time.Duration, harm func() (repair func())) {
	w.t.Helper()
	pods := w.podUIDs()
	isUntouched := func(g gomega.Gomega) {
		outer := w.Gomega
		w.Gomega = g
		defer func() { w.Gomega = outer }()
		g.Expect(w.replacements()).To(gomega.BeEmpty())
		g.Expect(w.podUIDs()).To(gomega.Equal(pods))
		g.Expect(w.get().Status.LastHandover).To(gomega.BeNil())
		for _, m := range w.members() {
			g.Expect(m.Spec.ClientsFreed).To(gomega.BeNil(), m.Name)
			g.Expect(m.Spec.WithoutClients).To(gomega.BeNil(), m.Name)
		}
	}
	before := w.identity()
	repair := harm()
	w.Consistently(isUntouched, during, time.Second).Should(gomega.Succeed())
	repair()
	w.awaitReady(3)
	w.awaitAllClients()
	isUntouched(w.Gomega)
	w.Expect(w.identity()).To(gomega.Equal(before))
}

// healPods ends the cuts of all members.
func (w *busyCluster) healPods() {
	for _, p := range w.pods() {
		w.Expect(bed.Heal(w.ctx, &p)).To(gomega.Succeed())
	}
}

func TestMembersAreLeftAloneIfAllDisksAreSlow(t *testing.T) {
	parallel(t, 3)
	w := newCluster(t, nodeGrace(shortGrace)).withServiceClients()
	w.expectLeftAlone(pastRemedies, func() func() {
		var repairs []func()
		for _, name := range w.memberNames() {
			repairs = append(repairs, w.slowDisk(name))
		}
		w.awaitCondition(v1alpha2.ConditionMembersSlow, "True SlowDisk: 3 of 3 members are slow")
		return func() {
			for _, repair := range repairs {
				repair()
			}
		}
	})
	w.stopAndVerify(w.load)
}

func TestMembersAreLeftAloneIfAllAreCutOff(t *testing.T) {
	parallel(t, 3)
	w := newCluster(t, nodeGrace(shortGrace)).withServiceClients()
	w.expectLeftAlone(pastRemedies, func() func() {
		for _, p := range w.pods() {
			w.Expect(bed.CutPeers(w.ctx, &p)).To(gomega.Succeed())
		}
		w.awaitCondition(v1alpha2.ConditionAvailable, "False")
		return w.healPods
	})
	w.stopAndVerify(w.load)
}

func TestMembersAreLeftAloneWhileTheOperatorIsDisconnected(t *testing.T) {
	parallel(t, 3)
	w := newCluster(t, nodeGrace(shortGrace)).withServiceClients()
	w.expectLeftAlone(pastRemedies, func() func() {
		for _, name := range w.memberNames() {
			w.Expect(bed.CutPods(w.ctx, w.pod(name), w.otherAddresses(name)...)).To(gomega.Succeed())
		}
		w.awaitCondition(v1alpha2.ConditionReady, "False")
		w.awaitAllClients()
		return w.healPods
	})
	w.stopAndVerify(w.load)
}

func TestManualModeOnlyReportsSickMembers(t *testing.T) {
	parallel(t, 3)
	w := newCluster(t, manualReplacement, nodeGrace(shortGrace)).withServiceClients()
	w.expectLeftAlone(pastRemedies, func() func() {
		victim := w.leader()
		repair := w.slowDisk(victim)
		w.awaitCondition(v1alpha2.ConditionMembersSlow, "True SlowDisk: "+victim)
		return repair
	})
	w.expectLeftAlone(pastShortGrace, func() func() {
		victim := follower(w.cluster)
		w.Expect(bed.CutPeers(w.ctx, w.pod(victim))).To(gomega.Succeed())
		w.awaitNotServing(victim)
		return w.healPods
	})
	w.stopAndVerify(w.load)
}

// TestMembersAreLeftAloneUnderFullLoadWithoutFreeCPU is not parallel, because it takes all processors.
func TestMembersAreLeftAloneUnderFullLoadWithoutFreeCPU(t *testing.T) {
	w := newCluster(t).withServiceClients()
	w.expectLeftAlone(10*time.Minute, func() func() {
		var burners []*bed.Program
		for range 2 * runtime.NumCPU() {
			p, err := testbed.StartProgram(t, w.namespace, "burner", "sh", "-c", "while :; do :; done")
			w.Expect(err).NotTo(gomega.HaveOccurred())
			burners = append(burners, p)
		}
		stop := w.saturate()
		return func() {
			for _, p := range burners {
				p.Output(t) // fails if it has ended early
				p.Kill()
			}
			stop()
		}
	})
	w.stopAndVerify(w.load)
}

// saturate writes and reads as fast as the members answer. It compacts too, so that the database stays below its quota.
func (w *busyCluster) saturate() (stop func()) {
	const writers, compactEvery = 100, 10_000
	ctx, cancel := context.WithCancel(w.ctx)
	etcd, value := w.dialAll(), strings.Repeat("x", 1<<10)
	var running sync.WaitGroup
	for n := range writers {
		running.Go(func() {
			for ctx.Err() == nil { // requests may fail on such a machine
				put, err := etcd.Put(ctx, fmt.Sprintf("load/%d", n), value)
				if err == nil && n == 0 && put.Header.Revision > compactEvery {
					_, _ = etcd.Compact(ctx, put.Header.Revision/compactEvery*compactEvery)
				}
				_, _ = etcd.Get(ctx, "load/", clientv3.WithPrefix(), clientv3.WithLimit(10))
			}
		})
	}
	stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(stop)
	return stop
}
