//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

var (
	flagFaults   = flag.String("faults", "", "kinds of faults, separated by commas; empty means all")
	flagSeed     = flag.Uint64("seed", 1, "seed of the first fault; each fault has its own seed, increasing by one")
	flagCount    = flag.Int("n", 30, "number of faults")
	flagClusters = flag.Int("worlds", 3, "number of clusters that are tested in parallel")
)

// randomFault is a fault that TestFaultsOnRealKubelets can inject. The cluster must recover from it without help. kind is its name for the
// flag -faults, and doc describes it in the log.
type randomFault struct {
	kind, doc   string
	replacedFor string // reason of the expected replacement; empty if no member may be replaced
	inject      func(w *busyCluster, victim string)
}

var randomFaults = []randomFault{
	{"kill", "kill -9 of a member", "", func(w *busyCluster, victim string) { w.signal(victim, syscall.SIGKILL) }},
	{"kill-all", "kill -9 of all members at once", "", func(w *busyCluster, _ string) {
		w.Expect(bed.SignalAll(w.pods(), "etcd", syscall.SIGKILL)).To(gomega.Succeed())
	}},
	{"freeze", "SIGSTOP of a member for 4 s", "", func(w *busyCluster, victim string) {
		w.signal(victim, syscall.SIGSTOP)
		w.expectNoReplacement(4*time.Second, w.namesOnly(), w.replacements())
		w.signal(victim, syscall.SIGCONT)
	}},
	{"cut-peers", "a member is disconnected from its peers for 4 s", "", func(w *busyCluster, victim string) {
		w.Expect(bed.CutPeers(w.ctx, w.pod(victim))).To(gomega.Succeed())
		w.expectNoReplacement(4*time.Second, w.namesOnly(), w.replacements())
		w.Expect(bed.Heal(w.ctx, w.pod(victim))).To(gomega.Succeed())
	}},
	{"delete-pod", "a Pod is deleted", "", func(w *busyCluster, victim string) { w.deletePod(victim, true) }},
	{"delete-all-pods", "all Pods are deleted at once", "", func(w *busyCluster, _ string) {
		for _, p := range w.pods() {
			w.Expect(testbed.Delete(w.ctx, &p)).To(gomega.Succeed())
		}
	}},
	{"delete-member", "an EtcdMember is deleted", "", func(w *busyCluster, victim string) { w.deleteMembers(victim) }},
	{"delete-all-members", "all EtcdMembers are deleted", "", func(w *busyCluster, _ string) { w.deleteMembers(w.memberNames()...) }},
	{"kill-operator", "the leading operator is killed three times while a member comes back from kill -9", "",
		func(w *busyCluster, victim string) {
			w.signal(victim, syscall.SIGKILL)
			w.killOperators(3)
		}},
	{"pause", "the cluster is paused and resumed", "", func(w *busyCluster, _ string) {
		w.scale(0)
		w.awaitCondition(v1alpha2.ConditionReady, "True Paused")
		w.scale(3)
	}},
	{"wipe", "a volume is emptied", v1alpha2.FailureDataLost, harmVolume(bed.Wipe)},
	{"wipe-kill-operator", "a volume is emptied, and the leading operator is killed three times during the replacement",
		v1alpha2.FailureDataLost, func(w *busyCluster, victim string) {
			w.harmVolume(victim, bed.Wipe)
			w.killOperators(3)
		}},
	{"delete-claim-and-pod", "the claim and the Pod of a member are deleted", claimGone,
		func(w *busyCluster, victim string) { w.deletePVC(victim) }},
	{"flip-wal", "a byte in the write-ahead log is changed", v1alpha2.FailureCorruptLog, harmVolume(bed.FlipLog)},
	{"spoil-db", "the root pages of the database are overwritten", v1alpha2.FailureCorruptDatabase, harmVolume(bed.ScrambleDatabase)},
	{"cut-db", "the database is truncated", v1alpha2.FailureDataLost,
		harmVolume(func(volume string) error { return bed.TruncateDatabase(volume, 16<<10) })},
	{"replace", "a replacement is requested", v1alpha2.FailureRequested,
		func(w *busyCluster, victim string) { w.requestReplacement(victim) }},
}

// TestFaultsOnRealKubelets injects faults one after another into clusters of all minor versions of etcd.
func TestFaultsOnRealKubelets(t *testing.T) {
	for kind := range strings.SplitSeq(*flagFaults, ",") {
		if kind != "" && !slices.ContainsFunc(randomFaults, func(f randomFault) bool { return f.kind == kind }) {
			t.Fatalf("-faults: there is no fault %q on real kubelets; randomFaults lists the kinds", kind)
		}
	}
	seeds := make(chan uint64, *flagCount)
	for i := range uint64(*flagCount) {
		seeds <- *flagSeed + i
	}
	close(seeds)
	for i := range *flagClusters {
		version := []string{"3.6.16", "3.7.5", "3.5.35"}[i%3]
		t.Run(fmt.Sprintf("%d: etcd %s", i+1, version), func(t *testing.T) {
			parallel(t, 3)
			w := newBusyCluster(t, 3, manyReplacements, withVersion(version))
			for seed := range seeds {
				w.injectFault(seed)
			}
			w.stopAndVerify(w.load)
		})
	}
}

// injectFault injects the fault of a seed and verifies that the cluster recovers. If a check fails, the test of this cluster ends.
func (w *busyCluster) injectFault(seed uint64) {
	w.t.Helper()
	s, leads := pickFault(seed)
	victim := follower(w.cluster)
	if leads {
		victim = w.leader()
	}
	w.t.Logf("seed %d: %s at %s: %s", seed, s.kind, victim, s.doc)
	before, recorded := w.identity(), w.replacements()
	s.inject(w, victim)
	if s.replacedFor != "" {
		w.awaitReplaced(victim, s.replacedFor)
	}
	w.awaitRecovered(3)
	if s.replacedFor != "" {
		w.expectSurvivors(before, victim)
	} else {
		w.Expect(w.identity()).To(gomega.Equal(before))
		w.Expect(w.replacements()).To(gomega.Equal(recorded))
	}
}

// awaitRecovered waits until status reports that all is well, and every member has every acknowledged write. Status alone is not
// enough, because it may not reflect the fault yet.
func (w *busyCluster) awaitRecovered(n int) {
	w.t.Helper()
	w.await("the cluster has recovered", func() {
		o := w.get()
		w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("True"))
		w.Expect(o.Status.ReadyMembers).To(gomega.BeEquivalentTo(n))
		w.Expect(w.pods()).To(gomega.HaveLen(n))
		w.verify(w.load)
	})
}

// pickFault returns the fault of a seed, and whether it affects the leader.
func pickFault(seed uint64) (s randomFault, leads bool) {
	some := randomFaults
	if *flagFaults != "" {
		wanted := sets.New(strings.Split(*flagFaults, ",")...)
		some = slices.DeleteFunc(slices.Clone(randomFaults), func(s randomFault) bool { return !wanted.Has(s.kind) })
	}
	source := rand.New(rand.NewPCG(seed, 0))
	return some[source.IntN(len(some))], source.IntN(2) == 0
}

func (w *busyCluster) signal(name string, signal syscall.Signal) {
	w.t.Helper()
	w.Expect(bed.Signal(w.pod(name), "etcd", signal)).To(gomega.Succeed())
}

// deleteMembers deletes EtcdMembers and waits until the operator has recreated them.
func (w *busyCluster) deleteMembers(names ...string) {
	w.t.Helper()
	gone := sets.New[string]()
	for _, name := range names {
		m := w.member(name)
		gone.Insert(string(m.UID))
		w.Expect(testbed.DeleteByHand(w.ctx, m, client.PropagationPolicy("Background"))).To(gomega.Succeed())
	}
	w.await("the EtcdMembers are recreated", func() {
		members := w.members()
		w.Expect(members).To(gomega.HaveLen(3))
		for _, m := range members {
			w.Expect(gone.Has(string(m.UID))).To(gomega.BeFalse())
		}
	})
}

func (w *busyCluster) killOperators(n int) {
	w.t.Helper()
	for range n {
		w.await("the leading operator is killed", func() {
			_, err := testbed.KillOperator(w.ctx)
			w.Expect(err).NotTo(gomega.HaveOccurred())
		})
		time.Sleep(time.Second) // so that the next operator can begin its work
	}
}
