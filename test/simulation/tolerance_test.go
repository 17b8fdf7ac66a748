package simulation

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// stayingVoters returns the names of the voters that are not marked as leaving.
func (w *world) stayingVoters() (names []string) {
	for _, m := range stored[*v1alpha2.EtcdMember](w) {
		if m.Status.IsVoter && m.Spec.Removal == nil {
			names = append(names, m.Name)
		}
	}
	return names
}

// checkTolerance requires that planned work never lowers the number of failures that the cluster tolerates, unless the spec asks for fewer
// members or a recovery, or the successor has no room. before is the result of stayingVoters before the last reconcile pass.
func (d *watchdog) checkTolerance(w *world, before []string) {
	d.t.Helper()
	after := w.stayingVoters()
	if d.disabled || len(after) >= len(before) || intent.IsStoppingMembers(w.cluster()) {
		return
	}
	c := w.cluster()
	list, known := w.memberList()
	voters := len(slices.DeleteFunc(list.Members, func(m etcd.Member) bool { return m.Learner }))
	allServe := known && voters == len(before) && int(c.Status.ReadyMembers) == voters && !slices.ContainsFunc(before, w.failsClients)
	isExempt := slices.ContainsFunc(w.members(), func(m v1alpha2.EtcdMember) bool {
		f := m.Status.Failure
		return m.DeletionTimestamp != nil || // version 0.5 of the operator may have begun to remove it
			f != nil && (m.Status.IsVoter || f.Reason == v1alpha2.FailureUnschedulable || f.Reason == v1alpha2.FailurePodRefused)
	})
	hasDiverged := c.Status.Consistency != nil && len(c.Status.Consistency.Diverged) > 0
	if allServe && !isExempt && !hasDiverged && quorum.Tolerance(len(after)) < quorum.Tolerance(min(voters, int(*c.Spec.Replicas))) {
		d.t.Fatalf("the voters %v serve, and only %v stay: %s", before, after, w.describe())
	}
}

// failsClients asks the process of a member, because a failed write leaves the status behind.
func (w *world) failsClients(member string) bool {
	return !slices.ContainsFunc(w.kubelet.processes, func(p *process) bool {
		return p.Exited() == nil && p.Ready() && w.podByUID(p.pod).Name == member
	})
}

func (w *world) requestAnyReplacement() {
	m := w.randomMember()
	metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationReplace, "true")
	w.must(w.store.Update(w.t.Context(), m))
}

// Four voters need three. So the cluster has to get over the loss of any one of them before the old member has left.
func TestClusterSurvivesALossWhileOldAndNewMemberVote(t *testing.T) {
	start := newWorld(t, 1)
	runningOnThreeNodes(3)(start)
	start.requestAnyReplacement()
	start.waitFor("four members vote", func() bool { return len(start.stayingVoters()) == 4 })
	for _, lost := range start.stayingVoters() {
		t.Run(lost, func(t *testing.T) {
			w := start.fork(t, fault{kind: noFault})
			w.kubelet.find(w.podOf(lost).UID).Stop()
			w.etcd.Wipe(string(w.claimOf(lost).UID))
			w.waitFor("three members are left", func() bool {
				return w.ready() && len(w.members()) == 3 && !slices.Contains(w.stayingVoters(), lost)
			})
			w.verify()
		})
	}
}
