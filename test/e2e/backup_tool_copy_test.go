//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestNothingInACopiedNamespaceLeadsToTheOriginal restores a namespace beside its original, as a tool that ignores Velero's label would.
func TestNothingInACopiedNamespaceLeadsToTheOriginal(t *testing.T) {
	parallel(t, 2)
	d := newBucketCluster(t, replicas(1), autoTLS, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, SignedTokens: &v1alpha2.SignedTokens{}}
	})
	d.Expect(testbed.Create(d.ctx, &corev1.Secret{
		Namespace: d.namespace, Name: "app", Labels: map[string]string{v1alpha2.LabelClientCertificateOf: d.name}})).To(gomega.Succeed())
	d.awaitCondition(v1alpha2.ConditionAvailable, "True QuorumHealthy")
	d.archiveTo(d.bucket.Location("main", false))
	d.awaitTimeline()

	back := d.copyNamespace()
	back.awaitCondition(v1alpha2.ConditionReady, "False ClusterFromBackup")
	back.awaitFor(2*time.Minute, "the addresses, keys and agents of the original are gone", func() {
		ofOriginal := v1alpha2.LabelClusterUID + "=" + string(d.get().UID)
		names, err := testbed.Kubectl(t, "-n", back.namespace, "get", "configmaps,secrets,pods", "-l", ofOriginal, "-o", "name")
		back.Expect(err).NotTo(gomega.HaveOccurred())
		back.Expect(names).NotTo(gomega.MatchRegexp(`secret/|pod/|-connection`))
		for key, value := range d.dataOfSecret("app") {
			back.Expect(string(back.dataOfSecret("app")[key]) == string(value)).To(gomega.BeFalse(), "the client keeps its %s", key)
		}
	})

	back.restoreFromBucket(d.bucket.Location("main", false))
	back.awaitCondition(v1alpha2.ConditionAvailable, "True QuorumHealthy")
	back.await("clients get the address of the copy", func() {
		connection := &corev1.ConfigMap{}
		back.Expect(testbed.Get(d.ctx, client.ObjectKey{Namespace: back.namespace, Name: "main-connection"}, connection)).To(gomega.Succeed())
		back.Expect(connection.Data["service"]).To(gomega.ContainSubstring(back.namespace))
	})
	back.awaitArchiveReason("PrefixOfOriginal", 0)
	back.Expect(back.podsOfSchedule()).To(gomega.BeEmpty())
	back.Expect(d.bucket.Keys(d.ctx)).NotTo(gomega.ContainElement(gomega.ContainSubstring(back.get().Status.ClusterID)))

	d.Expect(testbed.Delete(d.ctx, d.getSchedule())).To(gomega.Succeed())
	ready := meta.FindStatusCondition(back.getSchedule().Status.Conditions, v1alpha2.ConditionReady)
	_, command, _ := strings.Cut(ready.Message, "run: kubectl ")
	back.Expect(testbed.Kubectl(t, strings.Fields(command)...)).To(gomega.ContainSubstring("annotated"))
	back.await("the copy archives into the prefix", func() {
		back.Expect(d.bucket.Keys(d.ctx)).To(gomega.ContainElement(gomega.ContainSubstring(back.get().Status.ClusterID)))
	})
}

// copyNamespace creates the objects in a new namespace, in Velero's order, without volumes.
func (d *bucketCluster) copyNamespace() *bucketCluster {
	d.t.Helper()
	back := &cluster{Gomega: gomega.NewWithT(d.t), t: d.t, ctx: d.ctx, namespace: testbed.Namespace(d.t), name: d.name}
	text, err := testbed.Kubectl(d.t, "-n", d.namespace, "get", "-o", "json",
		"serviceaccounts,secrets,configmaps,pods,etcdclusters,etcdmembers,etcdsnapshots,etcdsnapshotschedules")
	d.Expect(err).NotTo(gomega.HaveOccurred())
	var all unstructured.UnstructuredList
	d.Expect(all.UnmarshalJSON([]byte(text))).To(gomega.Succeed())
	for _, o := range all.Items {
		o.Object["metadata"] = map[string]any{
			"namespace": back.namespace, "name": o.GetName(), "labels": o.GetLabels(), "annotations": o.GetAnnotations(),
		}
		unstructured.RemoveNestedField(o.Object, "spec", "nodeName")
		d.Expect(client.IgnoreAlreadyExists(testbed.Create(d.ctx, &o))).To(gomega.Succeed())
	}
	return &bucketCluster{cluster: back, bucket: d.bucket}
}
