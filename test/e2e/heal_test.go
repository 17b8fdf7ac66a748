//go:build e2e

package e2e

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// manyReplacements allows more replacements per hour than a test needs.
func manyReplacements(o *v1alpha2.EtcdCluster) { o.Spec.MemberReplacement.MaxPerHour = new(int32(50)) }

// manualReplacement lets the operator replace members only on request.
func manualReplacement(o *v1alpha2.EtcdCluster) {
	o.Spec.MemberReplacement.Mode = v1alpha2.ReplacementManual
}

// shortGrace is the shortest value of nodeGrace, in seconds, for tests in which a member must not be replaced. With less, a member that
// misses a few heartbeats on a busy machine could be replaced. A wrong replacement would begin within pastShortGrace.
const (
	shortGrace     = 15
	pastShortGrace = 35 * time.Second
)

// nodeGrace sets the time in seconds after which an unreachable member is replaced.
func nodeGrace(seconds int32) option {
	return func(o *v1alpha2.EtcdCluster) { o.Spec.MemberReplacement.NodeLossGracePeriodSeconds = &seconds }
}

// volumeTTL sets the time in seconds after which the volume of a replaced member is deleted.
func volumeTTL(seconds int64) option {
	return func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.ReplacedVolumeTTLSeconds = &seconds }
}

// busyCluster is a cluster that is written to while a test changes or damages it.
type busyCluster struct {
	*cluster
	load *traffic.Load
}

func newBusyCluster(t *testing.T, size int32, options ...option) *busyCluster {
	t.Helper()
	c := newCluster(t, append([]option{replicas(size)}, options...)...)
	c.awaitReady(size)
	return &busyCluster{c, c.startLoad()}
}

// expectReplacement runs harm, which must lead to the replacement of victim for the given reason. All other members must stay the
// same.
func (w *busyCluster) expectReplacement(victim, reason string, harm func()) {
	w.t.Helper()
	before, size := w.identity(), int32(len(w.memberNames()))
	w.t.Logf("expecting the replacement of %s for %s", victim, reason)
	began := time.Now()
	harm()
	w.awaitReplaced(victim, reason)
	w.awaitReady(size)
	w.t.Logf("recovered from %s after %.1f s", reason, time.Since(began).Seconds())
	w.expectSurvivors(before, victim)
}

// claimGone matches either of two reasons: the operator may notice the missing claim before the Pod is gone.
const claimGone = v1alpha2.FailureVolumeMissing + "|" + v1alpha2.FailureVolumeTerminating

// awaitReplaced waits until status records the replacement and the member is removed. The reason is a regular expression.
func (w *busyCluster) awaitReplaced(victim, reason string) {
	w.t.Helper()
	w.await(victim+" is replaced for "+reason, func() {
		w.Expect(w.replacements()).To(gomega.ContainElement(gomega.MatchRegexp("^" + victim + " (" + reason + ")$")))
		w.Expect(w.memberNames()).NotTo(gomega.ContainElement(victim))
	})
}

// replacements returns the replacements that status records, as "member reason".
func (c *cluster) replacements() (all []string) {
	c.t.Helper()
	for _, r := range c.get().Status.Replacements {
		all = append(all, r.Member+" "+r.Reason)
	}
	return all
}

// expectSurvivors verifies that the cluster has the same members and volumes as before, except that the victims were replaced.
func (w *busyCluster) expectSurvivors(before clusterIdentity, victims ...string) {
	w.t.Helper()
	now := w.identity()
	w.Expect(now.ClusterID).To(gomega.Equal(before.ClusterID))
	w.Expect(now.Members).To(gomega.HaveLen(len(before.Members)))
	for name, id := range before.Members {
		if contains(victims, name) {
			w.Expect(now.Members).NotTo(gomega.HaveKey(name))
			for _, other := range now.Members {
				w.Expect(other).NotTo(gomega.Equal(id), "the new member has the ID of a previous one")
			}
			continue
		}
		w.Expect(now.Members).To(gomega.HaveKeyWithValue(name, id))
		if uid, durable := before.Volumes["data-"+name]; durable {
			w.Expect(now.Volumes).To(gomega.HaveKeyWithValue("data-"+name, uid))
		}
	}
}

func contains(all []string, one string) bool {
	return slices.Contains(all, one)
}

// expectKept verifies that a fault leads to no replacement. It runs harm, watches the cluster for 6 s, and calls the repair function that
// harm returned. Afterwards all members must be the same as before.
func (w *busyCluster) expectKept(harm func() (repair func())) {
	w.t.Helper()
	w.expectKeptFor(6*time.Second, harm)
}

// expectKeptFor is expectKept with another duration, within which a wrong replacement would begin.
func (w *busyCluster) expectKeptFor(during time.Duration, harm func() (repair func())) {
	w.t.Helper()
	before, size, recorded := w.identity(), int32(len(w.memberNames())), w.replacements()
	repair := harm()
	w.expectNoReplacement(during, before, recorded)
	repair()
	w.awaitReady(size)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.Expect(w.replacements()).To(gomega.Equal(recorded))
}

// expectNoReplacement verifies for some time that no replacement begins: the members keep the names in before, and the status lists only
// the replacements in recorded.
func (w *busyCluster) expectNoReplacement(during time.Duration, before clusterIdentity, recorded []string) {
	w.t.Helper()
	w.Consistently(func(g gomega.Gomega) {
		outer := w.Gomega
		w.Gomega = g
		defer func() { w.Gomega = outer }()
		g.Expect(w.replacements()).To(gomega.Equal(recorded))
		g.Expect(w.memberNames()).To(gomega.HaveLen(len(before.Members)))
		for _, name := range w.memberNames() {
			g.Expect(before.Members).To(gomega.HaveKey(name))
		}
	}, during, 500*time.Millisecond).Should(gomega.Succeed())
}

// awaitFailure waits until the status of a member reports a failure.
func (c *cluster) awaitFailure(name, reason string) *v1alpha2.MemberFailure {
	c.t.Helper()
	var failure *v1alpha2.MemberFailure
	c.await(name+" says "+reason, func() {
		failure = c.member(name).Status.Failure
		c.Expect(failure).To(gomega.HaveField("Reason", reason))
	})
	c.t.Logf("%s: %s: %s", name, failure.Reason, failure.Message)
	return failure
}

// harmVolume freezes a member's etcd with SIGSTOP, changes its volume, and kills etcd. The next start of etcd finds the changed data.
func (c *cluster) harmVolume(name string, change func(volume string) error) {
	c.t.Helper()
	pod, volume := c.pod(name), c.volumeDir(name)
	c.Expect(bed.Signal(pod, "etcd", syscall.SIGSTOP)).To(gomega.Succeed())
	c.Expect(change(volume)).To(gomega.Succeed())
	c.Expect(bed.Signal(pod, "etcd", syscall.SIGKILL)).To(gomega.Succeed())
}

// deletePVC deletes the PVC and the Pod of a member. The PVC would otherwise exist as long as the Pod.
func (c *cluster) deletePVC(name string) {
	c.t.Helper()
	c.Expect(testbed.DeleteByHand(c.ctx, c.claim(name))).To(gomega.Succeed())
	c.Expect(testbed.Delete(c.ctx, c.pod(name), client.GracePeriodSeconds(0))).To(gomega.Succeed())
}

func (c *cluster) claim(member string) *corev1.PersistentVolumeClaim {
	c.t.Helper()
	claim := &corev1.PersistentVolumeClaim{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: "data-" + member}, claim)).To(gomega.Succeed())
	return claim
}

// change patches the EtcdCluster.
func (c *cluster) change(set option) {
	c.t.Helper()
	o := c.get()
	before := client.MergeFrom(o.DeepCopy())
	set(o)
	c.Expect(testbed.Patch(c.ctx, o, before)).To(gomega.Succeed())
}

// requestReplacement sets the annotation with which users request a replacement.
func (c *cluster) requestReplacement(name string) {
	c.t.Helper()
	_, err := testbed.Kubectl(c.t, "annotate", "etcdmember", name, "--namespace="+c.namespace, v1alpha2.AnnotationReplace+"=true")
	c.Expect(err).NotTo(gomega.HaveOccurred())
}
