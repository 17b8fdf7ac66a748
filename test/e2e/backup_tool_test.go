//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestClusterFromABackupToolWaitsForADecision copies a protected cluster and its snapshot to another namespace, and starts it from the
// snapshot. A copy of that copy, which inherits that choice, starts empty with the command in its message.
func TestClusterFromABackupToolWaitsForADecision(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, replicas(1), func(o *v1alpha2.EtcdCluster) { o.Spec.DeletionProtection = true })
	c.awaitReady(1)
	c.put("of", "the original")
	c.Expect(testbed.Delete(c.ctx, c.get())).To(gomega.MatchError(gomega.ContainSubstring("spec.deletionProtection")))
	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	c.Expect(testbed.Create(c.ctx, &corev1.LimitRange{ // less than the Job requests
		Namespace: c.namespace, Name: "small",
		Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
			Type: corev1.LimitTypeContainer, Default: corev1.ResourceList{corev1.ResourceEphemeralStorage: resource.MustParse("100Mi")},
		}}},
	})).To(gomega.Succeed())
	c.createSnapshot("now", store.Location("", false), withDataDeletion)
	saved := c.awaitComplete("now")
	c.await("the annotation has the result", func() {
		saved = c.snapshot("now")
		c.Expect(saved.Annotations[v1alpha2.AnnotationOrigin]).To(gomega.ContainSubstring(saved.Status.Artifact.Checksum))
	})

	back, _ := c.bringBack()
	back.writeStoreSecret(store, nil)
	copied := &v1alpha2.EtcdSnapshot{ObjectMeta: asRestored(saved, back.namespace), Spec: saved.Spec}
	c.Expect(testbed.Create(c.ctx, copied)).To(gomega.Succeed())
	adopted := back.awaitComplete("now")
	c.Expect(adopted.Status.Artifact).To(gomega.Equal(saved.Status.Artifact))
	c.Expect(adopted.Status.CompletedAt).To(gomega.Equal(saved.Status.CompletedAt))
	c.Expect(back.members()).To(gomega.BeEmpty())
	back.runPlugin("restore", back.name, "--from", "now", "--apply")
	back.awaitReady(1)
	c.Expect(back.value("of")).To(gomega.Equal("the original"))
	c.Expect(testbed.Kubectl(t, "annotate", "-n", back.namespace, "etcdsnapshots/now", "etcd-operator.cozystack.io/allow-deletion=true")).
		Error().NotTo(gomega.HaveOccurred())
	back.deleteSnapshot("now")
	c.Expect(store.Keys(c.ctx)).To(gomega.Equal([]string{"now.db"}), "the original still relies on the object")

	empty, message := back.bringBack()
	_, command, _ := strings.Cut(message, "to start empty, run: kubectl ")
	_, err := testbed.Kubectl(t, strings.Fields(strings.ReplaceAll(command, "'", ""))...)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	empty.awaitReady(1)
	c.Expect(empty.value("of")).To(gomega.BeEmpty())
}

// asRestored returns the metadata that a backup tool restores: no UID and no owners.
func asRestored(o metav1.Object, namespace string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: namespace, Name: o.GetName(), Labels: o.GetLabels(), Annotations: o.GetAnnotations(), Finalizers: o.GetFinalizers(),
	}
}

// bringBack creates a copy of the EtcdCluster in a new namespace, and returns it with the message in which it asks for a decision.
func (c *cluster) bringBack() (back *cluster, message string) {
	c.t.Helper()
	original := c.get()
	back = newCluster(c.t, func(o *v1alpha2.EtcdCluster) { o.ObjectMeta, o.Spec = asRestored(original, o.Namespace), original.Spec })
	waiting := back.awaitCondition(v1alpha2.ConditionReady, "False ClusterFromBackup")
	return back, meta.FindStatusCondition(waiting.Status.Conditions, v1alpha2.ConditionReady).Message
}
