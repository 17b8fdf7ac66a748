package simulation

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// Each test in this file is a sequence of ordinary events that once ended in an outage, in a stuck cluster or in lost data.

func TestLostMemberAndMemberWithARequestedReplacementAreBothReplaced(t *testing.T) {
	for name, ask := range map[string]func(*world, *v1alpha2.EtcdMember){
		"by annotation": func(w *world, m *v1alpha2.EtcdMember) {
			m.Annotations = map[string]string{v1alpha2.AnnotationReplace: "true"}
			w.must(w.store.Update(t.Context(), m))
		},
		"by deletion of its claim": func(w *world, m *v1alpha2.EtcdMember) { w.deleteUsedPVCOf(m.Name) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			w.createAndSettle(3, "")
			a := w.randomMember()
			ask(w, a)
			w.waitFor("the replacement is recorded", func() bool { return len(w.cluster().Status.Replacements) == 1 })
			w.loseVolumeOf(w.anotherMember(a.Name))
			w.waitFor("both are replaced", func() bool { return w.ready() && len(w.watchdog.memberUIDs) == 5 })
			w.verify()
		})
	}
}

// All Node objects are deleted and created again within seconds. This ends no process.
func TestRecreatedNodeObjectsCauseNoReplacement(t *testing.T) {
	for _, medium := range []v1alpha2.StorageMedium{"", v1alpha2.StorageMediumMemory} {
		w := newWorld(t, 1)
		w.createAndSettle(3, medium)
		w.recordIdentities()
		node := &corev1.Node{}
		w.must(w.store.Get(t.Context(), types.NamespacedName{Name: "node"}, node))
		w.must(w.store.Delete(t.Context(), node))
		for end := w.clock.Now().Add(time.Minute); w.clock.Now().Before(end); {
			w.turn()
			if w.countServing() < 3 {
				t.Fatalf("medium %q: %d of 3 members serve", medium, w.countServing())
			}
		}
		node.ResourceVersion = ""
		w.must(w.store.Create(t.Context(), node))
		w.waitFor("the cluster is ready", w.ready)
		w.verifySameMembers()
	}
}

// The operator crashes after it has given new settings to a member. Before the next operator restarts that member, another one fails.
func TestPendingRestartWaitsWhileAnotherMemberIsDown(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	outdated := w.requestOneRestart()
	w.kubelet.stoppedMember = w.anotherMember(outdated.Name)
	w.deletePod(w.kubelet.stoppedMember)
	w.startOperator()
	w.requireServing(2)
	w.kubelet.stoppedMember = ""
	w.waitFor("all members are restarted", w.ready)
	w.verify()
}

// As above, but the other member loses its data and is removed from etcd. Two voters are left, and both are needed until the replacement
// votes.
func TestPendingRestartWaitsForAReplacement(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	outdated := w.requestOneRestart()
	w.startOperator()
	w.kubelet.startDelay = 5 * time.Second
	w.loseVolumeOf(w.anotherMember(outdated.Name))
	w.requireServing(2)
	w.waitFor("all members are restarted", w.ready)
	w.verify()
}

// A member gets new settings, but cannot be restarted yet. Then the change is reverted, so no restart is needed.
func TestRevertedChangeCausesNoRestart(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	outdated := w.requestOneRestart()
	before := &corev1.Pod{}
	w.must(w.store.Get(t.Context(), client.ObjectKeyFromObject(outdated), before))
	w.kubelet.stoppedMember = w.anotherMember(outdated.Name)
	w.deletePod(w.kubelet.stoppedMember)
	w.startOperator()
	w.requireServing(2)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.ImagePullSecrets = nil })
	w.requireServing(2)
	w.kubelet.stoppedMember = ""
	w.waitFor("all members are ready", w.ready)
	after := &corev1.Pod{}
	if w.must(w.store.Get(t.Context(), client.ObjectKeyFromObject(outdated), after)); after.UID != before.UID {
		t.Errorf("%s was restarted without a reason", outdated.Name)
	}
}

// A leader can count a restarted peer as inactive permanently, although they replicate. It then refuses every new member.
func TestClusterGrowsAlthoughItsLeaderMisjudgesAPeer(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.etcd.Inject(func(c etcdfake.Call) etcdfake.Fault {
		if c.Method == "AddLearner" && strings.Contains(c.Endpoint, "//"+w.leader()+".") {
			return etcdfake.Fault{Err: etcd.ErrUnhealthyCluster}
		}
		return w.faults.failCall(c)
	})
	w.scale(5)
	w.waitFor("five members serve", func() bool { return w.countServing() == 5 && w.ready() })
	w.verify()
}

// The volume of a new member is rejected. Meanwhile another member is lost. Its replacement must not wait for the volume.
func TestLearnerWithoutAVolumeDoesNotBlockReplacements(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(5, "")
	w.validate = func(o client.Object) error {
		if _, claim := o.(*corev1.PersistentVolumeClaim); claim {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumeclaims"}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
	count := func(learner bool) (n int) {
		list, _ := w.memberList()
		for _, m := range list.Members {
			if m.Learner == learner {
				n++
			}
		}
		return n
	}
	first := w.randomMember().Name
	w.loseVolumeOf(first)
	w.waitFor("a learner joins", func() bool { return count(true) == 1 })
	w.loseVolumeOf(w.anotherMember(first))
	w.waitFor("both lost members are removed from etcd", func() bool { return count(false) == 3 })
	w.validate = nil
	w.waitFor("the cluster has recovered", w.ready)
	w.verify()
}

// A grant is the permission to start once on an empty volume. A stored EtcdMember may have no record of its grant, which then counts
// as unused. So a member that had not started before the upgrade of the operator may still start.
func TestMembersCanStillStartAfterAnOperatorUpgrade(t *testing.T) {
	w := newWorld(t, 1)
	rejected := ""
	w.validate = func(o client.Object) error {
		if _, pod := o.(*corev1.Pod); pod && (rejected == "" && w.countPods() == 2 || rejected == o.GetName()) {
			rejected = o.GetName()
			return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, rejected, errors.New("exceeded quota"))
		}
		return nil
	}
	w.create(3, "")
	w.waitFor("two members have formed the cluster", func() bool {
		return w.cluster().Status.ClusterID != "" && w.countServing() == 2 && rejected != ""
	})
	m := &v1alpha2.EtcdMember{}
	w.must(w.store.Get(t.Context(), types.NamespacedName{Namespace: namespace, Name: rejected}, m))
	m.Status.Grant = nil
	w.must(w.store.Status().Update(t.Context(), m))
	w.startOperator()
	w.validate = nil
	w.waitFor("the third member joins", w.ready)
	if len(w.watchdog.memberUIDs) != 3 {
		t.Errorf("%d members were created, want 3", len(w.watchdog.memberUIDs))
	}
}

// A user deletes an EtcdMember and its PVC, and creates the same EtcdMember again from a copy. Meanwhile etcd still lists it as a voter.
func TestReappliedEtcdMemberDoesNotStartWithoutData(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.Mode = v1alpha2.ReplacementManual })
	w.waitFor("replacements are manual", w.ready)
	m := w.randomMember()
	w.watchdog.membersDeleted = true
	w.must(w.store.Delete(t.Context(), m))
	w.collectGarbage(t.Context())
	w.kubelet.sync(t.Context())
	w.deleteUnusedPVCOf(m.Name)
	for range 100 {
		w.turn()
	}
	copied := &v1alpha2.EtcdMember{Spec: m.Spec,
		Namespace: m.Namespace, Name: m.Name, Labels: m.Labels, Annotations: m.Annotations, OwnerReferences: m.OwnerReferences}
	w.must(w.store.Create(t.Context(), copied))
	// The watchdog checks that the member does not start.
	w.waitFor("the status reports the lost data", func() bool { return w.reason() == "ReplacementManual" })
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.Mode = "" })
	w.waitFor("the member is replaced", w.ready)
	w.verify()
}

// The status is lost, and also the volume of the member that formed the cluster. This member must not form a second cluster.
func TestClusterIsNotFormedTwice(t *testing.T) {
	w := newWorld(t, 1)
	w.restore(3)
	w.waitFor("the cluster is ready", func() bool { return w.ready() && w.cluster().Status.Template != nil })
	for range 100 {
		w.turn()
	}
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	for _, m := range w.members() {
		if !m.Spec.Bootstrap {
			continue
		}
		m.Status = v1alpha2.EtcdMemberStatus{}
		w.must(w.store.Status().Update(t.Context(), &m))
		claim := w.claimOf(m.Name)
		w.deletePod(m.Name)
		w.etcd.Wipe(string(claim.UID))
		delete(w.kubelet.markers, claim.UID)
		delete(w.kubelet.prepared, claim.UID)
		for range 5 { // the controller for members runs first
			w.syncCache()
			w.reconcile(t.Context(), w.memberReconciler, client.ObjectKeyFromObject(&m))
		}
	}
	w.waitFor("the member is replaced", func() bool { return w.ready() && len(w.watchdog.memberUIDs) == 4 })
	w.verify()
}

// etcd raises the alarm CORRUPT half an hour after diverged data was repaired. The comparison of the members' data from that time says
// nothing about the new alarm, so the operator must wait for a new comparison.
func TestOlderComparisonDoesNotDisarmAnAlarm(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	list, _ := w.memberList()
	agree := func() {
		c, now := w.cluster(), metav1.NewTime(w.clock.Now())
		c.Status.Consistency = &v1alpha2.ConsistencyCheck{CheckedAt: now, Verdict: v1alpha2.ConsistencyAgreed}
		for _, m := range list.Members {
			c.Status.Consistency.Compared = append(c.Status.Consistency.Compared, observe.FormatID(m.ID))
		}
		c.Status.Replacements = []v1alpha2.ReplacementRecord{{Member: "demo-gone", Reason: v1alpha2.FailureDataDiverged, Time: now}}
		w.must(w.store.Status().Update(t.Context(), c))
	}
	agree()
	w.clock.Step(30 * time.Minute)
	w.must(w.kubelet.processes[0].RaiseFor(0, etcd.AlarmCorrupt))
	for range 20 {
		w.syncCache()
		w.reconcile(t.Context(), w.clusterReconciler, demo)
		if w.reason() != "ComparingData" {
			t.Fatalf("%s: %s", w.reason(), w.message())
		}
	}
	w.clock.Step(time.Minute)
	agree()
	w.waitFor("the alarm is cleared", w.ready)
}

// Members in memory get new settings by being replaced. The operator is down for twelve minutes while the first new member joins. This
// delay must not count as a failure of the settings.
func TestOperatorDowntimeDoesNotFailTheRollout(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, v1alpha2.StorageMediumMemory)
	w.setPullSecret("registry")
	w.waitFor("a new member may start", func() bool {
		for _, m := range w.members() {
			if !m.Spec.Bootstrap && m.Spec.InitialCluster != "" {
				return true
			}
		}
		return false
	})
	w.clock.Step(12 * time.Minute)
	w.startOperator()
	w.waitFor("all members have the settings", w.ready)
	w.verify()
}

// The status of a paused cluster is lost, for example because a backup was restored. All volumes exist.
func TestPausedClusterResumesWithoutItsStatus(t *testing.T) {
	w := newWorld(t, 1)
	pausedCluster(w)
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	w.waitFor("the cluster is paused", w.ready)
	w.scale(3)
	w.waitFor("the cluster resumes", w.ready)
	w.verifySameMembers()
}

// An EtcdMember is deleted as soon as etcd lists it as a voter. At this time its volume is already annotated with the member ID.
func TestVoterIsIdentifiedByItsVolumeImmediately(t *testing.T) {
	for _, n := range []int32{2, 3} {
		w := newWorld(t, 1)
		w.createAndSettle(1, "")
		w.scale(n)
		w.waitFor("the last member votes", func() bool {
			list, known := w.memberList()
			return known && len(list.Members) == int(n) && !list.Members[n-1].Learner
		})
		list, _ := w.memberList()
		w.watchdog.membersDeleted = true
		w.must(w.store.Delete(t.Context(), &v1alpha2.EtcdMember{
			Namespace: namespace, Name: list.Members[n-1].Name,
		}))
		w.collectGarbage(t.Context())
		w.kubelet.sync(t.Context())
		w.waitFor("the EtcdMember exists again", w.ready)
		if len(w.watchdog.memberUIDs) != int(n) {
			t.Errorf("%d members were created, want %d", len(w.watchdog.memberUIDs), n)
		}
		w.verify()
	}
}

// The Pod of a learner is evicted shortly before the promotion. It answers until it stops, and then loses any data in memory.
func TestStoppingLearnerIsNotPromoted(t *testing.T) {
	for _, medium := range []v1alpha2.StorageMedium{"", v1alpha2.StorageMediumMemory} {
		w := newWorld(t, 1)
		w.createAndSettle(1, medium)
		w.scale(3)
		pod := &corev1.Pod{}
		w.waitFor("the Pod and the volume of a learner are annotated with its ID", func() bool {
			list, _ := w.memberList()
			i := slices.IndexFunc(list.Members, func(m etcd.Member) bool { return m.Learner && m.Name != "" })
			if i < 0 {
				return false
			}
			w.must(w.store.Get(t.Context(), types.NamespacedName{Namespace: namespace, Name: list.Members[i].Name}, pod))
			return pod.Annotations[v1alpha2.AnnotationMemberID] != "" &&
				(medium != "" || w.claimOf(pod.Name).Annotations[v1alpha2.AnnotationMemberID] != "")
		})
		pod.Finalizers = []string{claimProtection}
		w.must(w.store.Update(t.Context(), pod))
		w.must(w.store.Delete(t.Context(), pod))
		for range 50 {
			w.turn()
		}
		w.must(w.store.Get(t.Context(), client.ObjectKeyFromObject(pod), pod))
		pod.Finalizers = nil
		w.must(w.store.Update(t.Context(), pod))
		w.kubelet.sync(t.Context())
		if w.countServing() == 0 {
			t.Errorf("medium %q: no member serves any more", medium)
		}
		w.waitFor("the cluster has grown", w.ready)
		w.verify()
	}
}

// A new member has just become a voter, and the operator crashes. The PodDisruptionBudget must already protect the larger quorum.
func TestDisruptionBudgetCountsNewVotersImmediately(t *testing.T) {
	for _, n := range []int32{1, 3} {
		w := newWorld(t, 1)
		w.createAndSettle(n, v1alpha2.StorageMediumMemory)
		w.setPullSecret("registry")
		w.waitFor("there is one more voter", func() bool {
			list, _ := w.memberList()
			return len(list.Members) == int(n)+1 && !slices.ContainsFunc(list.Members, func(m etcd.Member) bool { return m.Learner })
		})
		budget := &policyv1.PodDisruptionBudget{}
		w.must(w.store.Get(t.Context(), demo, budget))
		if keeps, need := budget.Spec.MinAvailable.IntValue(), quorum.Size(int(n)+1); keeps < need {
			t.Errorf("there are %d voters, and the budget keeps %d of them, want %d", n+1, keeps, need)
		}
	}
}

// The only member needs a restart for TLS between members, and two more are wanted moments later. The restart comes first, because a
// learner could not reach the member before it.
func TestSingleMemberGrowsWhilePeerTLSChanges(t *testing.T) {
	for turns := 0; turns < 30; turns += 4 {
		w := newWorld(t, uint64(turns))
		w.simulateTLS()
		w.createWithPlaintextPeers(1)
		for _, wanted := range []*v1alpha2.EtcdClusterTLS{{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}, noTLS()} {
			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = wanted })
			for range turns {
				w.turn()
			}
			w.scale(3)
			w.waitFor("three members are ready", w.ready)
			w.scale(1)
			w.waitFor("one member is ready", w.ready)
		}
		w.verify()
	}
}
