//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// TestDeletedEtcdMembersAreRecreated deletes EtcdMembers. The operator recreates them if their volumes still exist,
// and otherwise replaces the member.
func TestDeletedEtcdMembersAreRecreated(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before := w.identity()
	victim := follower(w.cluster)
	claim, m := w.claim(victim), w.member(victim)
	w.Expect(testbed.DeleteByHand(w.ctx, claim)).To(gomega.Succeed())
	w.Expect(testbed.DeleteByHand(w.ctx, m)).To(gomega.Succeed())
	w.await(victim+" is removed from etcd", func() { w.Expect(w.memberIDs()).NotTo(gomega.HaveKey(victim)) })
	w.awaitReady(3)
	w.expectSurvivors(before, victim)

	before, replaced := w.identity(), len(w.replacements())
	for _, which := range []struct {
		claim   string
		names   []string
		cascade metav1.DeletionPropagation
	}{
		{"all of them", w.memberNames(), metav1.DeletePropagationBackground},
		{"one", w.memberNames()[:1], metav1.DeletePropagationForeground},
		{"all, but their Pods keep running", w.memberNames(), metav1.DeletePropagationOrphan},
	} {
		t.Logf("deleting the EtcdMembers: %s", which.claim)
		pods := w.podUIDs()
		uids := map[string]bool{}
		for _, name := range which.names {
			m := w.member(name)
			uids[string(m.UID)] = true
			w.Expect(testbed.DeleteByHand(w.ctx, m, client.PropagationPolicy(which.cascade))).To(gomega.Succeed())
		}
		w.awaitAdopted(before, uids)
		if which.cascade == metav1.DeletePropagationOrphan {
			w.Expect(w.podUIDs()).To(gomega.Equal(pods))
		}
		w.Expect(w.replacements()).To(gomega.HaveLen(replaced))
		w.verify(w.load)
	}
	w.stopAndVerify(w.load)
}

// awaitAdopted waits until new EtcdMembers with the old names exist and own the Pods, and verifies that the members in etcd are the same
// as before. gone has the UIDs of the deleted EtcdMembers.
func (w *busyCluster) awaitAdopted(before clusterIdentity, gone map[string]bool) {
	w.t.Helper()
	w.await("the EtcdMembers are recreated", func() {
		members := w.members()
		w.Expect(members).To(gomega.HaveLen(len(before.Members)))
		for _, m := range members {
			w.Expect(before.Members).To(gomega.HaveKey(m.Name))
			w.Expect(gone).NotTo(gomega.HaveKey(string(m.UID)))
			w.Expect(metav1.IsControlledBy(w.pod(m.Name), &m)).To(gomega.BeTrue(), "owner of Pod "+m.Name)
		}
	})
	w.awaitReady(int32(len(before.Members)))
	w.Expect(w.identity()).To(gomega.Equal(before))
	for _, m := range w.members() {
		w.Expect(m.Status.MemberID).To(gomega.Equal(before.Members[m.Name]))
	}
}
