//go:build e2e

package e2e

import (
	"context"
	"crypto/rand"
	"net/url"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// newRelayedBucket returns a bucket, a TCP relay to it that the test can slow down or block, and a location that Pods reach through this
// relay.
func (c *cluster) newRelayedBucket() (*bed.Bucket, *bed.Relay, v1alpha2.SnapshotLocation) {
	c.t.Helper()
	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	at := store.Location("db", false)
	behind, err := url.Parse(at.S3.Endpoint)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	relay := bed.NewRelay(c.t, behind.Host)
	at.S3.Endpoint = "http://" + relay.Address
	return store, relay, at
}

// awaitAgent waits until exactly one Pod runs a task for a snapshot, and returns the Pod. The task "save" takes the snapshot, and "drill"
// verifies it.
func (c *cluster) awaitAgent(snapshot, task string) *corev1.Pod {
	c.t.Helper()
	pod := &corev1.Pod{}
	c.await("one Pod runs task "+task, func() {
		var pods corev1.PodList
		c.Expect(testbed.List(c.ctx, &pods, client.InNamespace(c.namespace), client.MatchingLabels{
			v1alpha2.LabelSnapshot: snapshot, v1alpha2.LabelSnapshotTask: task,
		})).To(gomega.Succeed())
		running := 0
		for i := range pods.Items {
			if pods.Items[i].Status.Phase == corev1.PodRunning && pods.Items[i].DeletionTimestamp == nil {
				running++
				pod = &pods.Items[i]
			}
		}
		c.Expect(running).To(gomega.Equal(1))
	})
	return pod
}

// cordonNodes cordons nodes. The returned function uncordons them; it runs at the latest when the test ends.
func cordonNodes(t *testing.T, nodes ...string) (open func()) {
	t.Helper()
	for _, node := range nodes {
		if _, err := testbed.Kubectl(t, "cordon", node); err != nil {
			t.Fatal(err)
		}
	}
	open = func() {
		for _, node := range nodes {
			if _, err := testbed.Kubectl(t, "uncordon", node); err != nil {
				t.Error(err)
			}
		}
	}
	t.Cleanup(open)
	return open
}

// This test is not parallel, because it stops a node. The snapshot's Pod runs on that node, and the member that it reads from
// runs on another one.
func TestSnapshotContinuesOnAnotherNodeAfterItsNodeIsLost(t *testing.T) {
	open := cordonNodes(t, "node3")
	c := newCluster(t, replicas(1), manualReplacement) // otherwise the member would move when its node is cordoned
	c.awaitReady(1)
	c.writeMiB(24)
	open()
	store, relay, at := c.newRelayedBucket()
	relay.Slow(256 << 10)
	open = cordonNodes(t, "node1", "node2")
	c.createSnapshot("now", at, nil)
	agent := c.awaitAgent("now", "save")
	c.Expect(agent.Spec.NodeName).To(gomega.Equal("node3"))
	c.await("more than 6 MiB are stored", func() {
		at := c.snapshot("now").Status.Progress
		c.Expect(at).NotTo(gomega.BeNil())
		c.Expect(at.Bytes).To(gomega.BeNumerically(">", 6<<20))
	})
	open()
	restore := killNode(t, "node3")
	relay.Slow(0)

	lastMessage := ""
	c.await("another attempt has stored the snapshot", func() {
		o := c.snapshot("now")
		if ready := meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionReady); ready != nil && ready.Message != lastMessage {
			lastMessage = ready.Message
			t.Logf("%s: %s", ready.Reason, lastMessage)
		}
		keys, err := store.Keys(c.ctx)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		if len(keys) == 0 && o.Status.Phase == v1alpha2.SnapshotComplete {
			t.Fatal("the snapshot is Complete, but nothing is stored")
		}
		c.Expect(o.Status.Phase).To(gomega.Equal(v1alpha2.SnapshotComplete))
		c.Expect(keys).To(gomega.Equal([]string{"db/now.db"}))
	})
	c.Expect(c.snapshot("now").Status.Attempts).To(gomega.BeNumerically(">", 1))
	c.verifySnapshot("now", "Verified")
	restore()
	c.Expect(store.Unfinished(c.ctx)).To(gomega.BeEmpty())
}

// TestKilledVerificationIsRetried interrupts a verification twice: by SIGKILL, so that the process cannot report
// anything, and by deleting its Pod.
func TestKilledVerificationIsRetried(t *testing.T) {
	parallel(t, 1)
	c := newCluster(t, replicas(1), memory)
	c.awaitReady(1)
	c.writeKeys(anonymous)
	store, relay, at := c.newRelayedBucket()
	c.createSnapshot("now", at, nil)
	c.awaitComplete("now")
	for _, way := range []struct {
		name string
		end  func(context.Context, *corev1.Pod) error
	}{
		{"its process is killed", func(_ context.Context, p *corev1.Pod) error { return bed.Signal(p, "etcd-operator", syscall.SIGKILL) }},
		{"its Pod is deleted", func(ctx context.Context, p *corev1.Pod) error {
			return testbed.Delete(ctx, p, client.GracePeriodSeconds(0))
		}},
	} {
		relay.Hold(true)
		request := strconv.FormatInt(time.Now().UnixNano(), 10)
		_, err := testbed.Kubectl(t, "annotate", "etcdsnapshot/now", "--namespace="+c.namespace, "--overwrite",
			v1alpha2.AnnotationVerify+"="+request)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		first := c.awaitAgent("now", "drill")
		c.Expect(way.end(c.ctx, first)).To(gomega.Succeed(), way.name)
		relay.Hold(false)
		c.await("another Pod completes the verification after "+way.name, func() {
			o := c.snapshot("now")
			verified := meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionVerified)
			c.Expect(verified).NotTo(gomega.BeNil())
			t.Logf("%s: %s", verified.Reason, verified.Message)
			c.Expect(o.Status.Phase).To(gomega.Equal(v1alpha2.SnapshotComplete))
			c.Expect(o.Status.Verification.Request).To(gomega.Equal(request))
			c.Expect(verified.Reason).To(gomega.Equal("Verified"))
		})
		c.await("only the last Job remains, for its log", func() {
			var jobs batchv1.JobList
			c.Expect(testbed.List(c.ctx, &jobs, client.InNamespace(c.namespace), client.MatchingLabels{
				v1alpha2.LabelSnapshotTask: "drill",
			})).To(gomega.Succeed())
			c.Expect(jobs.Items).To(gomega.HaveLen(1))
			c.Expect(jobs.Items[0].Status.Succeeded).To(gomega.Equal(int32(1)))
		})
	}
	keys, err := store.Keys(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(keys).To(gomega.Equal([]string{"db/now.db"}))
}

// writeMiB writes this many MiB of random data, as versions of one key.
func (c *cluster) writeMiB(megabytes int) {
	c.t.Helper()
	c.writeMiBAs(anonymous, "a", megabytes)
}

func (c *cluster) writeMiBAs(user account, key string, megabytes int) {
	c.t.Helper()
	noise := make([]byte, 1<<20)
	_, _ = rand.Read(noise)
	c.Expect(c.doAs(user, func(_ context.Context, etcd *clientv3.Client) error {
		for range megabytes {
			if _, err := etcd.Put(c.callContext(), key, string(noise)); err != nil {
				return err
			}
		}
		return nil
	})).To(gomega.Succeed())
}
