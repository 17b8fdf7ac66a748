//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// waitLimit is the timeout for everything that is expected to happen. It is long because a slow machine is no failure, and it
// costs nothing if all is well.
const waitLimit = 10 * time.Minute

// cluster is an EtcdCluster under test. During await, the embedded Gomega is replaced by the one of Eventually, so that a failed c.Expect
// leads to a retry instead of ending the test.
type cluster struct {
	gomega.Gomega
	t         *testing.T
	ctx       context.Context
	namespace string
	name      string
	secured   atomic.Bool             // clients use TLS
	login     atomic.Pointer[account] // of clients, if they need a password
}

// option changes an EtcdCluster, before its creation or in a later patch.
type option func(*v1alpha2.EtcdCluster)

func replicas(n int32) option { return func(c *v1alpha2.EtcdCluster) { c.Spec.Replicas = &n } }

// memory keeps data in memory. The volume must have room for etcd's write-ahead log, which has segments of 64 MB and allocates
// the next one in advance.
func memory(c *v1alpha2.EtcdCluster) {
	c.Spec.Storage = v1alpha2.StorageSpec{Medium: v1alpha2.StorageMediumMemory, Size: resource.MustParse("512Mi")}
}

// newCluster creates a cluster of three small members in its own namespace, and checks its invariants until the test ends.
func newCluster(t *testing.T, options ...option) *cluster {
	t.Helper()
	return newClusterIn(t, testbed.Namespace(t), "main", options...)
}

func newClusterIn(t *testing.T, namespace, name string, options ...option) *cluster {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: namespace, name: name}
	c.create(options...)
	c.watchInvariants()
	return c
}

func (c *cluster) create(options ...option) {
	c.t.Helper()
	o := &v1alpha2.EtcdCluster{
		Namespace: c.namespace, Name: c.name,
		Spec: v1alpha2.EtcdClusterSpec{
			Version: etcdVersion,
			// etcd's quota depends on this size, but the default StorageClass does not enforce it.
			Storage: v1alpha2.StorageSpec{Size: resource.MustParse("1Gi")},
			Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
				corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("32Mi"),
			}},
		},
	}
	for _, set := range options {
		set(o)
	}
	if o.Spec.MemberReplacement.NodeLossGracePeriodSeconds != nil {
		refuseInQuickSuite(c.t, "a grace period, which a busy machine may exceed")
	}
	c.secured.Store(o.Spec.TLS != nil && o.Spec.TLS.Client != nil)
	c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
}

func (c *cluster) get() *v1alpha2.EtcdCluster {
	c.t.Helper()
	o := &v1alpha2.EtcdCluster{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, o)).To(gomega.Succeed())
	return o
}

// selectOwn selects the objects that have this cluster's label.
func (c *cluster) selectOwn() []client.ListOption {
	return []client.ListOption{client.InNamespace(c.namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.name}}
}

// selectMembers selects the Pods of members. It leaves out the Pod in which the operator tries new settings before a rollout.
func (c *cluster) selectMembers() []client.ListOption {
	return append(c.selectOwn(), client.MatchingLabels{v1alpha2.LabelCluster: c.name, "app.kubernetes.io/component": "member"})
}

// members returns the EtcdMembers, oldest first.
func (c *cluster) members() []v1alpha2.EtcdMember {
	c.t.Helper()
	var list v1alpha2.EtcdMemberList
	c.Expect(testbed.List(c.ctx, &list, c.selectOwn()...)).To(gomega.Succeed())
	slices.SortFunc(list.Items, func(a, b v1alpha2.EtcdMember) int { return cmp.Compare(ordinal(&a), ordinal(&b)) })
	return list.Items
}

func ordinal(o client.Object) int {
	n, _ := strconv.Atoi(o.GetLabels()[v1alpha2.LabelOrdinal])
	return n
}

func (c *cluster) member(name string) *v1alpha2.EtcdMember {
	c.t.Helper()
	m := &v1alpha2.EtcdMember{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, m)).To(gomega.Succeed())
	return m
}

func (c *cluster) memberNames() (names []string) {
	c.t.Helper()
	for _, m := range c.members() {
		names = append(names, m.Name)
	}
	return names
}

func (c *cluster) pods() []corev1.Pod {
	c.t.Helper()
	var list corev1.PodList
	c.Expect(testbed.List(c.ctx, &list, c.selectMembers()...)).To(gomega.Succeed())
	return list.Items
}

func (c *cluster) pod(name string) *corev1.Pod {
	c.t.Helper()
	p := &corev1.Pod{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, p)).To(gomega.Succeed())
	return p
}

// deletePod deletes a Pod. If comesBack is true, it waits until a new Pod has the name; otherwise it waits until the Pod is gone.
func (c *cluster) deletePod(name string, comesBack bool) {
	c.t.Helper()
	old := c.pod(name)
	c.Expect(testbed.Delete(c.ctx, old)).To(gomega.Succeed())
	c.await("Pod "+name+" is gone", func() {
		now := &corev1.Pod{}
		err := testbed.Get(c.ctx, client.ObjectKeyFromObject(old), now)
		if comesBack {
			c.Expect(err).NotTo(gomega.HaveOccurred())
			c.Expect(now.UID).NotTo(gomega.Equal(old.UID))
			return
		}
		c.Expect(apierrors.IsNotFound(err) || now.UID != old.UID).To(gomega.BeTrue())
	})
}

func (c *cluster) claims() []corev1.PersistentVolumeClaim {
	c.t.Helper()
	var list corev1.PersistentVolumeClaimList
	c.Expect(testbed.List(c.ctx, &list, c.selectOwn()...)).To(gomega.Succeed())
	return list.Items
}

// await waits until check passes. If it never does, the test fails and prints the description "what" and the last failed expectation.
func (c *cluster) await(what string, check func()) {
	c.t.Helper()
	c.awaitFor(waitLimit, what, check)
}

func (c *cluster) awaitFor(limit time.Duration, what string, check func()) {
	c.t.Helper()
	outer := c.Gomega
	c.Eventually(func(g gomega.Gomega) {
		c.Gomega = g
		defer func() { c.Gomega = outer }()
		defer failOnCrash(g)
		check()
	}).WithContext(c.ctx).WithTimeout(limit).WithPolling(500*time.Millisecond).Should(gomega.Succeed(), what)
}

// failOnCrash turns a nil pointer or a bad index into a failed check, instead of the end of the whole suite. While a test waits, Pods come
// and go, and their status is incomplete.
func failOnCrash(g gomega.Gomega) {
	switch cause := recover().(type) {
	case nil:
	case runtime.Error:
		g.Expect(cause).NotTo(gomega.HaveOccurred(), string(debug.Stack()))
	default: // this is how Gomega ends a failed check
		panic(cause)
	}
}

// awaitReady waits until the cluster is Ready and Available with n ready members.
func (c *cluster) awaitReady(n int32) *v1alpha2.EtcdCluster {
	c.t.Helper()
	var o *v1alpha2.EtcdCluster
	began := time.Now()
	c.await(fmt.Sprintf("cluster is Ready with %d members", n), func() {
		o = c.get()
		c.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("True"))
		c.Expect(condition(o, v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("True"))
		c.Expect(o.Status.ReadyMembers).To(gomega.Equal(n))
	})
	c.t.Logf("%s: %d members are ready after waiting %.1f s", c.name, n, time.Since(began).Seconds())
	return o
}

// condition formats a condition as "Status Reason: message". It returns an empty string if the condition is missing, and "stale
// Reason" if it belongs to an earlier spec.
func condition(o *v1alpha2.EtcdCluster, kind string) string {
	is := meta.FindStatusCondition(o.Status.Conditions, kind)
	if is == nil {
		return ""
	}
	if is.ObservedGeneration != o.Generation || o.Status.ObservedGeneration != o.Generation {
		return "stale " + is.Reason
	}
	return fmt.Sprintf("%s %s: %s", is.Status, is.Reason, is.Message)
}

// scale changes spec.replicas with kubectl scale.
func (c *cluster) scale(n int) {
	c.t.Helper()
	_, err := testbed.Kubectl(c.t, "scale", "etcdcluster/"+c.name, "--namespace="+c.namespace, "--replicas="+strconv.Itoa(n))
	c.Expect(err).NotTo(gomega.HaveOccurred())
}

// endpoints returns the client addresses of all members whose Pods have an IP.
func (c *cluster) endpoints(ctx context.Context) ([]string, error) {
	var list corev1.PodList
	if err := testbed.List(ctx, &list, c.selectMembers()...); err != nil {
		return nil, err
	}
	var all []string
	for _, p := range list.Items {
		if p.Status.PodIP != "" {
			all = append(all, endpoint(&p))
		}
	}
	return all, nil
}

func endpoint(p *corev1.Pod) string { return net.JoinHostPort(p.Status.PodIP, "2379") }

// startLoad starts writing until it is stopped or the test ends.
func (c *cluster) startLoad() *traffic.Load {
	c.t.Helper()
	return c.startLoadWith(traffic.Start)
}

func (c *cluster) startLoadWith(start traffic.Starter) *traffic.Load {
	c.t.Helper()
	j, err := traffic.NewJournal(filepath.Join(c.t.TempDir(), "journal"))
	c.Expect(err).NotTo(gomega.HaveOccurred())
	l := start(c.ctx, j, "journal/", c.endpoints, c.dialer())
	c.t.Cleanup(func() {
		_ = l.Stop() // stopAndVerify has reported its errors, unless the test failed earlier
		j.Close()
	})
	c.awaitAcks(l, 20)
	return l
}

// awaitAcks waits for n more acknowledged writes.
func (c *cluster) awaitAcks(l *traffic.Load, n int) {
	c.t.Helper()
	want := l.Journal.Acks() + n
	c.await(fmt.Sprintf("%d more writes are acknowledged", n), func() {
		c.Expect(l.Journal.Acks()).To(gomega.BeNumerically(">=", want))
	})
}

// stopAndVerify stops the load and verifies that no acknowledged write was lost.
func (c *cluster) stopAndVerify(l *traffic.Load) {
	c.t.Helper()
	c.Expect(l.Stop()).To(gomega.Succeed())
	c.verify(l)
	gap := l.Journal.LongestGap()
	c.t.Logf("%s: %d writes acknowledged, %d unanswered, longest gap %d ms at %s",
		c.name, l.Journal.Acks(), l.Journal.Unanswered(), gap.Took.Milliseconds(), gap.From.Format("15:04:05.000"))
}

// verify checks that every member has all acknowledged writes, and that all members have the same data.
func (c *cluster) verify(l *traffic.Load) {
	c.t.Helper()
	c.await("every member has every acknowledged write", func() {
		all, err := c.endpoints(c.ctx)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.Expect(all).NotTo(gomega.BeEmpty())
		for _, e := range all {
			c.failOnVerdict(l.Verify(c.ctx, e), "journal on "+e)
		}
		c.failOnVerdict(traffic.SameData(c.ctx, c.dialer(), all), "data of all members")
	})
}

// failOnVerdict ends the test at once if err is a traffic.Verdict, which means that data is lost or differs. Other errors mean that a
// member did not answer; inside await they lead to a retry.
func (c *cluster) failOnVerdict(err error, what string) {
	c.t.Helper()
	if verdict, ok := errors.AsType[traffic.Verdict](err); ok {
		c.t.Fatalf("%s: %v", what, verdict)
	}
	c.Expect(err).NotTo(gomega.HaveOccurred(), what)
}
