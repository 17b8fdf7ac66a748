//go:build e2e

package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestShardScalesAClusterAndHandsItBackUnderLoad(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t)
	c.awaitReady(3)
	load := c.startLoad()
	shard := c.startShard()
	c.handTo(shard)

	c.scale(2)
	c.Expect(c.awaitReady(2).Status.Shard).To(gomega.Equal(&v1alpha2.ShardStatus{Owner: shard}))

	c.scale(3)
	c.awaitFor(2*time.Minute, "a member joins", func() { c.Expect(c.members()).To(gomega.HaveLen(3)) })
	c.label("shard-")
	c.awaitFor(2*time.Minute, "the default shard has the cluster", func() { c.Expect(c.get().Status.Shard).To(gomega.BeNil()) })
	c.Expect(c.awaitReady(3).Status.Replacements).To(gomega.BeEmpty())
	c.stopAndVerify(load)
}

// This test is not parallel, because it stops the operator.
func TestAdviceForAClusterWithoutAnOperatorEndsItsFindings(t *testing.T) {
	c := newCluster(t, replicas(1))
	c.awaitReady(1)
	c.stopOperator()
	c.followAdvice("OperatorAbsent", func() { c.scaleOperator(2) })

	shard := c.startShard()
	c.stopOperator()
	c.await("only the shard runs", func() { // a terminating operator could still take the cluster
		var pods corev1.PodList
		c.Expect(testbed.List(c.ctx, &pods, client.InNamespace(operatorNamespace))).To(gomega.Succeed())
		c.Expect(pods.Items).To(gomega.HaveLen(1))
	})
	c.handTo(shard)
	c.label("shard=misspelled")
	c.followAdvice("NotSelected", func() { c.label("shard=e2e") })

	c.scaleOperator(2)
	c.label("shard-")
	c.await("the default shard has the cluster", func() { c.Expect(c.get().Status.Shard).To(gomega.BeNil()) })
}

func (c *cluster) label(change string) {
	out, err := testbed.Kubectl(c.t, "-n", c.namespace, "label", "--overwrite", "etcdcluster", c.name, change)
	c.Expect(err).NotTo(gomega.HaveOccurred(), out)
}

// handTo names the new owner itself, because the testbed's operator selects all clusters.
func (c *cluster) handTo(shard string) {
	c.label("shard=e2e")
	owner := client.RawPatch(types.MergePatchType, []byte(`{"status":{"shard":{"owner":"`+shard+`"}}}`))
	c.Expect(testbed.Status().Patch(c.ctx, c.get(), owner)).To(gomega.Succeed())
}

// startShard starts a shard for this namespace with the ServiceAccount of the testbed's operator, and returns its name once it leads.
func (c *cluster) startShard() string {
	leader, _, err := testbed.Leader(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	shard := "e2e-" + string(c.get().UID)[:8]
	named := metav1.ObjectMeta{Namespace: leader.Namespace, Name: shard}
	lease := &coordinationv1.Lease{Namespace: leader.Namespace, Name: shard + "." + v1alpha2.OperatorLease}
	pod := &corev1.Pod{ObjectMeta: named, Spec: leader.Spec}
	pod.Spec.NodeName, pod.Spec.Volumes, pod.Spec.Containers[0].VolumeMounts = "", nil, nil
	pod.Spec.Containers[0].Args = []string{
		"manager", "--leader-elect", "--shard=" + shard, "--cluster-selector=shard=e2e", "--watch-namespace=" + c.namespace,
		"--metrics-bind-address=0", "--protect-definitions=false",
	}
	role := &rbacv1.Role{ObjectMeta: named, Rules: []rbacv1.PolicyRule{{
		APIGroups: []string{coordinationv1.GroupName}, Resources: []string{"leases"}, ResourceNames: []string{lease.Name},
		Verbs: []string{"update"},
	}}}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: named, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: shard},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: leader.Namespace, Name: pod.Spec.ServiceAccountName}},
	}
	for _, o := range []client.Object{lease, role, binding, pod} {
		c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
		c.t.Cleanup(func() { _ = testbed.Delete(context.Background(), o) })
	}
	c.awaitFor(3*time.Minute, "the shard leads", func() {
		c.Expect(testbed.Get(c.ctx, client.ObjectKeyFromObject(lease), lease)).To(gomega.Succeed())
		c.Expect(lease.Spec.HolderIdentity).NotTo(gomega.BeNil())
	})
	return shard
}
