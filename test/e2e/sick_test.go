//go:build e2e

package e2e

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const slowSync = 300 * time.Millisecond

// withServiceClients waits for the cluster, and starts clients that each keep one connection to its client Service.
func (c *cluster) withServiceClients() *busyCluster {
	c.t.Helper()
	c.awaitReady(3)
	c.put("service", "serves")
	address := c.clientService().Spec.ClusterIP + ":2379"
	service := func(context.Context) ([]string, error) { return []string{address}, nil }
	w := &busyCluster{c, c.startLoadWith(
		func(ctx context.Context, j *traffic.Journal, prefix string, _ traffic.Endpoints, dial traffic.Dialer) *traffic.Load {
			return traffic.StartLasting(ctx, j, prefix, service, dial)
		})}
	w.awaitAllClients()
	return w
}

// awaitAllClients waits until each client has written some more.
func (w *busyCluster) awaitAllClients() {
	w.t.Helper()
	before := w.load.Clients()
	w.await("all clients write", func() {
		for i, now := range w.load.Clients() {
			w.Expect(now.Acks).To(gomega.BeNumerically(">=", before[i].Acks+5), "client %d", i)
		}
	})
}

// summary returns what the cluster's status says about a member.
func (c *cluster) summary(name string) (found v1alpha2.MemberSummary) {
	c.t.Helper()
	c.Expect(c.get().Status.Members).To(gomega.ContainElement(gomega.HaveField("Name", name), &found))
	return found
}

// awaitNotServing waits until the status reports that a member runs without serving.
func (c *cluster) awaitNotServing(name string) {
	c.t.Helper()
	c.await(name+" is reported as not serving", func() {
		stuck := c.summary(name).NotServing
		c.Expect(stuck).NotTo(gomega.BeNil())
		c.t.Logf("%s does not serve: %s", name, stuck.Cause)
	})
}

// awaitClientsFreed waits until the operator has replaced the Pod of a member, to free its clients.
func (c *cluster) awaitClientsFreed(old *corev1.Pod) {
	c.t.Helper()
	c.await(old.Name+" is restarted to free its clients", func() {
		c.Expect(c.member(old.Name).Spec.ClientsFreed).NotTo(gomega.BeNil())
		c.Expect(c.pod(old.Name).UID).NotTo(gomega.Equal(old.UID))
	})
}

// podFault is a fault that ends with its Pod.
type podFault func(context.Context, *corev1.Pod) error

// expectOneRestart verifies that a fault leads to one restart of the victim, and to nothing else.
func (w *busyCluster) expectOneRestart(victim string, harm podFault) {
	w.t.Helper()
	before, pods, pod, began := w.identity(), w.podUIDs(), w.pod(victim), time.Now()
	w.Expect(harm(w.ctx, pod)).To(gomega.Succeed())
	w.awaitNotServing(victim)
	w.awaitClientsFreed(pod)
	w.t.Logf("%s has a new Pod after %.0f s", victim, time.Since(began).Seconds())
	pods[victim] = w.pod(victim).UID
	w.awaitAllClients()
	w.await(victim+" serves again", func() { w.Expect(w.summary(victim).NotServing).To(gomega.BeNil()) })
	w.awaitReady(3)
	w.Expect(w.member(victim).Spec.ClientsFreed.Times).To(gomega.BeEquivalentTo(1))
	w.Expect(w.podUIDs()).To(gomega.Equal(pods))
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.Expect(w.replacements()).To(gomega.BeEmpty())
}

func TestMemberThatDoesNotServeIsRestartedOnce(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(*busyCluster, *corev1.Pod) error{
		"incoming packets are lost": func(w *busyCluster, p *corev1.Pod) error { return bed.CutIncoming(w.ctx, p) },
		"outgoing packets are lost": func(w *busyCluster, p *corev1.Pod) error { return bed.CutOutgoing(w.ctx, p) },
		"cut from the leader":       func(w *busyCluster, p *corev1.Pod) error { return bed.CutBetween(w.ctx, p, w.pod(w.leader())) },
		"heavy packet loss":         func(w *busyCluster, p *corev1.Pod) error { return bed.LosePackets(w.ctx, p, 50) },
		"the disk hangs":            func(w *busyCluster, p *corev1.Pod) error { return bed.HangDisk(w.t, p) },
	} {
		t.Run(name, func(t *testing.T) {
			parallel(t, 3)
			w := newCluster(t).withServiceClients()
			w.expectOneRestart(follower(w.cluster), func(_ context.Context, p *corev1.Pod) error { return harm(w, p) })
			w.stopAndVerify(w.load)
		})
	}
}

// TestMemberWithTLSAndPasswordsIsRestartedOnceAfterACut has no client certificates. So the operator has to log in, which a member
// without a leader never answers.
func TestMemberWithTLSAndPasswordsIsRestartedOnceAfterACut(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, encryptedOnly, authenticated)
	c.awaitAuth("True")
	c.login.Store(&account{"root", "root-first"})
	w := c.withServiceClients()
	w.expectOneRestart(follower(c), bed.CutPeers)
	w.stopAndVerify(w.load)
}

func TestMemberOnACutNodeIsRestartedAndThenReplacedElsewhere(t *testing.T) {
	parallel(t, 3)
	w := newCluster(t, nodeGrace(shortGrace)).withServiceClients()
	heal := w.expectReplacementAfterACutOnTheNode()
	heal()
	w.awaitRecovered(3)
	w.stopAndVerify(w.load)
}

// TestSpareReplacesAMemberOnACutNode is not parallel, because it adds a node.
func TestSpareReplacesAMemberOnACutNode(t *testing.T) {
	testbed.UseFourNodes(t)
	w := newCluster(t, func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = true }).withServiceClients()
	spare := w.awaitSpare()
	heal := w.expectReplacementAfterACutOnTheNode()
	w.Expect(w.member(spare).Status.IsVoter).To(gomega.BeTrue())
	heal()
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = false })
	w.awaitRecovered(3)
	w.stopAndVerify(w.load)
}

// expectReplacementAfterACutOnTheNode cuts the node of a follower off. The member must be restarted, and then give way to a voter on
// another node.
func (w *busyCluster) expectReplacementAfterACutOnTheNode() (heal func()) {
	w.t.Helper()
	before := w.get().Status
	victim := before.Members[0].Name
	if victim == w.leader() {
		victim = before.Members[1].Name
	}
	pod, pods := w.pod(victim), w.podUIDs()
	heal = testbed.CutPeersOnNode(w.t, pod.Spec.NodeName, w.otherAddresses(victim))
	w.awaitClientsFreed(pod)
	w.awaitAllClients()
	w.awaitReplaced(victim, "NotServing")
	after := w.awaitReady(3).Status
	w.awaitAllClients()
	for _, m := range after.Members {
		w.Expect(w.pod(m.Name).Spec.NodeName).NotTo(gomega.Equal(pod.Spec.NodeName), m.Name)
	}
	delete(pods, victim)
	for name, uid := range pods {
		w.Expect(w.pod(name).UID).To(gomega.Equal(uid), name)
	}
	w.Expect(after.ClusterID).To(gomega.Equal(before.ClusterID))
	w.Expect(w.replacements()).To(gomega.HaveLen(1))
	return heal
}

func TestSlowLeaderLosesTheLeadAndItsClientsUntilItRecovers(t *testing.T) {
	parallel(t, 3)
	w := newCluster(t).withServiceClients()
	before, victim := w.identity(), w.leader()
	pod := w.pod(victim)
	repairDisk := w.slowDisk(victim)
	var handover *v1alpha2.Handover
	w.await("the lead has moved", func() {
		status := w.get().Status
		handover = status.LastHandover
		w.Expect(handover).To(gomega.HaveField("From", victim))
		w.Expect(status.Leader).NotTo(gomega.BeElementOf(victim, ""))
	})
	w.awaitCondition(v1alpha2.ConditionMembersSlow, "True SlowDisk: "+victim)

	t.Log("it leaves the Service, and its clients leave it")
	w.await(victim+" runs again in its Pod", func() {
		container := memberpod.EtcdStatus(w.pod(victim))
		w.Expect(container.LastTerminationState.Terminated).NotTo(gomega.BeNil())
		w.Expect(container.LastTerminationState.Terminated).To(gomega.Satisfy(memberpod.IsRequestedExit))
		w.Expect(container.Started).To(gomega.HaveValue(gomega.BeTrue()))
	})
	w.awaitInService(victim, false)
	w.awaitAllClients()
	for _, c := range w.load.Clients() {
		w.Expect(strconv.FormatUint(c.Member, 16)).NotTo(gomega.Equal(before.Members[victim]))
	}

	t.Log("it gets clients while another member has failed, and the quorum needs its vote")
	other := w.thirdMember(victim, w.leader())
	repairOther := w.makeDataUnreadable(other)
	w.awaitInService(victim, true)
	w.awaitAllClients()
	repairOther()
	w.deletePod(other, true) // otherwise the kubelet would restart it with growing delays
	w.awaitInService(victim, false)

	t.Log("it gets clients when it has recovered")
	repairDisk()
	w.awaitInService(victim, true)
	w.Expect(w.summary(victim).Slow).To(gomega.BeEmpty())
	w.Expect(w.awaitReady(3).Status.LastHandover).To(gomega.Equal(handover))
	w.Expect(w.pod(victim).UID).To(gomega.Equal(pod.UID))
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

func (c *cluster) slowDisk(member string) (repair func()) {
	return testbed.SlowDisk(c.t, client.ObjectKey{Namespace: c.namespace, Name: member}, slowSync)
}

func (c *cluster) thirdMember(first, second string) (third string) {
	c.t.Helper()
	c.Expect(c.memberNames()).To(gomega.ContainElement(gomega.Not(gomega.BeElementOf(first, second)), &third))
	return third
}

// awaitInService waits until the client Service leads to a ready member, or leaves it out.
func (c *cluster) awaitInService(member string, want bool) {
	c.t.Helper()
	c.await("the client Service has "+member+": "+strconv.FormatBool(want), func() {
		var list discoveryv1.EndpointSliceList
		service := client.MatchingLabels{discoveryv1.LabelServiceName: c.name + "-client"}
		c.Expect(testbed.List(c.ctx, &list, client.InNamespace(c.namespace), service)).To(gomega.Succeed())
		isReady := map[string]bool{}
		for _, s := range list.Items {
			for _, e := range s.Endpoints {
				isReady[e.TargetRef.Name] = ptr.Deref(e.Conditions.Ready, false)
			}
		}
		if want {
			c.Expect(isReady).To(gomega.HaveKeyWithValue(member, true))
			return
		}
		c.Expect(isReady).To(gomega.And(gomega.HaveLen(2), gomega.Not(gomega.HaveKey(member))))
	})
}
