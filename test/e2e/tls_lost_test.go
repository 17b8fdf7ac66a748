//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

func (c *cluster) loseSecrets(names ...string) {
	c.t.Helper()
	for _, name := range names {
		secret := &corev1.Secret{Namespace: c.namespace, Name: name}
		c.Expect(testbed.DeleteByHand(c.ctx, secret)).To(gomega.Succeed())
	}
}

func (c *cluster) stopOperator() {
	c.t.Helper()
	c.scaleOperator(0)
	c.t.Cleanup(func() { c.scaleOperator(2) })
	c.await("the operator has stopped", func() { c.Expect(testbed.OperatorPods(c.ctx)).To(gomega.BeEmpty()) })
}

// This test is not parallel, because it stops the operator, whose open connections would outlast the CA.
func TestAdvisedPauseRegainsAccessAfterTheClientCAAndAVoterAreLost(t *testing.T) {
	d := newBucketCluster(t, autoTLS)
	d.awaitReady(3)
	d.archiveTo(d.bucket.Location("main", true))
	load := d.startLoad()
	d.awaitTimeline()
	victim := d.memberNames()[0]

	d.stopOperator()
	d.Expect(bed.CutPeers(d.ctx, d.pod(victim))).To(gomega.Succeed())
	d.Expect(testbed.DeleteByHand(d.ctx, d.claim(victim))).To(gomega.Succeed())
	d.await("the victim has left the Service", func() { d.Expect(d.serviceAddresses()).To(gomega.HaveLen(2)) })
	d.loseSecrets(identity.CASecretName(d.name, identity.ClientPlane), identity.OperatorClientName(d.name))
	d.scaleOperator(2)

	d.awaitNotReady("CertificateRefused", "delete pod "+victim+" && kubectl -n "+d.namespace+" scale etcdcluster/main --replicas=0")
	d.deletePod(victim, false)
	d.scale(0)
	d.awaitCondition(v1alpha2.ConditionReady, "True Paused")
	d.scale(3)
	d.awaitReady(3)
	d.Expect(d.memberNames()).NotTo(gomega.ContainElement(victim))
	d.awaitAcks(load, 20)
	d.stopAndVerify(load)
	d.awaitTimeline()
}

func TestCrashingVersionIsRolledBackAfterThePeerCAIsLost(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, autoTLS)
	w.Expect(testbed.Break(t, "3.7.5", "3.7.8")).To(gomega.Succeed())
	w.change(withVersion("3.7.8"))
	var victim string
	w.await("a member crashes", func() {
		for _, p := range w.pods() {
			if etcd := memberpod.EtcdStatus(&p); etcd != nil && etcd.RestartCount > 0 {
				victim = p.Name
			}
		}
		w.Expect(victim).NotTo(gomega.BeEmpty())
	})
	w.loseSecrets(identity.CASecretName(w.name, identity.PeerPlane), identity.LeafName(victim, identity.PeerPlane))
	w.awaitRolledBack(v1alpha2.FailureCrashing) // the new CA comes first, so another member may try the version again
	w.awaitAcks(w.load, 20)
	w.stopAndVerify(w.load)
}

// loseMembersWith makes a change and deletes n EtcdMembers while the operator is stopped. It returns their UIDs.
func (c *cluster) loseMembersWith(n int, change func()) map[string]bool {
	c.t.Helper()
	c.stopOperator()
	change()
	gone := map[string]bool{}
	for _, m := range c.members()[:n] {
		gone[string(m.UID)] = true
		c.Expect(testbed.DeleteByHand(c.ctx, &m)).To(gomega.Succeed())
	}
	c.await("their Pods are gone", func() { c.Expect(c.pods()).To(gomega.HaveLen(len(c.members()))) })
	c.scaleOperator(2)
	return gone
}

// This test is not parallel, because it stops the operator.
func TestDeletedEtcdMembersReturnWhilePeerTLSChanges(t *testing.T) {
	peerTLS := func(o *v1alpha2.EtcdCluster) {
		o.Spec.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
	}
	w := newBusyCluster(t, 3, peerTLS)
	before := w.identity()
	w.awaitAdopted(before, w.loseMembersWith(3, func() { w.change(noTLS) }))
	w.await("TLS is off", func() { w.Expect(w.get().Status.TLS).To(gomega.BeNil()) })
	w.awaitAdopted(before, w.loseMembersWith(3, func() { w.change(peerTLS) }))
	w.awaitTLSStages(v1alpha2.TLSPlain, v1alpha2.TLSSecured)
	w.awaitAdopted(before, w.loseMembersWith(2, func() { w.loseSecrets(identity.CASecretName(w.name, identity.PeerPlane)) }))
	w.awaitAdopted(before, w.loseMembersWith(3, func() {
		w.change(noTLS)
		w.loseSecrets(identity.CASecretName(w.name, identity.PeerPlane))
		for _, m := range w.members() {
			w.loseSecrets(identity.LeafName(m.Name, identity.PeerPlane))
		}
	}))
	w.await("TLS is off", func() { w.Expect(w.get().Status.TLS).To(gomega.BeNil()) })
	w.awaitAcks(w.load, 20)
	w.stopAndVerify(w.load)
}
